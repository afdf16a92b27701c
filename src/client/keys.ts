import { isUint8Array } from 'node:util/types'
import { compareBytes, equalBytes } from '../base/index.ts'
import { wrongType } from './checks.ts'

/** A key or value. Strings are encoded as UTF-8. */
export type Bytes = string | Uint8Array

/**
 * The keys in `[key, rangeEnd)`. As in etcd, a `rangeEnd` of one zero byte means no upper bound.
 */
export interface KeySpan {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}

/** One key, or a span of them. */
export type Keys = Bytes | KeySpan

const encoder = new TextEncoder()
// A leading byte order mark is part of the text. By default the decoder would drop it.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

const ZERO = Uint8Array.of(0)
const NO_END = new Uint8Array(0)

/** The bytes of a key or value. Throws TypeError for anything else. */
export function toBytes(given: Bytes, name: 'key' | 'value' = 'key'): Uint8Array {
  if (typeof given === 'string') return encoder.encode(given)
  if (isBytes(given)) return given
  throw wrongType(`a ${name}`, 'a string or a Uint8Array', given)
}

/** `instanceof` is faster, but fails for the arrays of another realm, as under Jest. */
function isBytes(given: unknown): given is Uint8Array {
  return given instanceof Uint8Array || isUint8Array(given)
}

/** Decodes UTF-8. Invalid bytes become replacement characters. */
export function toText(bytes: Uint8Array): string {
  return decoder.decode(bytes)
}

/** All keys that begin with `start`; all keys when it is empty. */
export function prefix(start: Bytes): KeySpan {
  const key = toBytes(start)
  const last = key.findLastIndex((byte) => byte < 0xff)
  // A prefix of only 0xff bytes has no successor, so its span has no upper bound.
  if (last < 0) return { key: key.length > 0 ? key : ZERO, rangeEnd: ZERO }
  // `slice` would not copy a Buffer, and the next line would change the caller's bytes.
  const rangeEnd = new Uint8Array(key.subarray(0, last + 1))
  rangeEnd[last] = (rangeEnd[last] ?? 0) + 1
  return { key, rangeEnd }
}

/** All keys from `start` on. */
export function fromKey(start: Bytes): KeySpan {
  const key = toBytes(start)
  return { key: key.length > 0 ? key : ZERO, rangeEnd: ZERO }
}

/** All keys of `[start, end)`. */
export function between(start: Bytes, end: Bytes): KeySpan {
  return { key: toBytes(start), rangeEnd: toBytes(end) }
}

/** `keys` as the two fields of a request; a single key has an empty end. Throws TypeError. */
export function toSpan(keys: Keys): KeySpan {
  if (typeof keys === 'string' || isBytes(keys)) return between(keys, NO_END)
  if (keys?.key === undefined) throw wrongType('a key', 'a string, a Uint8Array or a span', keys)
  return between(keys.key, keys.rangeEnd ?? NO_END)
}

/** Whether `key` is one of the keys of a span, or the single key that it names. */
export function isInSpan(key: Uint8Array, { key: start, rangeEnd }: KeySpan): boolean {
  if (rangeEnd.length === 0) return equalBytes(key, start)
  if (compareBytes(key, start) < 0) return false
  return isUnbounded(rangeEnd) || compareBytes(key, rangeEnd) < 0
}

/** Whether the end of a span means that the span has no upper bound. */
export function isUnbounded(rangeEnd: Uint8Array): boolean {
  return equalBytes(rangeEnd, ZERO)
}
