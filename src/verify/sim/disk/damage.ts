import type { Random } from '../../../base/index.ts'
import { pick } from '../draw.ts'
import type { MemoryMap } from './memory-map.ts'

/** The kinds of silent data corruption. */
export const DAMAGES = ['flippedBit', 'zeroedBlock', 'misdirectedBlock', 'lostRecord'] as const

/** One of {@link DAMAGES}. */
export type Damage = (typeof DAMAGES)[number]

const BLOCK_BYTES = 4096

/** Corrupts a random record. Returns its key, or undefined if the store is empty. */
export function damage(map: MemoryMap, kind: Damage, random: Random): Uint8Array | undefined {
  const pinned = map.pin()
  const records = [...pinned.slices({})].flat()
  pinned.release()
  if (records.length === 0) return undefined
  const [key, value] = pick(random, records)
  const [, other] = pick(random, records)
  map.set(key, damaged(value, other, kind, random))
  return key
}

function damaged(
  value: Uint8Array,
  other: Uint8Array,
  kind: Damage,
  random: Random,
): Uint8Array | undefined {
  if (kind === 'lostRecord') return undefined
  if (kind === 'misdirectedBlock') return other.slice()
  const copy = value.slice()
  const at = random.below(copy.length)
  if (kind === 'zeroedBlock') return copy.fill(0, at - (at % BLOCK_BYTES), at + BLOCK_BYTES)
  copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8))
  return copy
}
