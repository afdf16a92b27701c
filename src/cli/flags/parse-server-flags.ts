import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { portsCanBeShared } from '../server/client-engine.ts'
import { ineffectiveGateWarnings } from './feature-gates.ts'
import { parseFlagValue, type FlagValue } from './flag-value.ts'
import { OLD_FLAGS } from './old-flags.ts'
import { SERVER_FLAGS, ServerFlags, type FlagName, type FlagRow } from './server-flags.ts'

/** What the command line asks for. */
export type ParsedArguments =
  | {
      readonly type: 'run'
      readonly flags: ServerFlags
      /** One line for each setting that is ignored or has no effect. */
      readonly warnings: readonly string[]
    }
  | { readonly type: 'version' }
  | { readonly type: 'help'; readonly text: string }
  | { readonly type: 'refused'; readonly message: string }

type Environment = Readonly<Record<string, string | undefined>>

/** The raw values from one source, by flag. */
type Texts = ReadonlyMap<FlagName, string>

/** Raw values, and the warnings that reading them produced. */
interface RawFlags {
  readonly texts: Texts
  readonly warnings: readonly string[]
}

const rows = Object.entries(SERVER_FLAGS) as readonly (readonly [FlagName, FlagRow])[]

/** Variables that etcd accepts and that match no flag. */
const OTHER_VARIABLES = new Set(['ETCD_UNSUPPORTED_ARCH', 'ETCD_VERIFY', 'ETCD_VERSION'])

/**
 * Reads etcd's flags (`--a=b`, `--a b`, `-a=b`; a bare boolean is true), and the `ETCD_` variables
 * of flags not given. With `--config-file`, only that file counts. An unknown variable is a
 * warning, and an unknown flag is an error.
 */
export async function parseServerFlags(
  args: readonly string[],
  environment: Environment,
): Promise<ParsedArguments> {
  const command = buildCommand()
  try {
    command.parse(args.map(doubleDash), { from: 'user' })
    if (command.getOptionValue('version') === true) return { type: 'version' }
    const raw = readTexts((name) => givenText(command, name, environment))
    const path = raw.texts.get('config-file')
    if (path === undefined) {
      return parseValues(raw, [
        ...overriddenVariables(command, environment),
        ...unknownVariables(environment),
      ])
    }
    // Loaded on demand: the YAML library adds milliseconds to the start.
    const { readConfigFile } = await import('./config-file.ts')
    const { texts, unknown } = readConfigFile(path)
    const others = raw.texts.size > 1 ? ['--config-file is given: all other flags are ignored'] : []
    return parseValues(
      readTexts((name) => texts.get(name)),
      [...others, ...unknown.map((key) => `${path}: unknown key ${key}`)],
    )
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    if (error.code === 'commander.helpDisplayed') {
      return { type: 'help', text: command.helpInformation() }
    }
    return { type: 'refused', message: error.message.replace(/^error: /, '') }
  }
}

/** The default of every flag. */
export function serverDefaults(): ServerFlags {
  const values = rows.map(
    ([name, [kind, text]]) => [name, parseFlagValue(name, kind, text)] as const,
  )
  return new ServerFlags(new Map(values), new Set())
}

function parseValues(
  { texts, warnings: rawWarnings }: RawFlags,
  others: readonly string[],
): ParsedArguments {
  const values = new Map<string, FlagValue>()
  const warnings = [...others, ...rawWarnings]
  for (const [name, [kind, fallback, standing, why = '']] of rows) {
    const text = texts.get(name) ?? fallback
    const value = parseFlagValue(name, kind, text)
    values.set(name, value)
    if (standing === 'used' || isSame(value, parseFlagValue(name, kind, fallback))) continue
    if (standing === 'refused') {
      throw new InvalidArgumentError(`--${name} is not supported, leave it out: ${why}`)
    }
    warnings.push(`--${name} has no effect: ${why}`)
  }
  const flags = new ServerFlags(values, new Set(texts.keys()))
  warnings.push(...ineffectiveGateWarnings(flags.gates()))
  if (flags.bool('socket-reuse-port') && !portsCanBeShared(process.versions.node)) {
    warnings.push('--socket-reuse-port has no effect: it needs Node.js 22.12 or newer')
  }
  return { type: 'run', flags, warnings }
}

