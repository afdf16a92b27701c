import { errorText, varintBytes, writeVarint } from '../../../base/index.ts'
import { WireReader, type JsonObject, type JsonValue } from '../../../proto/index.ts'
import { BackWriter } from './back-writer.ts'
import { MalformedObjectError } from '../errors.ts'
import type { TypeSchema } from '../schema.ts'
import type { Draft as DraftObject } from './wire-forms.ts'
import { readFields } from './wire-readers.ts'
import { writeFields } from './wire-writers.ts'

/** The prefix of every object in Kubernetes' protobuf encoding. */
const MAGIC = Buffer.from('k8s\0')

const reader = new WireReader()
const writer = new BackWriter()

/**
 * Encodes a canonical object as Kubernetes protobuf: magic bytes, then an envelope with its kind.
 */
export function encodeObject(type: TypeSchema, object: JsonObject): Uint8Array {
  // Go writes the content type and content encoding even though they are empty.
  for (const tag of [0x22, 0x1a]) {
    writer.text('')
    writer.tag(tag)
  }
  let from = writer.size
  writeFields(type, writer, object)
  writer.length(from)
  writer.tag(0x12)
  from = writer.size
  writer.text(textOf(object['kind']))
  writer.tag(0x12)
  writer.text(textOf(object['apiVersion']))
  writer.tag(0x0a)
  writer.length(from)
  writer.tag(0x0a)
  const body = writer.take()
  return Buffer.concat([MAGIC, body])
}

/** Encodes a length-prefixed watch event. `object` is the output of `encodeObject`. */
export function encodeWatchEvent(type: string, object: Uint8Array): Uint8Array {
  const from = writer.size
  writer.bytes(object)
  writer.tag(0x0a)
  writer.length(from)
  writer.tag(0x12)
  writer.text(type)
  writer.tag(0x0a)
  const event = writer.take()
  const length = Buffer.alloc(4)
  length.writeUInt32BE(event.length)
  return Buffer.concat([length, event])
}

/**
 * Yields an encoded list. `empty` (the list without items) and `items` come from `encodeObject`.
 */
export function* encodeList(
  empty: Uint8Array,
  items: readonly Uint8Array[],
): Generator<Uint8Array, void, void> {
  const { apiVersion, kind, raw } = openEnvelope(empty)
  const bodies = items.map((item) => openEnvelope(item).raw)
  const heads = bodies.map(({ length }) => headOf(0x12, length))
  const size = [raw, ...bodies, ...heads].reduce((sum, { length }) => sum + length, 0)
  writer.text(kind)
  writer.tag(0x12)
  writer.text(apiVersion)
  writer.tag(0x0a)
  const type = writer.take()
  yield Buffer.concat([MAGIC, headOf(0x0a, type.length), type, headOf(0x12, size), raw])
  for (const [at, body] of bodies.entries()) yield Buffer.concat([heads[at] ?? body, body])
  // The empty content encoding and content type.
  yield Uint8Array.of(0x1a, 0, 0x22, 0)
}

/** The tag and length prefix of a field. */
function headOf(tag: number, length: number): Uint8Array {
  const bytes = new Uint8Array(1 + varintBytes(length))
  bytes[0] = tag
  writeVarint(bytes, 1, length)
  return bytes
}

type Draft<T> = { -readonly [K in keyof T]: T[K] }

/** A decoded envelope. `raw` is decoded with the type that `kind` names. */
export interface Envelope {
  readonly apiVersion: string
  readonly kind: string
  readonly raw: Uint8Array
}

/** Decodes the envelope that `encodeObject` writes. Throws `MalformedObjectError`. */
export function openEnvelope(bytes: Uint8Array): Envelope {
  if (!MAGIC.equals(bytes.subarray(0, MAGIC.length))) {
    throw new MalformedObjectError('provided data does not appear to be a protobuf message')
  }
  const envelope: Draft<Envelope> = { apiVersion: '', kind: '', raw: new Uint8Array() }
  read(bytes.subarray(MAGIC.length), (end) => {
    while (reader.at < end) {
      const tag = reader.tag()
      if (tag === 0x0a) readKind(envelope)
      else if (tag === 0x12) envelope.raw = reader.bytes()
      else reader.skip(tag)
    }
  })
  return envelope
}

function readKind(envelope: Draft<Envelope>): void {
  const end = reader.lengthEnd()
  const outer = reader.enter(end)
  while (reader.at < end) {
    const tag = reader.tag()
    if (tag === 0x0a) envelope.apiVersion = reader.text()
    else if (tag === 0x12) envelope.kind = reader.text()
    else reader.skip(tag)
  }
  reader.leave(outer)
}

/** Decodes an envelope's object to JSON. The result is not in canonical form. */
export function decodeObject(type: TypeSchema, { apiVersion, kind, raw }: Envelope): JsonObject {
  const object: DraftObject = type.isKind ? { kind, apiVersion } : {}
  read(raw, (end) => readFields(type, reader, object, end))
  return object
}

function read(bytes: Uint8Array, take: (end: number) => void): void {
  reader.open(bytes, 0, bytes.length)
  const outer = reader.enter(bytes.length)
  try {
    take(bytes.length)
    reader.leave(outer)
  } catch (error) {
    throw new MalformedObjectError(errorText(error))
  } finally {
    reader.close()
  }
}

function textOf(value: JsonValue | undefined): string {
  return typeof value === 'string' ? value : ''
}
