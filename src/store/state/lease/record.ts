import { crc32c } from '../../../base/index.ts'
import { LeaseError } from './errors.ts'

/** The first byte of a lease's backend key: `l`, then the id in 8 bytes, big endian. */
export const LEASE_PREFIX = 0x6c

const KEY_BYTES = 9
const VALUE_BYTES = 16
/** A shared buffer, because allocating one costs more than the checksum. */
const SUMMED = new Uint8Array(24)
const SUMMED_VIEW = new DataView(SUMMED.buffer)

/** What is stored of a lease; both in seconds, `remaining` 0 without a checkpoint. */
export interface StoredLeaseRecord {
  readonly id: bigint
  readonly ttl: number
  readonly remaining: number
}

/** The backend key of a lease. */
export function leaseKey(id: bigint): Uint8Array {
  const key = new Uint8Array(KEY_BYTES)
  key[0] = LEASE_PREFIX
  new DataView(key.buffer).setBigInt64(1, id)
  return key
}

/** The backend value of a lease: ttl and remaining, 8 bytes each, big endian. */
export function encodeLease(ttl: number, remaining: number): Uint8Array {
  const value = new Uint8Array(VALUE_BYTES)
  const view = new DataView(value.buffer)
  view.setBigInt64(0, BigInt(ttl))
  view.setBigInt64(8, BigInt(remaining))
  return value
}

/** The inverse of {@link leaseKey} and {@link encodeLease}. Throws `damaged`. */
export function decodeLease(key: Uint8Array, value: Uint8Array): StoredLeaseRecord {
  if (key.length !== KEY_BYTES || key[0] !== LEASE_PREFIX) throw damaged('key')
  if (value.length !== VALUE_BYTES) throw damaged('value')
  const id = new DataView(key.buffer, key.byteOffset).getBigInt64(1)
  const view = new DataView(value.buffer, value.byteOffset)
  const ttl = Number(view.getBigInt64(0))
  const remaining = Number(view.getBigInt64(8))
  if (id === 0n || !Number.isSafeInteger(ttl) || ttl < 1) throw damaged('time to live')
  if (!Number.isSafeInteger(remaining) || remaining < 0) throw damaged('remaining time')
  return { id, ttl, remaining }
}

/** The checksum of a lease's stored fields, for comparison between members. */
export function sumOfLease({ id, remaining, ttl }: StoredLeaseRecord): number {
  SUMMED_VIEW.setBigInt64(0, id)
  SUMMED_VIEW.setFloat64(8, ttl)
  SUMMED_VIEW.setFloat64(16, remaining)
  return crc32c(SUMMED)
}

function damaged(part: string): LeaseError {
  return new LeaseError('damaged', `the ${part} of a stored lease is damaged`)
}
