// What k3s's registries.yaml becomes. Pure. No error and no reason here may quote a login.
import { resolve } from 'node:path'
import { RUNTIME_SETTINGS } from '../../kube/settings/runtime.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { flag, guard, harmless, together, type K3sFlagTranslation } from './translation.ts'
import { isBlank, isMapping, truthOf, type K3sYamlMapping } from './yaml-file.ts'

/** The flags lack `registry-auth`, which needs a file with the logins. */
export interface K3sRegistriesTranslation extends K3sFlagTranslation {
  /** By host, as under `auths` in Docker's config.json. */
  readonly logins: Readonly<Record<string, K3sRegistryLogin>>
}

type K3sRegistryLogin = Readonly<Record<string, string>>

const ANY = '*'
const HOST = /^[a-z0-9][-a-z0-9.]*(:\d+)?$/
const UNKNOWN = 'Keelson does not know this key'
const AUTH_KEYS = ['username', 'password', 'auth', 'identity_token', 'identitytoken', 'token']
const TLS_KEYS = ['ca_file', 'cert_file', 'key_file', 'insecure_skip_verify']

/** Throws an error that names a key with a bad value. A relative path starts in `dir`. */
export function translateRegistries(file: K3sYamlMapping, dir: string): K3sRegistriesTranslation {
  const mirrors = together(
    entriesOf(file, 'mirrors').map(([registry, mirror]) => translateMirror(registry, mirror)),
  )
  const configs = new Map(entriesOf(file, 'configs'))
  const { registryMirror = [] } = readSettings(RUNTIME_SETTINGS, mirrors.given)
  const mirrorHosts = new Set(registryMirror.map(([, url]) => new URL(url).host))
  const uncovered = [...mirrorHosts].filter((host) => !configs.has(host))
  const parts = [...configs].map(([name, config]) => {
    return translateConfig(name, name === ANY ? uncovered : [name], config, dir)
  })
  const ofAny = configs.has(ANY)
    ? [harmless(`configs:${ANY}`, 'it applies only to the mirrors; name each other registry')]
    : []
  return {
    ...together([mirrors, ...parts, ...ofAny, ...unknownKeys(file, '', ['mirrors', 'configs'])]),
    logins: Object.fromEntries(parts.flatMap(({ logins }) => Object.entries(logins))),
  }
}

function translateMirror(registry: string, mirror: K3sYamlMapping): K3sFlagTranslation {
  const path = `mirrors:${registry}`
  const strays = unknownKeys(mirror, `${path}:`, ['endpoint', 'rewrite'])
  // The mirror would be asked for other images than the intended ones.
  if (Object.keys(mappingAt(mirror, 'rewrite', `${path}:`)).length > 0) {
    const reason = 'containerd cannot rewrite the names of images, so this mirror is not used'
    return together([guard(`${path}:rewrite`, reason), ...strays])
  }
  const endpoints = [mirror['endpoint']].flat().filter((one) => !isBlank(one))
  const parts = endpoints.map((endpoint) => {
    const url = urlOf(endpoint, `${path}:endpoint`)
    if (/^\/*$|\/v2(\/|$)/.test(url.pathname)) {
      return flag('registry-mirror', `${registry}=${url.href.replace(/\/+$/, '')}`)
    }
    return guard(`${path}:endpoint`, `the path of the mirror at ${url.host} lacks /v2`)
  })
  return together([...parts, ...strays])
}

/** Without a scheme, only a port of this host speaks plain HTTP. */
function urlOf(endpoint: unknown, path: string): URL {
  const text = typeof endpoint === 'string' ? endpoint.trim() : ''
  const isLocal = /^(localhost|127(\.\d+){3}|\[::1\]):(?!443\b)\d+/.test(text)
  const full = text.includes('://') ? text : `${isLocal ? 'http' : 'https'}://${text}`
  const url = /^https?:\/\/\S+$/i.test(full) && URL.canParse(full) ? new URL(full) : undefined
  if (url === undefined) throw new Error(`${path}: want URLs such as https://mirror.example`)
  if (url.username || url.password) throw new Error(`${path}: put the login under configs`)
  return url
}

function translateConfig(
  name: string,
  hosts: readonly string[],
  config: K3sYamlMapping,
  dir: string,
): K3sRegistriesTranslation {
  const path = `configs:${name}:`
  const auth = mappingAt(config, 'auth', path)
  const tls = mappingAt(config, 'tls', path)
  const ofTls = (key: string): string => textAt(tls, key, `${path}tls:`)
  const skips = truthOf(`${path}tls:insecure_skip_verify`, ofTls('insecure_skip_verify') || 'no')
  const parts = [
    ...(ofTls('ca_file') ? hosts : []).map((host) => {
      return flag('registry-ca', `${host}=${resolve(dir, ofTls('ca_file'))}`)
    }),
    ...(skips ? hosts : []).map((host) => flag('registry-skip-verify', host)),
    ...['cert_file', 'key_file'].filter(ofTls).map((key) => {
      return harmless(`${path}tls:${key}`, 'containerd shows no client certificate to a registry')
    }),
    ...unknownKeys(config, path, ['auth', 'tls']),
    ...unknownKeys(auth, `${path}auth:`, AUTH_KEYS),
    ...unknownKeys(tls, `${path}tls:`, TLS_KEYS),
  ]
  const login = loginOf(auth, `${path}auth:`)
  const logins = login === undefined ? [] : hosts.map((host) => [host, login] as const)
  return { ...together(parts), logins: Object.fromEntries(logins) }
}

function loginOf(fields: K3sYamlMapping, path: string): K3sRegistryLogin | undefined {
  const [username, password, auth, ...tokens] = AUTH_KEYS.map((key) => textAt(fields, key, path))
  const identitytoken = tokens.find(Boolean)
  if (identitytoken) return { identitytoken }
  if (username && password) return { username, password }
  if (auth) return { auth }
  if (!username && !password) return undefined
  throw new Error(`${path}${username ? 'password' : 'username'} is missing`)
}

/** The entries of `mirrors` or `configs`, by their hosts. A key may also be a URL. */
function entriesOf(
  file: K3sYamlMapping,
  section: string,
): readonly (readonly [string, K3sYamlMapping])[] {
  const all = mappingAt(file, section, '')
  return Object.keys(all).map((key, at) => {
    const host = key.toLowerCase().replace(/^https?:\/\/([^/]*).*/s, '$1')
    if (host !== ANY && !HOST.test(host)) {
      throw new Error(`${section}: key ${at + 1} is not HOST, HOST:PORT or "*"`)
    }
    return [host, mappingAt({ [host]: all[key] }, host, `${section}:`)]
  })
}

function mappingAt(parent: K3sYamlMapping, key: string, path: string): K3sYamlMapping {
  const value = parent[key]
  if (isBlank(value)) return {}
  if (isMapping(value)) return value
  throw new Error(`${path}${key}: want keys and values below it`)
}

function textAt(parent: K3sYamlMapping, key: string, path: string): string {
  const value = parent[key]
  if (isBlank(value)) return ''
  if (typeof value === 'string') return value
  throw new Error(`${path}${key}: want one value; put it in quotes`)
}

/** A line that lacks the space after its colon would bring its password into the key. */
function unknownKeys(
  parent: K3sYamlMapping,
  path: string,
  known: readonly string[],
): K3sFlagTranslation[] {
  return Object.keys(parent)
    .filter((key) => !known.includes(key))
    .map((key) => guard(path + key.replace(/[^\w.-].*/s, ''), UNKNOWN))
}
