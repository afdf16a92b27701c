import type { KeyValue } from '../../../client/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { withDefaults } from '../../api/defaults.ts'
import { textIn } from '../../api/json.ts'
import { kindSchema } from '../../api/kind-schema.ts'
import { decodeObject, encodeObject, openEnvelope } from '../../api/protobuf/protobuf.ts'
import type { EncryptionAtRest } from './encryption/encryption.ts'
import type { IndexedCacheObject } from './indexed.ts'
import { indexed } from './watch-cache-index.ts'
import { noteValue, recentValue } from './recent-values.ts'
import { StoredObject, textToStore } from './stored-object.ts'
import { parseExact } from '../../api/numbers/exact-json.ts'
import { BETA_DEFINITION, definitionAsV1 } from './beta-definition.ts'
import { typeSchema } from '../../api/types.ts'

/** The prefix of the values that this server writes. */
const OURS = Buffer.from('{"kind":"')
const BETA_HEAD = Buffer.from(
  `{"kind":"CustomResourceDefinition","apiVersion":"${BETA_DEFINITION}"`,
)
const PROTOBUF = Buffer.from('k8s\0')
/** A little below the store's default limit of a request. */
const JSON_BYTES_MAX = 1_500_000

/** The versions that were not written with the current encryption key or storage version. */
const stale = new WeakSet<StoredObject>()

/**
 * Decodes a stored value. kube-apiserver stores most kinds as protobuf; those are read too, and
 * become JSON on their next write. Throws `DecryptionError`, or `Error` for any other format.
 */
export function storedObject(
  path: string,
  { value, modRevision }: KeyValue,
  encryption: EncryptionAtRest,
): StoredObject {
  const sealed = Buffer.from(value.buffer, value.byteOffset, value.length)
  const { plain: bytes, isStale } = encryption.open(path, sealed)
  const isOurs = startsWith(bytes, OURS) && !startsWith(bytes, BETA_HEAD)
  const text = isOurs ? bytes : textToStore(readForeign(bytes))
  const stored = new StoredObject(path, modRevision, text)
  if (isStale) stale.add(stored)
  return stored
}

/**
 * What is stored for an object's JSON. Escapes can make that too large for the store, where
 * kube-apiserver's protobuf fits. Such an object is stored in that form, if its kind has one.
 */
export function valueToStore(text: Buffer): Buffer {
  if (text.length <= JSON_BYTES_MAX) return text
  const object = parseExact(text.toString()) as JsonObject
  const type = kindSchema(textIn(object, 'apiVersion'), textIn(object, 'kind'))
  return type === undefined ? text : Buffer.from(encodeObject(type, object))
}

/** Whether even a write that changes nothing must be stored, which is how keys are rotated. */
export function needsRewrite(stored: StoredObject | undefined): boolean {
  return stored !== undefined && stale.has(stored)
}

/** Makes {@link needsRewrite} true for this version. */
export function markForRewrite(stored: StoredObject): void {
  stale.add(stored)
}

/** Decodes a stored value and extracts its index keys. */
export function indexedObject(
  path: string,
  kv: KeyValue,
  encryption: EncryptionAtRest,
): IndexedCacheObject {
  const stored = storedObject(path, kv, encryption)
  const { text } = stored
  const recent = recentValue(path, text)
  if (recent !== undefined) return indexed(stored, recent)
  const value = parseExact(text.toString()) as JsonObject
  noteValue(path, text, value)
  return indexed(stored, value)
}

function readForeign(bytes: Buffer): JsonObject {
  if (!startsWith(bytes, PROTOBUF)) {
    const object = parseExact(bytes.toString()) as JsonObject
    if (object['apiVersion'] !== BETA_DEFINITION) return object
    const type = typeSchema('apiextensions.v1.CustomResourceDefinition')
    return canonicalObject(type, definitionAsV1(object))
  }
  const envelope = openEnvelope(bytes)
  const { apiVersion, kind } = envelope
  const type = kindSchema(apiVersion, kind)
  if (type === undefined) throw new Error(`${apiVersion} ${kind} is not a known kind`)
  const stored = canonicalObject(type, { ...decodeObject(type, envelope), apiVersion, kind })
  // kube-apiserver adds the defaults when it reads, so it does not store all of them.
  return canonicalObject(type, withDefaults(type, stored), { known: stored })
}

function startsWith(bytes: Buffer, head: Buffer): boolean {
  return bytes.length >= head.length && head.compare(bytes, 0, head.length) === 0
}
