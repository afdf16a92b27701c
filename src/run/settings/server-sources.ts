import { UsageError } from '../../base/index.ts'
import { ineffectiveGateWarnings } from './feature-gates.ts'
import { OLD_FLAGS } from './old-flags.ts'
import { SERVER_SETTINGS, type ServerSettings } from './server.ts'
import { changed, readSettings, type GivenSettingTexts, type SettingsTable } from './setting.ts'

/** The settings of a member, and one line for each that is ignored or has no effect. */
export interface ServerSettingsWithWarnings {
  readonly flags: ServerSettings
  readonly warnings: readonly string[]
}

type ServerEnvironment = Readonly<Record<string, string | undefined>>

/** The names that `keelson server` takes, with those of older etcd versions. */
export const SERVER_NAMES: readonly string[] = Object.keys({ ...SERVER_SETTINGS, ...OLD_FLAGS })

/** Variables that etcd accepts and that match no flag. */
const OTHER_VARIABLES = ['ETCD_UNSUPPORTED_ARCH', 'ETCD_VERIFY', 'ETCD_VERSION']

/**
 * Reads the flags, and the `ETCD_` variables of flags not given. With `--config-file`, only that
 * file counts. An unknown variable is a warning. Rejects with a `UsageError`.
 */
export async function readServerSetup(
  flags: GivenSettingTexts,
  environment: ServerEnvironment,
): Promise<ServerSettingsWithWarnings> {
  // An empty variable counts as unset; an empty flag does not.
  const set = SERVER_NAMES.filter((name) => environment[variableOf(name)])
  const variables = set.map((name) => [name, [environment[variableOf(name)]]])
  const given: GivenSettingTexts = { ...Object.fromEntries(variables), ...flags }
  const path = given['config-file']?.at(-1)
  if (path === undefined) {
    // etcd refuses to start with both a flag and its variable.
    const overridden = set.filter((name) => name in flags).map(variableOf)
    return setupOf(given, [
      ...listed('variables whose flag is given are ignored', overridden),
      ...listed('unknown variables are ignored', unknownVariables(environment)),
    ])
  }
  // Without it the member would serve an empty store beside etcd.
  if (given['move-from']?.at(-1)) {
    throw new UsageError(`--config-file overrides all flags: put the move-from settings in ${path}`)
  }
  // Loaded on demand: the YAML library adds milliseconds to the start.
  const file = (await import('./config-file.ts')).readConfigFile(path)
  const hasOthers = Object.keys(given).length > 1
  return setupOf(file.given, [
    ...(hasOthers ? ['--config-file is given: all other flags are ignored'] : []),
    ...file.unknown.map((key) => `${path}: unknown key ${key}`),
  ])
}

function setupOf(named: GivenSettingTexts, earlier: readonly string[]): ServerSettingsWithWarnings {
  const warnings = [...earlier]
  const given = withCurrentNames(named, (text) => warnings.push(text))
  const flags = readSettings(SERVER_SETTINGS, given)
  const table: SettingsTable = SERVER_SETTINGS
  for (const name of Object.keys(changed(table, given))) {
    const { ignored, refused } = table[name] ?? {}
    if (refused) throw new UsageError(`--${name} is not supported, leave it out: ${refused}`)
    if (ignored) warnings.push(`--${name} has no effect: ${ignored}`)
  }
  warnings.push(...ineffectiveGateWarnings(flags.featureGates))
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

function unknownVariables(environment: ServerEnvironment): readonly string[] {
  const known = new Set([...SERVER_NAMES.map(variableOf), ...OTHER_VARIABLES])
  return Object.keys(environment).filter((key) => key.startsWith('ETCD_') && !known.has(key))
}

function listed(what: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${what}: ${names.join(', ')}`]
}
