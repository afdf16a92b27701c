import { closestWord, UsageError } from '../../base/index.ts'
import { ineffectiveGateWarnings } from './feature-gates.ts'
import { OLD_FLAGS } from './old-flags.ts'
import {
  changed,
  readSettings,
  type GivenSettingTexts,
  type ParsedSettings,
  type SettingsTable,
} from '../../base/settings/setting.ts'
import type { MEMBER_SETTINGS, MemberSettings } from './member-settings.ts'
import { ETCD_SETTINGS } from './store.ts'

/** The settings of a member, and one line for each that is ignored or has no effect. */
export interface MemberSetup<Rows = typeof MEMBER_SETTINGS> {
  readonly flags: ParsedSettings<Rows>
  readonly warnings: readonly string[]
}

type ServerEnvironment = Readonly<Record<string, string | undefined>>

/** The names of a table's flags, with those of older etcd versions. */
export function namesOf(table: SettingsTable): readonly string[] {
  return Object.keys({ ...table, ...OLD_FLAGS })
}

/** Variables that etcd accepts and that match no flag. */
const OTHER_VARIABLES = ['ETCD_UNSUPPORTED_ARCH', 'ETCD_VERIFY', 'ETCD_VERSION']

/**
 * Reads the flags, and the `ETCD_` variables of flags not given. With `--config-file`, etcd's flags
 * and variables do not count, as in etcd. An unknown variable or key is a warning, as in etcd,
 * unless it is a misspelt one of Keelson's. Rejects with a `UsageError`.
 */
export async function readMemberSetup<Rows extends typeof MEMBER_SETTINGS>(
  table: Rows,
  flags: GivenSettingTexts,
  environment: ServerEnvironment,
): Promise<MemberSetup<Rows>> {
  const names = namesOf(table)
  const ownNames = Object.keys(table).filter((name) => !Object.hasOwn(ETCD_SETTINGS, name))
  const ownOf = (given: GivenSettingTexts): GivenSettingTexts =>
    Object.fromEntries(Object.entries(given).filter(([name]) => ownNames.includes(name)))
  // An empty variable counts as unset; an empty flag does not.
  const set = names.filter((name) => environment[variableOf(name)])
  const variables: GivenSettingTexts = Object.fromEntries(
    set.map((name) => [name, [environment[variableOf(name)] ?? '']]),
  )
  const unknown = unknownVariables(names, environment)
  refuseMisspelt(unknown, ownNames.map(variableOf))
  const given = { ...variables, ...flags }
  const path = given['config-file']?.at(-1)
  if (path === undefined) {
    // etcd refuses to start with both a flag and its variable.
    const overridden = set.filter((name) => name in flags).map(variableOf)
    return setupOf(table, given, [
      ...listed('variables whose flag is given are ignored', overridden),
      ...listed('unknown variables are ignored', unknown),
    ])
  }
  // Loaded on demand: the YAML library adds milliseconds to the start.
  const file = (await import('./config-file.ts')).readConfigFile(table, path)
  refuseMisspelt(file.unknown, ownNames)
  const ignored = Object.keys(given).filter(
    (name) => name !== 'config-file' && !ownNames.includes(name),
  )
  return setupOf(table, { ...ownOf(variables), ...file.given, ...ownOf(flags) }, [
    ...listed('--config-file is given, so these flags of etcd are ignored', ignored),
    ...file.unknown.map((key) => `${path}: unknown key ${key}`),
  ])
}

function refuseMisspelt(unknown: readonly string[], known: readonly string[]): void {
  // A name of one word is too close to the variables of other programs.
  const long = known.filter((name) => /[-_]/.test(name.replace('ETCD_', '')))
  for (const name of unknown) {
    const meant = closestWord(name, long)
    if (meant !== undefined) throw new UsageError(`unknown setting ${name}: did you mean ${meant}?`)
  }
}

function setupOf<Rows extends typeof MEMBER_SETTINGS>(
  rows: Rows,
  named: GivenSettingTexts,
  earlier: readonly string[],
): MemberSetup<Rows> {
  const warnings = [...earlier]
  const given = withCurrentNames(named, (text) => warnings.push(text))
  const flags = readSettings(rows, given)
  const table: SettingsTable = rows
  for (const name of Object.keys(changed(table, given))) {
    const { ignored, refused } = table[name] ?? {}
    if (refused) throw new UsageError(`--${name} is not supported, leave it out: ${refused}`)
    if (ignored) warnings.push(`--${name} has no effect: ${ignored}`)
  }
  warnings.push(...ineffectiveGateWarnings((flags as MemberSettings).featureGates))
  return { flags, warnings }
}

/** Replaces the flags of older etcd versions. */
function withCurrentNames(
  named: GivenSettingTexts,
  warn: (text: string) => void,
): GivenSettingTexts {
  const given = { ...named }
  for (const [name, old] of Object.entries(OLD_FLAGS)) {
    const text = given[name]?.at(-1)
    if (text === undefined) continue
    delete given[name]
    if (old.type === 'renamed') given[old.to] ??= [text]
    else if (old.type === 'gate') {
      // The last value of a gate wins, so `--feature-gates` overrides an old flag.
      given['feature-gates'] = [`${old.to}=${text},${given['feature-gates']?.at(-1) ?? ''}`]
    } else if (old.refused === text) {
      const value = `invalid value ${JSON.stringify(text)}`
      throw new UsageError(`${value} for flag -${name}: ${value}`)
    } else warn(`--${name} is ${old.why}`)
  }
  return given
}

function variableOf(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`
}

function unknownVariables(
  names: readonly string[],
  environment: ServerEnvironment,
): readonly string[] {
  const known = new Set([...names.map(variableOf), ...OTHER_VARIABLES])
  return Object.keys(environment).filter((key) => key.startsWith('ETCD_') && !known.has(key))
}

function listed(what: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${what}: ${names.join(', ')}`]
}
