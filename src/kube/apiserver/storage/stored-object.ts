import type { JsonObject } from '../../../proto/index.ts'
import { partOf } from '../../api/json.ts'
import { checkJsonNesting } from '../../api/nesting.ts'

const METADATA = Buffer.from('"metadata":{')

/**
 * One version of an object, as the text that is in the store. Its revision is the store's, so the
 * text does not hold it: it is put in where the text is sent, and nothing is parsed for that.
 */
export class StoredObject {
  /** `pods/namespace/name`, or what else the key is below the root. */
  readonly path: string
  readonly revision: number
  /** Just the text: a `Buffer` for it would be a hundred bytes more. */
  readonly #memory: ArrayBufferLike

  constructor(path: string, revision: number, text: Buffer) {
    this.path = path
    this.revision = revision
    this.#memory = unshared(text).buffer
  }

  /** Another view each time, of the same `buffer`; not to be changed. */
  get text(): Buffer {
    return Buffer.from(this.#memory)
  }

  /** The object, with its `resourceVersion`. Each call reads the text anew. */
  read(): JsonObject {
    const object = JSON.parse(this.text.toString()) as JsonObject
    const version = { resourceVersion: String(this.revision) }
    // Not spread: for a field that is added to a copy Node 20 makes a hidden class each time.
    return Object.assign(object, { metadata: Object.assign(partOf(object, 'metadata'), version) })
  }

  /** The JSON with its `resourceVersion`, in pieces that need not be joined. */
  pieces(): readonly [head: Buffer, version: Buffer, tail: Buffer] {
    const { text } = this
    const at = text.indexOf(METADATA) + METADATA.length
    const isEmpty = text[at] === 0x7d
    const version = Buffer.from(`"resourceVersion":"${this.revision}"${isEmpty ? '' : ','}`)
    return [text.subarray(0, at), version, text.subarray(at)]
  }
}

/**
 * The bytes in memory that holds nothing else. Small buffers are cut from pieces of 8 KB, and one
 * that stays would keep all of its piece.
 */
export function unshared(bytes: Buffer): Buffer {
  if (bytes.length === bytes.buffer.byteLength) return bytes
  return Buffer.from(new Uint8Array(bytes).buffer)
}

/**
 * The text to store: all but the version, which the store gives, and metadata before the rest.
 * Throws `MalformedObjectError` when it is nested too deeply.
 */
export function textToStore(object: JsonObject): Buffer {
  const { kind = '', apiVersion = '', metadata: _, ...rest } = object
  const { resourceVersion: __, ...metadata } = partOf(object, 'metadata')
  const text = JSON.stringify({ kind, apiVersion, metadata, ...rest })
  // Patch after patch it could grow deeper than anybody can read.
  checkJsonNesting(text)
  return Buffer.from(text)
}
