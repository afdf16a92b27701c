import { readFileSync } from 'node:fs'
import { errorText, UsageError } from '../../base/index.ts'
import { readYaml, type YamlValue } from '../../base/yaml/index.ts'
import { OLD_FLAGS } from './old-flags.ts'
import type { MemberFlagName } from './member-settings.ts'
import type { GivenSettingTexts, SettingsTable } from '../../base/settings/setting.ts'

/** The flag of each key inside a section. Top-level keys have the names of their flags. */
const NESTED: Readonly<Record<string, MemberFlagName>> = {
  ...section('client-transport-security', {
    'cert-file': 'cert-file',
    'key-file': 'key-file',
    'client-cert-file': 'client-cert-file',
    'client-key-file': 'client-key-file',
    'client-cert-auth': 'client-cert-auth',
    'trusted-ca-file': 'trusted-ca-file',
    'auto-tls': 'auto-tls',
    'allowed-cn': 'client-cert-allowed-cn',
    'allowed-hostname': 'client-cert-allowed-hostname',
  }),
  ...section('peer-transport-security', {
    'cert-file': 'peer-cert-file',
    'key-file': 'peer-key-file',
    'client-cert-file': 'peer-client-cert-file',
    'client-key-file': 'peer-client-key-file',
    'client-cert-auth': 'peer-client-cert-auth',
    'trusted-ca-file': 'peer-trusted-ca-file',
    'auto-tls': 'peer-auto-tls',
    'allowed-cn': 'peer-cert-allowed-cn',
    'allowed-hostname': 'peer-cert-allowed-hostname',
    'skip-client-san-verification': 'peer-skip-client-san-verification',
  }),
  ...section('socket-options', {
    'reuse-address': 'socket-reuse-address',
    'reuse-port': 'socket-reuse-port',
  }),
  ...section('discovery-config', {
    token: 'discovery-token',
    'client.endpoints': 'discovery-endpoints',
    'client.dial-timeout': 'discovery-dial-timeout',
    'client.request-timeout': 'discovery-request-timeout',
    'client.keepalive-time': 'discovery-keepalive-time',
    'client.keepalive-timeout': 'discovery-keepalive-timeout',
    'client.secure.cacert': 'discovery-cacert',
    'client.secure.cert': 'discovery-cert',
    'client.secure.key': 'discovery-key',
    'client.secure.insecure-transport': 'discovery-insecure-transport',
    'client.secure.insecure-skip-tls-verify': 'discovery-insecure-skip-tls-verify',
    'client.auth.username': 'discovery-user',
    'client.auth.password': 'discovery-password',
  }),
}

/** Flags that etcd does not read from its config file. */
const NOT_IN_FILE = new Set<string>(['config-file', 'discovery-fallback'])

function section(name: string, keys: Readonly<Record<string, MemberFlagName>>) {
  return Object.fromEntries(Object.entries(keys).map(([key, flag]) => [`${name}.${key}`, flag]))
}

/** A misspelt key in these sections could turn a check off, so it is an error and not a warning. */
const SECURITY_SECTION =
  /^((client|peer)-transport-security|discovery-config\.client\.(secure|auth))(\.|$)/

/** The settings of a config file. */
export interface ConfigFileSettings {
  /** The value of each flag, written as on the command line. */
  readonly given: GivenSettingTexts
  /** Keys that match no flag. */
  readonly unknown: readonly string[]
}

/** Reads etcd's configuration file, YAML or JSON. Throws a `UsageError`. */
export function readConfigFile(table: SettingsTable, path: string): ConfigFileSettings {
  try {
    // A token or password may consist of digits only.
    return readConfig(table, readYaml(readFileSync(path), { exactIntegers: true }) ?? {})
  } catch (error) {
    throw new UsageError(`--config-file ${path}: ${errorText(error)}`)
  }
}

function readConfig(table: SettingsTable, document: YamlValue): ConfigFileSettings {
  if (!isSection(document)) throw new Error('want keys and values, such as "name: one"')
  const topLevel = new Map<string, readonly string[]>()
  const nested = new Map<string, readonly string[]>()
  const unknown: string[] = []
  for (const [path, value] of settings(table, document, '')) {
    // An empty value leaves the default, as in etcd's sample file.
    if (value === null || value === '') continue
    const key = path.toLowerCase()
    const name = flagOf(key)
    const form = formOf(table, name)
    if (form === undefined) {
      if (SECURITY_SECTION.test(key)) throw unknownSecurityKey(path)
      unknown.push(path)
    } else (name === key ? topLevel : nested).set(name, [flagText(path, form, value)])
  }
  // etcd reads these flags from their sections only, so a section wins.
  return { given: Object.fromEntries([...topLevel, ...nested]), unknown }
}

function unknownSecurityKey(path: string): Error {
  const prefix = `${SECURITY_SECTION.exec(path.toLowerCase())?.[1]}.`
  const known = Object.keys(NESTED).filter((key) => key.startsWith(prefix))
  const cause = prefix.length > path.length ? `${path} must be a section` : `unknown key ${path}`
  return new Error(
    `${cause}; the section takes ${known.map((key) => key.slice(prefix.length)).join(', ')}`,
  )
}

function flagText(path: string, form: string, value: YamlValue): string {
  // Go reads a number as a duration in nanoseconds.
  const unit = form === '<duration>' && ['number', 'bigint'].includes(typeof value) ? 'ns' : ''
  const items = (Array.isArray(value) ? value : [value]).map((item) => {
    if (typeof item !== 'object') return `${item}${unit}`
    if (item === null) return ''
    throw new Error(`${path}: want a value or a list of values`)
  })
  return items.join(',')
}

function flagOf(key: string): string {
  return (Object.hasOwn(NESTED, key) ? NESTED[key] : undefined) ?? key
}

/** The form of a flag's value, or undefined if a config file cannot set it. */
function formOf(table: SettingsTable, name: string): string | undefined {
  const old = Object.hasOwn(OLD_FLAGS, name) ? OLD_FLAGS[name] : undefined
  if (old !== undefined && old.type !== 'renamed') return '<text>'
  const today = old?.to ?? name
  const isFlag = Object.hasOwn(table, today) && !NOT_IN_FILE.has(today)
  return isFlag ? table[today]?.kind.form : undefined
}

/**
 * Yields each setting with its dotted path. Go matches keys in any case and applies them in sorted
 * order, so `name` overrides `Name`.
 */
function* settings(
  table: SettingsTable,
  parent: ConfigFileSection,
  prefix: string,
): Generator<readonly [string, YamlValue]> {
  for (const key of Object.keys(parent).toSorted()) {
    const path = prefix + key
    const value = parent[key] ?? null
    const isFlag = formOf(table, flagOf(path.toLowerCase())) !== undefined
    if (isSection(value) && !isFlag) yield* settings(table, value, `${path}.`)
    else yield [path, value]
  }
}

type ConfigFileSection = Record<string, YamlValue>

function isSection(value: YamlValue): value is ConfigFileSection {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
