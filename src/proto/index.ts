/**
 * proto: etcd's protobuf messages as types, binary codecs and proto3 JSON.
 *
 * The files in <root>/proto are the source. `generator/generate.ts` writes
 * `generated/`: messages.ts (types), decoders.ts and encoders.ts (straight-line code per message)
 * and schemas.ts (tables for JSON and for methods). Nothing is parsed at run time.
 *
 * Invariants: a message has one encoding (fields by number, zero values omitted). Decoding accepts
 * any valid protobuf, sets every field, shares no memory with its input, and fails only with
 * `DecodeError`. No error text contains a value. messages.ts imports nothing, so that the pure
 * folders can import it.
 */
export * from './generated/messages.ts'
export { codec, type Codec } from './codec.ts'
export * from './errors.ts'
export { fromJson } from './from-json.ts'
export { idFields } from './id-fields.ts'
export { nestingMax } from './limits.ts'
export { parseJson } from './parse-json.ts'
export { placeInJson, type JsonPlace } from './json-place.ts'
export { messageSchema } from './message-schema.ts'
export { protoFiles, protoFolder } from './proto-files.ts'
export type { EnumSchema, FieldSchema, MessageSchema } from './schema.ts'
export * from './services.ts'
export { allocate } from './slab.ts'
export { WireReader } from './wire-reader.ts'
export { toJson, type JsonObject, type JsonValue, type ToJsonOptions } from './to-json.ts'
