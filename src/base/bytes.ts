/** An empty byte string; shared, so never written to. */
export const EMPTY_BYTES: Uint8Array = new Uint8Array(0)

/** Lexicographic order of two byte strings: negative, zero or positive. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length)
  for (let at = 0; at < shared; at++) {
    const difference = (a[at] ?? 0) - (b[at] ?? 0)
    if (difference !== 0) return difference
  }
  return a.length - b.length
}

/** Whether two byte strings are equal. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0
}

/** An array with a buffer of its own that is not zeroed. Hand out only what was written to it. */
export function unzeroedBytes(length: number): Uint8Array {
  return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length)
}

/** For fewer bytes, the way through a Buffer costs more than the zeros do. */
const UNZEROED_FROM = 16 * 1024

/** The parts, one after another, in one new array. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0)
  const whole = length < UNZEROED_FROM ? new Uint8Array(length) : unzeroedBytes(length)
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}

/**
 * Buffer's methods, which work on any Uint8Array. They cost a third of `String.fromCharCode` on a
 * subarray.
 */
const { latin1Slice, latin1Write, swap32 } = Buffer.prototype as unknown as {
  readonly latin1Slice: (this: Uint8Array, start: number, end: number) => string
  readonly latin1Write: (this: Uint8Array, text: string, at: number, length: number) => number
  readonly swap32: (this: Uint8Array) => void
}

/**
 * Bytes, or a part of them, as a string of one UTF-16 unit a byte. Such strings are the keys of
 * in-memory indexes: they compare in the order of their bytes, and much faster than arrays do.
 */
export function bytesToLatin1(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  return latin1Slice.call(bytes, start, end)
}

/** The inverse of {@link bytesToLatin1}. */
export function latin1ToBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length)
  writeLatin1(bytes, 0, text)
  return bytes
}

/**
 * V8 keeps an array of up to this size in its heap. Node's write would first move it out, and a
 * garbage collection at that moment aborts the process.
 */
const IN_HEAP_BYTES_MAX = 64

/** Writes `text` as latin1 into `bytes` at `at`. It must fit. */
export function writeLatin1(bytes: Uint8Array, at: number, text: string): void {
  if (bytes.length > IN_HEAP_BYTES_MAX) latin1Write.call(bytes, text, at, text.length)
  else for (let from = 0; from < text.length; from++) bytes[at + from] = text.charCodeAt(from)
}

const IS_LITTLE_ENDIAN = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1

/** Converts 32-bit numbers from native to big-endian byte order, in place. */
export function toBigEndian(numbers: Uint8Array): void {
  if (IS_LITTLE_ENDIAN) swap32.call(numbers)
}

const utf8 = new TextEncoder()

/** Encodes text as UTF-8. A lone surrogate becomes U+FFFD. */
export function textToBytes(text: string): Uint8Array {
  return utf8.encode(text)
}

/** Writes a big-endian number. A DataView would cost more than a small array itself. */
export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24
  bytes[at + 1] = value >>> 16
  bytes[at + 2] = value >>> 8
  bytes[at + 3] = value
}

/** The inverse of {@link writeUint32}. */
export function readUint32(bytes: Uint8Array, at: number): number {
  const first = bytes[at] as number
  const second = bytes[at + 1] as number
  const third = bytes[at + 2] as number
  const fourth = bytes[at + 3] as number
  return ((first << 24) | (second << 16) | (third << 8) | fourth) >>> 0
}

/** Writes a safe integer as eight big-endian bytes. */
export function writeUint64(bytes: Uint8Array, at: number, value: number): void {
  writeUint32(bytes, at, Math.floor(value / 0x1_0000_0000))
  writeUint32(bytes, at + 4, value)
}

/** Decodes UTF-8. */
export function bytesToText(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString()
}
