import { assert } from '../base/index.ts'
import { EncodeError } from './errors.ts'
import { highHalf, lowHalf, signedId } from './id-halves.ts'
import { nestingMax } from './limits.ts'
import { noBytes, type EncodedMessage } from './generated/messages.ts'
import { textSize, varintSize } from './wire-sizes.ts'

/**
 * The output of generated encoders. They pass over a message twice: the first pass measures every
 * nested length, so that the second writes each byte once, in place, without allocating. One writer
 * is reused for all messages.
 */
export class WireWriter {
  #bytes = noBytes
  #at = 0
  #depth = 0
  // The sizes of nested values, in the order in which both passes visit them.
  #sizes = new Int32Array(256)
  #count = 0
  #next = 0

  /** Starts measuring a message. */
  begin(): void {
    this.#depth = 0
    this.#count = 0
  }

  /** Starts measuring a nested value. Pass the result to `leave`. */
  enter(): number {
    if (++this.#depth > nestingMax) {
      throw new EncodeError('depth', 'messages are nested too deeply')
    }
    if (this.#count === this.#sizes.length) this.#grow()
    return this.#count++
  }

  #grow(): void {
    const longer = new Int32Array(this.#sizes.length * 2)
    longer.set(this.#sizes)
    this.#sizes = longer
  }

  /** Records the nested value's size, and returns it including its length prefix. */
  leave(slot: number, size: number): number {
    this.#depth--
    this.#sizes[slot] = size
    return size + varintSize(size)
  }

  /** Starts writing the message that was just measured. */
  open(bytes: Uint8Array, at: number): void {
    this.#bytes = bytes
    this.#at = at
    this.#next = 0
  }

  /** Finishes writing, and asserts that the output ends at `end`. */
  close(end: number): void {
    this.#bytes = noBytes
    assert(this.#at === end, 'a message is written in as many bytes as were counted')
  }

  /** A field's number and wire type, `number << 3 | type`. */
  tag(tag: number): this {
    this.#varint(tag)
    return this
  }

  /** Writes the length prefix of the next nested value. */
  length(): void {
    this.#varint(this.#sizes[this.#next++] ?? 0)
  }

  /** Copies a message that is already encoded. */
  encoded({ bytes, start, end }: EncodedMessage<unknown>): void {
    if (end - start <= shortCopy) {
      const to = this.#bytes
      let at = this.#at
      for (let from = start; from < end; from++) to[at++] = bytes[from] as number
      this.#at = at
    } else {
      const whole = start === 0 && end === bytes.length
      this.#copy(whole ? bytes : bytes.subarray(start, end))
    }
  }

  bytes(value: Uint8Array): void {
    this.#varint(value.length)
    this.#copy(value)
  }

  text(value: string): void {
    const size = textSize(value)
    this.#varint(size)
    // In ASCII text, each code unit is one byte.
    if (size === value.length && size <= shortText) this.#ascii(value)
    else utf8.encodeInto(value, this.#bytes.subarray(this.#at, this.#at + size))
    this.#at += size
  }

  bool(value: boolean): void {
    this.#bytes[this.#at++] = value ? 1 : 0
  }

  int32(value: number): void {
    if (value >= 0) this.#varint(value)
    else this.#varint64(value, -1)
  }

  uint32(value: number): void {
    this.#varint(value)
  }

  /** A 64-bit number. Almost all are small. */
  count(value: number): void {
    if (value >>> 0 === value) this.#varint(value)
    else this.#varint64(value | 0, Math.floor(value / 0x1_0000_0000))
  }

  /** A 64-bit id; of a larger one the low 64 bits are taken, as `BigInt.asUintN` does. */
  id(value: bigint): void {
    signedId[0] = value
    this.#varint64(lowHalf(), highHalf())
  }

  #ascii(value: string): void {
    const bytes = this.#bytes
    const at = this.#at
    for (let unit = 0; unit < value.length; unit++) bytes[at + unit] = value.charCodeAt(unit)
  }

  #copy(value: Uint8Array): void {
    this.#bytes.set(value, this.#at)
    this.#at += value.length
  }

  #varint(value: number): void {
    const bytes = this.#bytes
    let at = this.#at
    let rest = value
    while (rest > 0x7f) {
      bytes[at++] = (rest & 0x7f) | 0x80
      rest >>>= 7
    }
    bytes[at++] = rest
    this.#at = at
  }

  #varint64(lowBits: number, highBits: number): void {
    const bytes = this.#bytes
    let at = this.#at
    let low = lowBits >>> 0
    let high = highBits >>> 0
    while (high !== 0) {
      bytes[at++] = (low & 0x7f) | 0x80
      low = ((low >>> 7) | (high << 25)) >>> 0
      high >>>= 7
    }
    this.#at = at
    this.#varint(low)
  }
}

/** Up to this many units, a loop is faster than a call of the text encoder. */
const shortText = 32

/** Up to this many bytes, a loop is faster than copying a subarray. */
const shortCopy = 64

const utf8 = new TextEncoder()
