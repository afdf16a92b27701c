import type { Command } from 'commander'
import { buildProgram } from '../program.ts'
import { SERVER_SETTINGS } from '../../machines/member/settings.ts'

/**
 * Shell completions for the last of `words`, as lines of `candidate<TAB>description`. Returns
 * undefined if the words are a ctl command, which ctl completes itself.
 */
export function completeOwn(words: readonly string[]): readonly string[] | undefined {
  const begun = words.at(-1) ?? ''
  const before = words.slice(0, -1)
  let command = buildProgram()
  for (const word of before) {
    const child = command.commands.find((each) => each.name() === word)
    if (child?.name() === 'ctl' || (child === undefined && command.parent === null))
      return undefined
    command = child ?? command
  }
  const found = begun.startsWith('-') ? flagsOf(command) : commandsOf(command)
  return found.filter((line) => line.startsWith(begun))
}

function commandsOf({ commands, parent }: Command): readonly string[] {
  // ctl offers `status` too.
  const own = commands.filter((command) => parent !== null || command.name() !== 'status')
  return own.map((command) => `${command.name()}\t${command.summary() || command.description()}`)
}

function flagsOf(command: Command): readonly string[] {
  if (command.name() === 'server') return Object.keys(SERVER_SETTINGS).map((name) => `--${name}`)
  const shown = command.options.filter(({ hidden }) => !hidden)
  return shown.map(({ long, description }) => `${long}\t${description}`)
}
