// `zlib.crc32c` is not in the Node 26.10 of the release's packages.
import { createFold, FOLD_BYTES_MAX, type CrcFoldFunction } from './crc-fold.ts'

/** The Castagnoli polynomial, lowest bit first. */
const POLYNOMIAL = 0x82f63b78
const SLICES = 16
/** Shorter input is processed byte by byte, because a DataView would cost more than it saves. */
const WORDS_FROM = 64
/** Longer input is first folded into a short message with the same sum. */
const FOLD_FROM = 1024

/** Created on first use. */
let folding: { readonly fold: CrcFoldFunction | undefined } | undefined

/**
 * Slicing-by-16 tables. `TABLES[slice * 256 + byte]` is the contribution of `byte` when `slice`
 * more bytes follow it.
 */
const TABLES = buildTables()

function buildTables(): Int32Array {
  const tables = new Int32Array(SLICES * 256)
  for (let byte = 0; byte < 256; byte++) {
    let sum = byte
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ ((sum & 1) * POLYNOMIAL)
    tables[byte] = sum
  }
  for (let at = 256; at < tables.length; at++) {
    const before = tables[at - 256] ?? 0
    tables[at] = (before >>> 8) ^ (tables[before & 0xff] ?? 0)
  }
  return tables
}

/**
 * CRC-32C (RFC 3720, B.4) as an unsigned number. `before` is the sum of the bytes that precede
 * these: the sum of a whole can be taken in pieces.
 */
export function crc32c(bytes: Uint8Array, before = 0): number {
  if (bytes.length < FOLD_FROM) return ~advance(~before, bytes) >>> 0
  const { fold } = (folding ??= { fold: createFold() })
  let register = ~before
  for (let at = 0; at < bytes.length; at += FOLD_BYTES_MAX) {
    const piece = bytes.subarray(at, at + FOLD_BYTES_MAX)
    const folds = fold !== undefined && piece.length >= FOLD_FROM
    register = folds ? advance(0, fold(piece, register)) : advance(register, piece)
  }
  return ~register >>> 0
}

/** Like {@link crc32c} for a part of `words`. For many short parts, this saves a view of each. */
export function crc32cIn(words: DataView, start: number, end: number): number {
  if (end - start < FOLD_FROM) return ~advanceIn(~0, words, start, end) >>> 0
  return crc32c(new Uint8Array(words.buffer, words.byteOffset + start, end - start))
}

/** The CRC's register after `bytes`. */
function advance(register: number, bytes: Uint8Array): number {
  const { length } = bytes
  if (length >= WORDS_FROM) {
    return advanceIn(register, new DataView(bytes.buffer, bytes.byteOffset, length), 0, length)
  }
  let sum = register
  for (let at = 0; at < length; at++) sum = advanceByte(sum, bytes[at] ?? 0)
  return sum
}

function advanceIn(register: number, words: DataView, start: number, end: number): number {
  let sum = register
  let at = start
  for (; at < end - 15; at += 16) {
    sum =
      sumOfWord(sum ^ words.getInt32(at, true), 12) ^
      sumOfWord(words.getInt32(at + 4, true), 8) ^
      sumOfWord(words.getInt32(at + 8, true), 4) ^
      sumOfWord(words.getInt32(at + 12, true), 0)
  }
  for (; at < end - 3; at += 4) sum = sumOfWord(sum ^ words.getInt32(at, true), 0)
  for (; at < end; at++) sum = advanceByte(sum, words.getUint8(at))
  return sum
}

function advanceByte(register: number, byte: number): number {
  return (register >>> 8) ^ table(0, (register ^ byte) & 0xff)
}

/** The contribution of a little-endian word when `following` more bytes follow it. */
function sumOfWord(word: number, following: number): number {
  return (
    table(following + 3, word & 0xff) ^
    table(following + 2, (word >>> 8) & 0xff) ^
    table(following + 1, (word >>> 16) & 0xff) ^
    table(following, word >>> 24)
  )
}

function table(slice: number, byte: number): number {
  return TABLES[(slice << 8) | byte] ?? 0
}