function isSame(one: FlagValue, other: FlagValue): boolean {
  return JSON.stringify(one) === JSON.stringify(other)
}

function buildCommand(): Command {
  const command = new Command('keelson server')
    .description("Runs one member. Accepts etcd's flags and ETCD_ environment variables.")
    .exitOverride()
    .configureOutput({ writeOut: () => {}, writeErr: () => {} })
    .allowExcessArguments(false)
    .addOption(new Option('--version', 'print the versions and exit'))
  for (const [name, row] of rows) {
    const form = row[0] === 'bool' ? '[value]' : '<value>'
    const option = new Option(`--${name} ${form}`, describe(row))
    // A repeated flag replaces its earlier value in etcd, but that would silently drop a quota.
    command.addOption(name === 'prefix-quota' ? option.argParser(joined) : option)
  }
  for (const name of Object.keys(OLD_FLAGS)) {
    command.addOption(new Option(`--${name} [value]`).hideHelp())
  }
  return command
}

function joined(text: string, before: string | undefined): string {
  return before === undefined ? text : `${before},${text}`
}

function describe([, fallback, standing, why]: FlagRow): string {
  const parts = [
    fallback === '' ? '' : `default ${fallback}`,
    standing === 'used' ? why : `${standing}: ${why}`,
  ]
  return parts.filter(Boolean).join('; ')
}

/** Go's flag package treats `-name` as `--name`. */
function doubleDash(arg: string): string {
  return /^-[a-z]{2}/.test(arg) ? `-${arg}` : arg
}

/** Collects each flag's value through `textOf`, also under the names of older etcd versions. */
function readTexts(textOf: (name: string) => string | undefined): RawFlags {
  const texts = new Map<FlagName, string>()
  const warnings: string[] = []
  for (const [name] of rows) {
    const text = textOf(name)
    if (text !== undefined) texts.set(name, text)
  }
  const gates = [texts.get('feature-gates') ?? '']
  for (const [name, old] of Object.entries(OLD_FLAGS)) {
    const text = textOf(name)
    if (text === undefined) continue
    if (old.type === 'gone' && old.refused === text) {
      const value = `invalid value ${JSON.stringify(text)}`
      throw new InvalidArgumentError(`${value} for flag -${name}: ${value}`)
    }
    if (old.type === 'gone') warnings.push(`--${name} is ${old.why}`)
    else if (old.type === 'gate') gates.unshift(`${old.to}=${text}`)
    else if (!texts.has(old.to)) texts.set(old.to, text)
  }
  // The last value of a gate wins, so `--feature-gates` overrides an old flag.
  if (gates.length > 1) texts.set('feature-gates', gates.join(','))
  return { texts, warnings }
}

/**
 * A flag's value, or else its variable's. An empty variable counts as unset; an empty flag does
 * not.
 */
function givenText(command: Command, name: string, environment: Environment): string | undefined {
  const key = name.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase())
  const option = command.getOptionValue(key) as string | true | undefined
  return option === undefined ? environment[variableOf(name)] || undefined : String(option)
}

function variableOf(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`
}

/** Warns of variables whose flag is also given. etcd refuses to start then; here the flag wins. */
function overriddenVariables(command: Command, environment: Environment): readonly string[] {
  const overridden = Object.keys(SERVER_FLAGS).filter(
    (name) => environment[variableOf(name)] && givenText(command, name, {}) !== undefined,
  )
  if (overridden.length === 0) return []
  return [`variables whose flag is given are ignored: ${overridden.map(variableOf).join(', ')}`]
}

function unknownVariables(environment: Environment): readonly string[] {
  const names = [...Object.keys(SERVER_FLAGS), ...Object.keys(OLD_FLAGS)]
  const known = new Set([...names.map(variableOf), ...OTHER_VARIABLES])
  const unknown = Object.keys(environment).filter(
    (key) => key.startsWith('ETCD_') && !known.has(key),
  )
  return unknown.length === 0 ? [] : [`unknown variables are ignored: ${unknown.join(', ')}`]
}
