import { unzeroedBytes } from '../base/index.ts'

// An array over 64 bytes is allocated outside the JavaScript heap, which takes a microsecond or
// more, often longer than the rest of decoding. Medium arrays are therefore cut from shared slabs,
// like Node's Buffers. One retained array retains its whole slab, so code that stores values
// long-term must copy them.
const onHeapMax = 64
const sharedMax = 2048
const slabBytes = 8192

let slab = new Uint8Array(0)
let used = 0

/** Allocates an array whose contents are unspecified. The caller must overwrite all of it. */
export function allocate(length: number): Uint8Array {
  if (length <= onHeapMax) return new Uint8Array(length)
  if (length > sharedMax) return unzeroedBytes(length)
  if (used + length > slab.length) {
    slab = new Uint8Array(slabBytes)
    used = 0
  }
  // Cheaper than `subarray`, which looks up Symbol.species.
  const piece = new Uint8Array(slab.buffer, used, length)
  used += length
  return piece
}

/** A copy of `[start, end)`; `source` must be a plain Uint8Array, whose `slice` copies. */
export function copyOf(source: Uint8Array, start: number, end: number): Uint8Array {
  const length = end - start
  if (length <= onHeapMax) return source.slice(start, end)
  const copy = allocate(length)
  copy.set(source.subarray(start, end))
  return copy
}
