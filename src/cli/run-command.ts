import { Command, CommanderError, InvalidArgumentError } from 'commander'
import { printable, UsageError } from '../base/index.ts'
import { fullName, withExamples } from './examples-help.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2
const KUBECTL_VERB = /unknown command '(apply|describe|logs|rollout|scale|port-forward)'/

/** Runs one command. Resolves with the exit status: 0 success, 1 failure, 2 usage error. */
export async function runCommand(
  program: Command,
  args: readonly string[],
  explain: (error: unknown) => string,
): Promise<number> {
  let name = 'keelson'
  try {
    program.hook('preAction', (_, command) => {
      name = fullName(command)
    })
    await withExamples(program).parseAsync(args, { from: 'user' })
    // Some commands set their own exit code.
    return Number(process.exitCode ?? 0)
  } catch (error) {
    // Commander prints its own errors, but not those that an action throws.
    const told = error instanceof CommanderError && !(error instanceof InvalidArgumentError)
    if (!told) console.error(`${name}: ${explain(error).split('\n').map(printable).join('\n')}`)
    if (error instanceof UsageError) return EXIT_USAGE
    if (!(error instanceof CommanderError)) return EXIT_FAILED
    return error.exitCode === 0 ? 0 : EXIT_USAGE
  }
}

/** The `keelson` command without subcommands. It throws where commander would exit. */
export function rootCommand(): Command {
  return new Command('keelson')
    .exitOverride()
    .configureOutput({ outputError: (text, write) => write(`${usageLine(text)}\n`) })
}

/** Adds subcommands with the program's settings, and returns the program. */
export function withCommands(program: Command, commands: readonly Command[]): Command {
  for (const command of commands) {
    inherit(command, program)
    program.addCommand(command)
  }
  return program
}

/** Joins commander's error and its suggestion into one line. */
function usageLine(text: string): string {
  const line = text.trim().replaceAll(/\s*\n\s*/g, ' ')
  const [unknown, verb] = KUBECTL_VERB.exec(line) ?? []
  if (verb !== undefined) return `keelson: ${unknown}; did you mean keelson kubectl ${verb}?`
  return `keelson: ${line.replace(/^error: /, '')} (see --help)`
}

/** The same for a subcommand, which lists its own subcommands after an unknown one. */
function subcommandLine(text: string, command: Command): string {
  const { parent, args } = command
  // A default subcommand gets the misspelled name of another as its argument.
  if (text.startsWith('error: too many arguments') && parent && !isNamedIn(parent, command)) {
    return subcommandLine(`error: unknown command '${args[0]}'`, parent)
  }
  const unknown = /^error: (unknown command '.*')/.exec(text)?.[1]
  if (unknown === undefined) return usageLine(text)
  const names = command
    .createHelp()
    .visibleCommands(command)
    .map((one) => one.name())
  const list = names.filter((name) => name !== 'help').join(', ')
  return `${fullName(command)}: ${unknown}; the subcommands are ${list} (see --help)`
}

function isNamedIn({ args: [word = ''] }: Command, command: Command): boolean {
  return command.name() === word
}

/** `addCommand` does not pass the parent's settings on. */
function inherit(command: Command, parent: Command): void {
  command.copyInheritedSettings(parent)
  command.configureOutput({
    outputError: (text, write) => write(`${subcommandLine(text, command)}\n`),
  })
  for (const child of command.commands) inherit(child, command)
}
