import { DecodeError } from './errors.ts'
import { setHalves, signedId, unsignedId } from './id-halves.ts'
import { anyParts, nestingMax } from './limits.ts'
import { noBytes, noItems } from './generated/messages.ts'
import { copyOf } from './slab.ts'

/** A message being decoded, whose fields are still writable. */
export type Draft<T> = { -readonly [K in keyof T]: T[K] }

/** Appends an item. The empty list is shared by all messages, so it is replaced, not changed. */
export function added<E>(list: readonly E[], item: E): readonly E[] {
  if (list === noItems) return [item]
  // This list was created above, for a message that is still private to the decoder.
  const own = list as E[]
  own.push(item)
  return own
}

/** Sets a map entry. */
export function entered<K, V>(map: ReadonlyMap<K, V>, key: K, value: V): ReadonlyMap<K, V> {
  // Each message has its own map, and the message is still private to the decoder.
  return (map as Map<K, V>).set(key, value)
}

/**
 * The cursor from which generated decoders read tags and values. One reader is reused for all
 * messages, so decoding allocates only the message's contents.
 */
export class WireReader {
  /** Where the next tag or value begins. */
  at = 0
  /** Where the innermost message or packed list ends: nothing is read beyond. */
  end = 0
  #bytes = noBytes
  #shares = false
  #depth = 0
  /** How many more nested messages are allowed. */
  #partsLeft = 0
  // The signed halves of the last varint. Returning an object would dominate the cost of a read.
  #low = 0
  #high = 0

  /**
   * Starts reading the message in `[start, end)`. With `shares`, bytes fields are views of `bytes`.
   * `partsMax` limits the number of messages, this one included.
   */
  open(
    bytes: Uint8Array,
    start: number,
    end: number,
    shares = false,
    partsMax: number = anyParts,
  ): void {
    this.#shares = shares
    this.#partsLeft = partsMax
    // Never a Buffer: its `slice` would give views where copies are promised.
    this.#bytes =
      bytes.constructor === Uint8Array
        ? bytes
        : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
    this.at = start
    this.end = end
    this.#depth = -1
  }

  /** Releases the input, which may be part of a large network buffer. */
  close(): void {
    this.#bytes = noBytes
  }

