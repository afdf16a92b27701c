import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { entryOf, isObject, partOf, textIn, textOf } from '../../../api/json.ts'
import { nanoOf } from '../../../api/quantity.ts'
import { metadataOf } from '../../../api/metadata.ts'
import {
  forbidden,
  invalidValue,
  required,
  tooLong,
  unsupported,
  type Problem,
  type TypeRule,
} from '../problem.ts'
import { dataKeyProblem } from '../value-rules.ts'

/** The data limit of a ConfigMap or Secret, a little below the store's request limit. */
const DATA_BYTES_MAX = 1 << 20

/** The keys that each Secret type requires. */
const SECRET_KEYS: Readonly<Record<string, readonly string[]>> = {
  'kubernetes.io/dockercfg': ['.dockercfg'],
  'kubernetes.io/dockerconfigjson': ['.dockerconfigjson'],
  'kubernetes.io/ssh-auth': ['ssh-privatekey'],
  'kubernetes.io/tls': ['tls.crt', 'tls.key'],
}

/** The annotation that names a token Secret's service account. */
const ACCOUNT = 'kubernetes.io/service-account.name'

/** A volume has exactly one source. */
function sourceProblems(volume: JsonObject, at: string): readonly Problem[] {
  const given = Object.entries(volume).filter(([, value]) => isObject(value))
  if (given.length === 0) return [required(at, 'must specify a volume type')]
  const why = 'may not specify more than 1 volume type'
  return given.slice(1).map(([name]) => forbidden(`${at}.${name}`, why))
}

function claimProblems(spec: JsonObject, at: string): readonly Problem[] {
  const { storage } = partOf(partOf(spec, 'resources'), 'requests')
  const place = `${at}.resources[storage]`
  const modes = spec['accessModes']
  const isMixed = Array.isArray(modes) && modes.length > 1 && modes.includes('ReadWriteOncePod')
  const why = 'may not use ReadWriteOncePod with other access modes'
  const isNothing = storage !== undefined && nanoOf(storage) === 0n
  return [
    ...(isMixed ? [forbidden(`${at}.accessModes`, why)] : []),
    ...(storage === undefined ? [required(place)] : []),
    ...(isNothing ? [invalidValue(place, storage, 'must be greater than zero')] : []),
  ]
}

/** The object-valued fields of a PersistentVolume spec that are not volume sources. */
const NO_SOURCES = new Set(['capacity', 'claimRef', 'nodeAffinity'])

/** The volume sources in a PersistentVolume spec, with their field names. */
export function sourcesOf(spec: JsonObject): readonly (readonly [string, JsonValue])[] {
  return Object.entries(spec).filter(([name, value]) => isObject(value) && !NO_SOURCES.has(name))
}

function persistentProblems(spec: JsonObject, at: string): readonly Problem[] {
  const sources = sourcesOf(spec)
  if (sources.length === 0) return [required(at, 'must specify a volume type')]
  const many = 'may not specify more than 1 volume type'
  const isBound = !isObject(spec['local']) || isObject(spec['nodeAffinity'])
  return [
    ...sources.slice(1).map(([name]) => forbidden(`${at}.${name}`, many)),
    ...(isBound ? [] : [required(`${at}.nodeAffinity`, 'Local volume requires node affinity')]),
  ]
}

function dataProblems(object: JsonObject, encoded: 'data' | 'binaryData'): readonly Problem[] {
  const found: Problem[] = []
  let size = 0
  for (const field of ['data', 'binaryData']) {
    for (const [key, value] of Object.entries(partOf(object, field))) {
      const other = field === 'data' ? 'binaryData' : 'data'
      const isTwice = partOf(object, other)[key] !== undefined
      const why = isTwice ? `duplicate of key present in ${other}` : dataKeyProblem(key)
      if (why !== undefined) found.push(invalidValue(`${field}[${key}]`, key, why))
      size += Buffer.byteLength(textOf(value), field === encoded ? 'base64' : 'utf8')
    }
  }
  return size <= DATA_BYTES_MAX ? found : [...found, tooLong('data', DATA_BYTES_MAX)]
}

function secretProblems(secret: JsonObject): readonly Problem[] {
  const { type } = secret
  const data = partOf(secret, 'data')
  const keys = typeof type === 'string' ? (entryOf(SECRET_KEYS, type) ?? []) : []
  const missing = keys.filter((key) => data[key] === undefined).map((key) => `data[${key}]`)
  if (type === 'kubernetes.io/basic-auth' && !('username' in data) && !('password' in data)) {
    missing.push('data[username]', 'data[password]')
  }
  const annotations = partOf(metadataOf(secret), 'annotations')
  if (type === 'kubernetes.io/service-account-token' && textIn(annotations, ACCOUNT) === '') {
    missing.push(`metadata.annotations[${ACCOUNT}]`)
  }
  const unread = keys.filter(
    (key) => key.startsWith('.docker') && key in data && !isJson(textIn(data, key)),
  )
  return [
    ...dataProblems(secret, 'data'),
    ...missing.map((field) => required(field)),
    ...unread.map((key) =>
      invalidValue(`data[${key}]`, '<secret contents redacted>', 'must be a JSON object'),
    ),
  ]
}

/** Whether Go would unmarshal the decoded value into a map. */
function isJson(base64: string): boolean {
  try {
    const value = JSON.parse(Buffer.from(base64, 'base64').toString()) as JsonValue
    return value === null || isObject(value)
  } catch {
    return false
  }
}

function classProblems({ reclaimPolicy: policy }: JsonObject): readonly Problem[] {
  return policy === 'Recycle' ? [unsupported('reclaimPolicy', policy, ['Delete', 'Retain'])] : []
}

export const volumeRules: Readonly<Record<string, TypeRule>> = {
  'core.Volume': sourceProblems,
  'core.PersistentVolumeClaimSpec': claimProblems,
  'core.PersistentVolumeSpec': persistentProblems,
  'core.ConfigMap': (map) => dataProblems(map, 'binaryData'),
  'core.Secret': secretProblems,
  'storage.StorageClass': classProblems,
}
