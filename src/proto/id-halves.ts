// A 64-bit id and its 32-bit halves, as views of the same eight bytes. This avoids bigint
// arithmetic and is several times faster than a DataView. The buffer is shared, so a caller must
// read its result before any other code writes.
const halves = new Int32Array(2)
const isLittleEndian = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1

/** The id as int64 and as uint64. A larger value is truncated to its low 64 bits. */
export const signedId: BigInt64Array = new BigInt64Array(halves.buffer)
export const unsignedId: BigUint64Array = new BigUint64Array(halves.buffer)

const lowAt = isLittleEndian ? 0 : 1

/** The low 32 bits, signed. */
export function lowHalf(): number {
  return halves[lowAt] ?? 0
}

/** The high 32 bits, signed. */
export function highHalf(): number {
  return halves[1 - lowAt] ?? 0
}

/** Sets both halves. */
export function setHalves(low: number, high: number): void {
  halves[lowAt] = low
  halves[1 - lowAt] = high
}
