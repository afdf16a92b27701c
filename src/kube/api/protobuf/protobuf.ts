import { errorText, varintBytes, writeVarint } from '../../../base/index.ts'
import { WireReader, type JsonObject, type JsonValue } from '../../../proto/index.ts'
import { MalformedObjectError } from '../malformed-object-error.ts'
import type { ApiTypeSchema } from '../schema.ts'
import type { MutableJsonObject as DraftObject } from './wire-forms.ts'
import { readFields } from './wire-readers.ts'
import { transcode } from './transcoder.ts'
import { exactText } from '../numbers/exact-json.ts'

/** The prefix of every object in Kubernetes' protobuf encoding. */
const MAGIC = Buffer.from('k8s\0')
const LENGTH_ROOM = new Uint8Array(4)
/** Go writes the envelope's content encoding and content type even though they are empty. */
const ENVELOPE_END = Uint8Array.of(0x1a, 0, 0x22, 0)

const reader = new WireReader()

/**
 * Encodes a canonical object as Kubernetes protobuf: magic bytes, then an envelope with its kind.
 */
export function encodeObject(type: ApiTypeSchema, object: JsonObject): Uint8Array {
  const message = transcode(type, Buffer.from(exactText(object)))
  return Buffer.concat(inEnvelope(textOf(object['apiVersion']), textOf(object['kind']), [message]))
}

/** The pieces of an encoded object, from the pieces of its message. */
export function inEnvelope(
  apiVersion: string,
  kind: string,
  message: readonly Uint8Array[],
): readonly Uint8Array[] {
  const type = Buffer.concat([...textField(0x0a, apiVersion), ...textField(0x12, kind)])
  const head = [MAGIC, headOf(0x0a, type.length), type, headOf(0x12, sizeOf(message))]
  return [...head, ...message, ENVELOPE_END]
}

/** Encodes a length-prefixed watch event, from the pieces of an encoded object. */
export function encodeWatchEvent(type: string, object: readonly Uint8Array[]): Uint8Array {
  const size = sizeOf(object)
  const raw = headOf(0x0a, size)
  const head = [...textField(0x0a, type), headOf(0x12, raw.length + size), raw]
  const event = Buffer.concat([LENGTH_ROOM, ...head, ...object])
  event.writeUInt32BE(event.length - LENGTH_ROOM.length)
  return event
}

/** The pieces of an encoded list. `empty` is the list without items, from `encodeObject`. */
export function encodeList(empty: Uint8Array, items: readonly Uint8Array[]): readonly Uint8Array[] {
  const { apiVersion, kind, raw } = openEnvelope(empty)
  const message = [raw]
  for (const item of items) message.push(headOf(0x12, item.length), item)
  return inEnvelope(apiVersion, kind, message)
}

function textField(tag: number, text: string): readonly Uint8Array[] {
  const bytes = Buffer.from(text)
  return [headOf(tag, bytes.length), bytes]
}

function sizeOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0)
}

/** The tag and length prefix of a field. */
function headOf(tag: number, length: number): Uint8Array {
  const bytes = new Uint8Array(1 + varintBytes(length))
  bytes[0] = tag
  writeVarint(bytes, 1, length)
  return bytes
}

type MutableFields<T> = { -readonly [K in keyof T]: T[K] }

/** A decoded envelope. `raw` is decoded with the type that `kind` names. */
export interface ProtobufEnvelope {
  readonly apiVersion: string
  readonly kind: string
  readonly raw: Uint8Array
}

/** Decodes the envelope that `encodeObject` writes. Throws `MalformedObjectError`. */
export function openEnvelope(bytes: Uint8Array): ProtobufEnvelope {
  if (!MAGIC.equals(bytes.subarray(0, MAGIC.length))) {
    throw new MalformedObjectError('provided data does not appear to be a protobuf message')
  }
  const envelope: MutableFields<ProtobufEnvelope> = {
    apiVersion: '',
    kind: '',
    raw: new Uint8Array(),
  }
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

function readKind(envelope: MutableFields<ProtobufEnvelope>): void {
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
export function decodeObject(
  type: ApiTypeSchema,
  { apiVersion, kind, raw }: ProtobufEnvelope,
): JsonObject {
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
