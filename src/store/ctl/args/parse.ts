import type { CtlCommand } from '../command.ts'
import { CtlError } from '../ctl-error.ts'
import { readFlag, typedName, type CtlFlagSpec, type CtlFlagSpecs } from './flags.ts'
import { flagHint } from './flag-hint.ts'
import { spellingHint } from './word-hints.ts'

/** A parsed command line. */
export interface ParsedCtlArguments {
  /** The commands from the root down to the selected one. */
  readonly path: readonly CtlCommand[]
  readonly args: readonly string[]
  readonly afterDashes: readonly string[] | undefined
  /** The values of all flags along the path, defaults included. */
  readonly flags: Readonly<Record<string, unknown>>
  readonly given: ReadonlySet<string>
  /** Help was requested. */
  readonly help: boolean
}

/**
 * Parses arguments as etcdctl does with pflag and cobra. Flags may appear anywhere, even before
 * their command. `--flag=false`, `-w=json`, values that begin with a dash and unambiguous prefixes
 * of command names are accepted. Throws CtlError with etcdctl's messages.
 */
export function parse(program: CtlCommand, given: readonly string[]): ParsedCtlArguments {
  const { asked, path, rest } = findCommand(program, given)
  const args: string[] = []
  const values = new Map<string, unknown>()
  let afterDashes: readonly string[] | undefined
  let help = asked
  const words = rest[Symbol.iterator]()
  for (const word of words) {
    if (word === '--') afterDashes = [...words]
    else if (isHelp(word)) help = true
    else if (word.startsWith('-') && word !== '-') readWord(path, word, words, values)
    else args.push(word)
  }
  unshadow(path, values)
  const flags = Object.assign({}, ...path.map((each) => fallbacks(each.flags)))
  return {
    path,
    afterDashes,
    help,
    given: new Set(values.keys()),
    args: [...args, ...(afterDashes ?? [])],
    flags: { ...(flags as object), ...Object.fromEntries(values) },
  }
}

/** Finds the selected command, whether `help` preceded it, and the remaining words. */
function findCommand(
  program: CtlCommand,
  given: readonly string[],
): { readonly path: readonly CtlCommand[]; readonly asked: boolean; readonly rest: string[] } {
  const path = [program]
  const rest = [...given]
  let asked = false
  for (;;) {
    const at = placeOfCommand(path, rest)
    const word = rest[at] ?? ''
    const child = childOf(path.at(-1), word)
    if (child !== undefined) path.push(child)
    else if (word === 'help' && path.length === 1 && !asked) asked = true
    else return { path, asked, rest }
    rest.splice(at, 1)
  }
}

/**
 * The index of the first word that is neither a flag nor a flag's value, or -1. As in cobra, an
 * unknown flag is assumed to take a value.
 */
function placeOfCommand(path: readonly CtlCommand[], words: readonly string[]): number {
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? ''
    if (word === '--') break
    if (!word.startsWith('-')) return at
    const [, long, letter] = /^(?:--([^=]+)|-([^-=]))$/s.exec(word) ?? []
    const hasValue = (long ?? letter) !== undefined && !isHelp(word)
    if (hasValue && findFlag(path, long, letter)?.[1].kind !== 'bool') at += 1
  }
  return -1
}

/** A shadowed flag that is needed, and was given only before the flag that needs it, is meant. */
function unshadow(path: readonly CtlCommand[], values: Map<string, unknown>): void {
  for (const [name, { shadows }] of Object.entries(path.at(-1)?.flags ?? {})) {
    if (!shadows || !values.has(name) || !isGlobalMeant(shadows, values)) continue
    values.set(shadows.name, values.get(name))
    values.delete(name)
  }
}

function isGlobalMeant(
  { name, neededBy }: NonNullable<CtlFlagSpec['shadows']>,
  values: ReadonlyMap<string, unknown>,
): boolean {
  return values.has(neededBy) && !values.has(name)
}

function isHelp(word: string): boolean {
  return word === '--help' || word === '-h'
}

function fallbacks(flags: CtlFlagSpecs): object {
  return Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, flag.fallback]))
}

/** Keelson's own commands, which leave an abbreviation to those of etcdctl. */
const LATER_COMMANDS = ['history', 'rewind']

function childOf(command: CtlCommand | undefined, word: string): CtlCommand | undefined {
  if (word === '') return undefined
  const children = command?.children ?? []
  const exact = children.find(({ name }) => name === word)
  if (exact !== undefined) return exact
  const fitting = children.filter(({ name }) => name.startsWith(word))
  const older = fitting.filter(({ name }) => !LATER_COMMANDS.includes(name))
  const [first, ...more] = older.length > 0 ? older : fitting
  return more.length === 0 ? first : undefined
}

/** Reads `--name`, `--name=value`, `--name value` or the same with a letter. */
function readWord(
  path: readonly CtlCommand[],
  word: string,
  rest: Iterator<string>,
  values: Map<string, unknown>,
): void {
  const [, long, letter = '', text] = /^(?:--([^=]*)|-(.))=?(.*)$/s.exec(word) ?? []
  const found = findFlag(path, long, letter)
  if (found === undefined) {
    const elsewhere = flagHint(long ?? letter)
    const message =
      long === undefined
        ? `unknown shorthand flag: '${letter}' in ${word}`
        : `unknown flag: --${long}`
    const hint = elsewhere === '' ? unknownFlagHint(path, word) : undefined
    throw new CtlError('failed', message + elsewhere, { hint })
  }
  const [declared, flag] = found
  const { shadows } = flag
  const name = shadows && isGlobalMeant(shadows, values) ? shadows.name : declared
  const isAlone = word.length === (long === undefined ? 2 : 2 + long.length)
  let value = isAlone ? undefined : text
  if (isAlone && flag.kind === 'bool') value = 'true'
  if (value === undefined) {
    const next = rest.next()
    if (next.done === true) {
      const shown = long === undefined ? `'${letter}' in ${word}` : word
      throw new CtlError('failed', `flag needs an argument: ${shown}`)
    }
    value = next.value
  }
  values.set(name, readFlag(typedName(name, flag), flag, value, values.get(name) ?? flag.fallback))
}

/** The word may be a misspelt flag, a long flag with one dash, or a value such as -5. */
function unknownFlagHint(path: readonly CtlCommand[], word: string): string {
  const known = path.flatMap(({ flags }) => Object.entries(flags))
  const names = known.map(([name, flag]) => typedName(name, flag))
  const [given = ''] = word.split('=')
  return (
    spellingHint(given, names, '--') ??
    '--help lists the flags. If this is a key or a value, put -- before it, after all flags.'
  )
}

/** Finds a flag by name or shorthand in the last command of `path` or its ancestors. */
export function findFlag(
  path: readonly CtlCommand[],
  long: string | undefined,
  letter = '',
): readonly [string, CtlFlagSpec] | undefined {
  const known = path.toReversed().flatMap(({ flags }) => Object.entries(flags))
  // `--output` and `-o` are the spellings of Keelson's own commands.
  const meant = long === 'output' || letter === 'o' ? 'write-out' : long
  return known.find(([name, flag]) => {
    return meant === undefined ? flag.short === letter : typedName(name, flag) === meant
  })
}
