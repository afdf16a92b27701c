import type { Command } from 'commander'
import { EXAMPLES } from './examples.ts'
import { examplesHelp } from '../store/ctl/args/examples-help.ts'

/** Ends the help of a program, and of each of its commands, with their examples. */
export function withExamples(program: Command): Command {
  return program.addHelpText('afterAll', ({ command }) => examplesOf(fullName(command)))
}

/** The examples of a command such as `keelson volume`, or no text. */
export function examplesOf(name: string): string {
  return examplesHelp(EXAMPLES, name)
}

/** A command's name with those of its parents, such as `keelson volume list`. */
export function fullName(command: Command): string {
  const { parent } = command
  return parent === null ? command.name() : `${fullName(parent)} ${command.name()}`
}
