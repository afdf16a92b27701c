import { readFileSync } from 'node:fs'
import { InvalidArgumentError } from 'commander'
import { parse, YAMLParseError } from 'yaml'
import { errorText } from '../../base/index.ts'
import type { FlagKind } from './flag-value.ts'
import { OLD_FLAGS } from './old-flags.ts'
import { SERVER_FLAGS, type FlagName } from './server-flags.ts'

/** What etcd's file says in sections; all its other keys are named as their flags are. */
const NESTED: Readonly<Record<string, FlagName>> = {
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

/** Flags that etcd does not look for in its file: a value there has never had an effect. */
const NOT_IN_FILE = new Set<string>(['config-file', 'discovery-fallback'])

function section(name: string, keys: Readonly<Record<string, FlagName>>) {
  return Object.fromEntries(Object.entries(keys).map(([key, flag]) => [`${name}.${key}`, flag]))
}

/** What a file says, as texts of flags. */
export interface ConfigFile {
  readonly texts: ReadonlyMap<string, string>
  /** Keys that are no flags. */
  readonly unknown: readonly string[]
}

/** Reads etcd's configuration file, YAML or JSON. Throws InvalidArgumentError. */
export function readConfigFile(path: string): ConfigFile {
  try {
    return readConfig(parseYaml(readFileSync(path, 'utf8')))
  } catch (error) {
    throw new InvalidArgumentError(`--config-file ${path}: ${errorText(error)}`)
  }
}

/** The library's own errors and warnings repeat what they are about, which may be a password. */
function parseYaml(text: string): unknown {
  try {
    return parse(text, { logLevel: 'error' })
  } catch (error) {
    const place = error instanceof YAMLParseError ? error.linePos?.[0] : undefined
    const where = place === undefined ? '' : ` at line ${place.line}, column ${place.col}`
    throw new Error(`it does not read as YAML${where}`, { cause: error })
  }
}

function readConfig(document: unknown): ConfigFile {
  const texts = new Map<string, string>()
  const unknown: string[] = []
  for (const [key, value] of leaves(document)) {
    const name = NESTED[key] ?? key
    // An empty value leaves the default, as in etcd's own example.
    if (value === null || value === '') continue
    const kind = kindOf(name)
    if (kind === undefined) unknown.push(key)
    else if (typeof value === 'number' && kind === 'duration') texts.set(name, `${value}ns`)
    else texts.set(name, (value as string | number | boolean | readonly unknown[]).toString())
  }
  return { texts, unknown }
}

/** Undefined: there is no such flag, or not in a file. */
function kindOf(name: string): FlagKind | undefined {
  const old = Object.hasOwn(OLD_FLAGS, name) ? OLD_FLAGS[name] : undefined
  if (old !== undefined && old.type !== 'renamed') return 'text'
  const today = old?.to ?? name
  const isFlag = Object.hasOwn(SERVER_FLAGS, today) && !NOT_IN_FILE.has(today)
  return isFlag ? SERVER_FLAGS[today as FlagName][0] : undefined
}

/** Each value with the path to it, `within` its sections. Lists are values. */
function* leaves(
  value: unknown,
  path = '',
  within: readonly object[] = [],
): Generator<readonly [string, unknown]> {
  const isSection = typeof value === 'object' && value !== null && !Array.isArray(value)
  if (!isSection && path === '') throw new Error('want keys and values')
  if (!isSection) return yield [path, value]
  // An alias may name the very section that it stands in.
  if (within.includes(value)) throw new Error(`${path}: a section cannot contain itself`)
  for (const [key, inner] of Object.entries(value)) {
    yield* leaves(inner, path === '' ? key : `${path}.${key}`, [...within, value])
  }
}
