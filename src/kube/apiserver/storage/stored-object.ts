import type { JsonObject } from '../../../proto/index.ts'
import { partOf, setField, withFields } from '../../api/json.ts'
import { checkJsonNesting } from '../../api/nesting.ts'
import { closingAt } from '../../api/json-tokens.ts'
import { withMetadata } from '../../api/metadata.ts'
import { noteValue, recentValue } from './recent-values.ts'
import { exactText, parseExact } from '../../api/numbers/exact-json.ts'

const METADATA = Buffer.from('"metadata":{')

/**
 * One version of an object, as its stored JSON. The JSON has no `resourceVersion`: the store's
 * revision is spliced in on output, without parsing.
 */
export class StoredObject {
  /** The key below the root, such as `pods/namespace/name`. */
  readonly path: string
  readonly revision: number
  /** The bare memory: keeping a `Buffer` would add about 100 bytes per object. */
  readonly #memory: ArrayBufferLike
  #metadataEnd = 0
  #kept: JsonObject | undefined

  constructor(path: string, revision: number, text: Buffer) {
    this.path = path
    this.revision = revision
    this.#memory = unshared(text).buffer
  }

  /** A new view of the same memory on each call. Callers must not modify it. */
  get text(): Buffer {
    return Buffer.from(this.#memory)
  }

  /** The position of the bracket that closes `metadata` in the text. */
  get metadataEnd(): number {
    if (this.#metadataEnd === 0) {
      const { text } = this
      this.#metadataEnd = closingAt(text, text.indexOf(METADATA) + METADATA.length)
    }
    return this.#metadataEnd
  }

  /** A view of a part of the text. */
  part(start: number, end: number = this.#memory.byteLength): Uint8Array {
    return new Uint8Array(this.#memory, start, end - start)
  }

  startsWith(head: Uint8Array): boolean {
    const text = this.part(0)
    for (let at = 0; at < head.length; at++) if (text[at] !== head[at]) return false
    return true
  }

  /** The object with its `resourceVersion`. Its parts may be shared, and must not be modified. */
  read(): JsonObject {
    const object = this.peek() ?? (parseExact(this.text.toString()) as JsonObject)
    return withMetadata(object, { resourceVersion: String(this.revision) })
  }

  /** The object, perhaps without its `resourceVersion`, if it is known without parsing. */
  peek(): JsonObject | undefined {
    return this.#kept ?? recentValue(this.path, this.text)
  }

  /** Like `read`, but keeps the value as long as the version. It suits what many requests read. */
  keep(): JsonObject {
    return (this.#kept ??= this.read())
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
 * Copies bytes out of a shared allocation. Node slices small buffers from 8 KB pools, and one
 * long-lived slice would retain its whole pool.
 */
export function unshared(bytes: Buffer): Buffer {
  if (bytes.length === bytes.buffer.byteLength) return bytes
  return Buffer.from(new Uint8Array(bytes).buffer)
}

/**
 * Serializes an object for storage: type and metadata first, without `resourceVersion`. Throws
 * `MalformedObjectError` if it is nested too deeply.
 */
export function textToStore(object: JsonObject): Buffer {
  return textOf(storedForm(object))
}

/** Like {@link textToStore}, for a write to `path`. Its readers get the value without parsing. */
export function textToWrite(path: string, object: JsonObject): Buffer {
  const value = storedForm(object)
  const text = textOf(value)
  noteValue(path, text, value)
  return text
}

function storedForm(object: JsonObject): JsonObject {
  const metadata = withFields(partOf(object, 'metadata'), { resourceVersion: undefined })
  const ordered = { kind: object['kind'] ?? '', apiVersion: object['apiVersion'] ?? '', metadata }
  for (const name in object) {
    const value = object[name]
    if (value !== undefined && !Object.hasOwn(ordered, name)) setField(ordered, name, value)
  }
  return ordered
}

function textOf(value: JsonObject): Buffer {
  const text = exactText(value)
  // Successive patches could nest an object too deeply to be read back.
  checkJsonNesting(text)
  return Buffer.from(text)
}
