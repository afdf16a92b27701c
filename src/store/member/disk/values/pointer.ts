import {
  crc32c,
  readUint32,
  storedValue,
  writeUint32,
  type DiskPut,
  type DiskWrite,
} from '../../../../base/index.ts'
import type { ValueExtent } from './value-folder.ts'

/**
 * Magic (4), file (4), offset (4), length (4), CRC-32C (4). No value of an older format looks so: a
 * page of history is longer, and other records do not begin with 0xff.
 */
export const POINTER_BYTES = 20
const MAGIC = 0xff56414c
const SUM_AT = 16

/** What the key-value store holds in place of a value that lies in a file. */
export function encodePointer({ file, offset, length }: ValueExtent): Uint8Array {
  const pointer = new Uint8Array(POINTER_BYTES)
  writeUint32(pointer, 0, MAGIC)
  writeUint32(pointer, 4, file)
  writeUint32(pointer, 8, offset)
  writeUint32(pointer, 12, length)
  writeUint32(pointer, SUM_AT, sumOf(pointer))
  return pointer
}

/** Undefined for a plain value, and for a damaged pointer, which fails its owner's checksum. */
export function decodePointer(stored: Uint8Array): ValueExtent | undefined {
  if (stored.length !== POINTER_BYTES || readUint32(stored, 0) !== MAGIC) return undefined
  if (readUint32(stored, SUM_AT) !== sumOf(stored)) return undefined
  const file = readUint32(stored, 4)
  return { file, offset: readUint32(stored, 8), length: readUint32(stored, 12) }
}

/** Whether a value must go into a file whatever its size, because it would be read as a pointer. */
export function isAmbiguous(write: DiskWrite): boolean {
  if (write.type === 'del' || lengthOf(write) !== POINTER_BYTES) return false
  return decodePointer(storedValue(write)) !== undefined
}

/**
 * `writes` with pointers for the `chosen` values, which lie back to back from `offset` on. The
 * other values are copied, so that the result may be kept.
 */
export function withPointers(
  writes: readonly DiskWrite[],
  chosen: (write: DiskWrite) => boolean,
  { file, offset }: Omit<ValueExtent, 'length'>,
): readonly DiskWrite[] {
  let next = offset
  return writes.map((write) => {
    if (write.type === 'del' || !chosen(write)) return detached(write)
    const length = lengthOf(write)
    const value = encodePointer({ file, offset: next, length })
    next += length
    return { type: 'put', key: write.key, value }
  })
}

/** A write that stays valid when the caller reuses the value's memory. */
export function detached(write: DiskWrite): DiskWrite {
  if (write.type === 'del') return write
  return { type: 'put', key: write.key, value: new Uint8Array(storedValue(write)) }
}

/** The length of the value that a put stores. */
export function lengthOf({ trailer, value }: DiskPut): number {
  return value.length + (trailer?.length ?? 0)
}

/** `slice`, because a view would move so small an array off the heap, which costs more. */
function sumOf(pointer: Uint8Array): number {
  return crc32c(pointer.slice(0, SUM_AT))
}
