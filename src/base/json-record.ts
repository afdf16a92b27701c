import { unlessThrown } from './error.ts'
import { bytesToLatin1, latin1ToBytes } from './bytes.ts'

/** An object of unknown fields. */
export type JsonRecord = Readonly<Partial<Record<string, unknown>>>

/** Encodes a value as ASCII JSON. For small, rarely written records that operators may read. */
export function encodeJson(value: unknown): Uint8Array {
  return latin1ToBytes(JSON.stringify(value).replace(/[^ -~]/g, escapeUnit))
}

/** The fields of an object that {@link encodeJson} wrote; undefined for other bytes. */
export function decodeJson(bytes: Uint8Array): JsonRecord | undefined {
  return parseRecord(bytesToLatin1(bytes))
}

/** The fields of a JSON object; undefined for other text, which no error then quotes. */
export function parseRecord(text: string): JsonRecord | undefined {
  const value = unlessThrown((): unknown => JSON.parse(text))
  return typeof value === 'object' && value !== null ? (value as JsonRecord) : undefined
}

/** JSON's escape of one UTF-16 code unit. */
export function escapeUnit(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
}

/** Whether a decoded value is a list of strings. */
export function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string')
}

/**
 * JSON with the escapes that Go writes. Kubernetes compares a ControllerRevision's `data` by its
 * bytes, so `&&` in a command must come out as it would there.
 */
export function goJson(value: unknown): string {
  return withGoEscapes(JSON.stringify(value))
}

/** The same for a text that is JSON already. */
export function withGoEscapes(json: string): string {
  return json.replace(/[<>&\u2028\u2029]/g, escapeUnit)
}
