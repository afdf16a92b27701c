import { spawnSync } from 'node:child_process'

/**
 * The flags of each command, by its words; the root is ''. A flag is `--name`, `-n`, `--name <>` if
 * it needs a value, or `--name []` if it may have one. Each of its choices is `--name=choice`.
 */
export type Commands = Readonly<Record<string, readonly string[]>>

/** Runs a `keelson` program, and returns all that it prints. */
export function outputOf(main: string, args: readonly string[]): string {
  const { stdout, stderr } = spawnSync(process.execPath, [main, ...args], { encoding: 'utf8' })
  return stdout + stderr
}

/** The words of a command. */
export function wordsOf(command: string): readonly string[] {
  return command.split(' ').filter(Boolean)
}

/** Reads the help of every command of a `keelson` program. */
export function readHelp(main: string): Commands {
  const commands: Record<string, readonly string[]> = {}
  const pending = new Set([''])
  for (const command of pending) {
    const help = helpOf(main, command)
    const entries = entriesOf(help)
    commands[command] = entries.flatMap(flagsOf)
    for (const entry of entries) {
      const names = /^([a-z][a-z|-]*)(?: [[<]\S+)* {2}/.exec(entry)?.[1]?.split('|') ?? []
      // The word `ctl` is optional.
      const parent = command === 'ctl' ? '' : command
      for (const name of names) if (name !== 'help') pending.add(`${parent} ${name}`.trim())
    }
  }
  return commands
}

function helpOf(main: string, command: string): string {
  // `options` lists the flags that all of ctl's commands share.
  const help = outputOf(main, [...wordsOf(command), ...(command === 'options' ? [] : ['--help'])])
  return command === '' && help.includes('help all') ? outputOf(main, ['help', 'all']) : help
}

/** The entries of the lists in a help text, each on one line. */
function entriesOf(help: string): readonly string[] {
  return help
    .split(/\n(?=\S)/)
    .filter((section) => /^.*:\n/.test(section) && !/^(Arguments|Examples?|Usage):/.test(section))
    .flatMap((section) =>
      section
        .replaceAll(/\n {3,}/g, ' ')
        .split('\n')
        .slice(1),
    )
    .map((line) => `${line.trim()}  `)
}

function flagsOf(entry: string): readonly string[] {
  const [, short, long, value] = /^(?:(-\w), )?(--[\w-]+)(?: ([<[]))?/.exec(entry) ?? []
  if (long === undefined) return []
  const form = value === undefined ? '' : value === '<' ? ' <>' : ' []'
  const choices = /\(choices: ((?:"[^"]*"(?:, )?)+)/.exec(entry)?.[1]?.match(/(?<=")[\w-]+(?=")/g)
  return [
    long + form,
    ...(short === undefined ? [] : [short + form]),
    ...(choices ?? []).map((choice) => `${long}=${choice}`),
  ]
}
