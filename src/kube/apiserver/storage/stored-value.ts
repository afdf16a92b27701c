import type { KeyValue } from '../../../client/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { kindSchema } from '../../api/kind-schema.ts'
import { decodeObject, openEnvelope } from '../../api/protobuf/protobuf.ts'
import { indexed, type Indexed } from './object-index.ts'
import { StoredObject, textToStore } from './stored-object.ts'

/** What texts of ours begin with. */
const OURS = Buffer.from('{"kind":"')
const PROTOBUF = Buffer.from('k8s\0')

/**
 * The object that a key holds. Where Kubernetes' own server has kept its objects before, most are
 * protobuf: they are read as well, and become ours when they are written. Throws for anything else.
 */
export function storedObject(path: string, { value, modRevision }: KeyValue): StoredObject {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length)
  const text = OURS.equals(bytes.subarray(0, OURS.length)) ? bytes : textToStore(readForeign(bytes))
  return new StoredObject(path, modRevision, text)
}

/** The same, with what lists look for. */
export function indexedObject(path: string, kv: KeyValue): Indexed {
  const stored = storedObject(path, kv)
  return indexed(stored, JSON.parse(stored.text.toString()) as JsonObject)
}

function readForeign(bytes: Buffer): JsonObject {
  if (!PROTOBUF.equals(bytes.subarray(0, PROTOBUF.length))) {
    return JSON.parse(bytes.toString()) as JsonObject
  }
  const envelope = openEnvelope(bytes)
  const { apiVersion, kind } = envelope
  const type = kindSchema(apiVersion, kind)
  if (type === undefined) throw new Error(`${apiVersion} ${kind} is no kind that is known here`)
  return canonicalObject(type, { ...decodeObject(type, envelope), apiVersion, kind })
}