  /** Enters a nested message that ends at `end`. Pass the result to `leave`. */
  enter(end: number): number {
    if (++this.#depth > nestingMax) throw tooDeep()
    if (--this.#partsLeft < 0) throw new DecodeError('parts', 'too many messages lie in it')
    return this.narrow(end)
  }

  /** Returns to the enclosing message. */
  leave(outerEnd: number): void {
    this.#depth--
    this.end = outerEnd
  }

  /**
   * Enters a packed list that ends at `end`. Returns the previous end, for the caller to restore.
   */
  narrow(end: number): number {
    const outerEnd = this.end
    this.end = end
    return outerEnd
  }

  /** The next field's number and wire type, `number << 3 | type`. */
  tag(): number {
    const byte = this.#bytes[this.at] ?? 0
    if (byte > 0x7f || this.at >= this.end) return this.#uint32('invalid tag encoding', 0x0f)
    this.at++
    return byte
  }

  /** Reads a length and returns where that data ends. Checks it before anything is allocated. */
  lengthEnd(): number {
    const byte = this.#bytes[this.at] ?? 0
    let length = byte
    if (byte > 0x7f || this.at >= this.end) length = this.#uint32('invalid length encoding', 0x07)
    else this.at++
    const end = this.at + length
    if (end > this.end) throw endedEarly()
    return end
  }

  /** Copies unless sharing was requested: a view would keep the whole network buffer alive. */
  bytes(): Uint8Array {
    const end = this.lengthEnd()
    const start = this.at
    this.at = end
    if (start === end) return noBytes
    return this.#shares ? this.#bytes.subarray(start, end) : copyOf(this.#bytes, start, end)
  }

  text(): string {
    const end = this.lengthEnd()
    const start = this.at
    this.at = end
    return start === end ? '' : decodeText(this.#bytes, start, end)
  }

  bool(): boolean {
    const beyond = this.#varint()
    return (this.#low | this.#high | beyond) !== 0
  }

  int32(): number {
    this.#varint()
    return this.#low
  }

  uint32(): number {
    this.#varint()
    return this.#low >>> 0
  }

  int64(): number {
    this.#varint64()
    return saturate(this.#high * 0x1_0000_0000 + (this.#low >>> 0))
  }

  uint64(): number {
    this.#varint64()
    return saturate((this.#high >>> 0) * 0x1_0000_0000 + (this.#low >>> 0))
  }

  float64(): number {
    const start = this.at
    this.#skipBytes(8)
    const { buffer, byteOffset } = this.#bytes
    return new DataView(buffer, byteOffset + start, 8).getFloat64(0, true)
  }

  int64Id(): bigint {
    this.#varint64()
    if ((this.#low | this.#high) === 0) return 0n
    setHalves(this.#low, this.#high)
    return signedId[0] ?? 0n
  }

  uint64Id(): bigint {
    this.#varint64()
    if ((this.#low | this.#high) === 0) return 0n
    setHalves(this.#low, this.#high)
    return unsignedId[0] ?? 0n
  }

  /** Moves past the value of a field that the message does not know, or not with this wire type. */
  skip(tag: number): void {
    const number = tag >>> 3
    if (number === 0) throw malformed('illegal tag: field number 0')
    switch (tag & 7) {
      case 0:
        while (this.#byte() > 0x7f);
        return
      case 1:
        this.#skipBytes(8)
        return
      case 2:
        this.at = this.lengthEnd()
        return
      case 3:
        this.#skipGroup(number)
        return
      case 5:
        this.#skipBytes(4)
        return
      default:
        throw malformed(`invalid wire type ${tag & 7}`)
    }
  }

  #skipBytes(length: number): void {
    if (this.at + length > this.end) throw endedEarly()
    this.at += length
  }

  #skipGroup(number: number): void {
    if (++this.#depth > nestingMax) throw tooDeep()
    for (;;) {
      const tag = this.tag()
      if ((tag & 7) !== 4) {
        this.skip(tag)
        continue
      }
      if (tag >>> 3 !== number) throw malformed('invalid end group tag')
      this.#depth--
      return
    }
  }

  #byte(): number {
    if (this.at >= this.end) throw endedEarly()
    return this.#bytes[this.at++] ?? 0
  }

  /** A varint of at most five bytes, of which the last holds no bits but those of `lastMask`. */
  #uint32(problem: string, lastMask: number): number {
    let value = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte()
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    const last = this.#byte()
    if (last > lastMask) throw malformed(problem)
    return (value | (last << 28)) >>> 0
  }

  /** Reads a varint into the halves. Returns the bits of its tenth byte that exceed 64 bits. */
  #varint(): number {
    const byte = this.#bytes[this.at] ?? 0
    if (byte > 0x7f || this.at >= this.end) return this.#longVarint()
    this.at++
    this.#low = byte
    this.#high = 0
    return 0
  }

  #longVarint(): number {
    const { end } = this
    const bytes = this.#bytes
    let { at } = this
    let low = 0
    let high = 0
    for (let shift = 0; shift < 70; shift += 7) {
      if (at >= end) throw endedEarly()
      const byte = bytes[at++] ?? 0
      const bits = byte & 0x7f
      if (shift < 28) low |= bits << shift
      else if (shift > 28) high |= bits << (shift - 32)
      else {
        low |= bits << 28
        high = bits >>> 4
      }
      if (byte > 0x7f) continue
      this.#low = low
      this.#high = high
      this.at = at
      return shift === 63 ? bits >>> 1 : 0
    }
    throw malformed('invalid varint encoding')
  }

  #varint64(): void {
    if (this.#varint() !== 0) throw malformed('invalid varint encoding')
  }
}

/**
 * No real count exceeds 2^53 (a million a second for 285 years), so such a value is hostile or
 * corrupt. It saturates, and so stays above every real revision.
 */
function saturate(value: number): number {
  if (value > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER
  return value < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : value
}

/** Up to this many bytes, a loop is faster than a call of the text decoder. */
const shortText = 32

const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

function decodeText(bytes: Uint8Array, start: number, end: number): string {
  let text = ''
  if (end - start > shortText) return decodeUtf8(bytes, start, end)
  for (let at = start; at < end; at++) {
    const byte = bytes[at] ?? 0
    if (byte > 0x7f) return decodeUtf8(bytes, start, end)
    text += String.fromCharCode(byte)
  }
  return text
}

function decodeUtf8(bytes: Uint8Array, start: number, end: number): string {
  try {
    return strictUtf8.decode(bytes.subarray(start, end))
  } catch (cause) {
    throw new DecodeError('utf8', 'string field contains invalid UTF-8', { cause })
  }
}

function malformed(problem: string): DecodeError {
  return new DecodeError('malformed', problem)
}

function endedEarly(): DecodeError {
  return malformed('the data ends inside a field')
}

function tooDeep(): DecodeError {
  return new DecodeError('depth', 'messages are nested too deeply')
}
