import { pick, type Random } from '../../../../base/index.ts'
import type { SortedMemoryMap } from './memory-map.ts'
import type { MemoryDiskStoreContents } from './memory-store.ts'

/** The kinds of silent data corruption. */
export const DAMAGES = ['flippedBit', 'zeroedBlock', 'misdirectedBlock', 'lostRecord'] as const

/** One of {@link DAMAGES}. */
export type SimulatedDiskDamageKind = (typeof DAMAGES)[number]

const BLOCK_BYTES = 4096

/** Corrupts a random record or append. Returns its key or file; undefined if the store is empty. */
export function damage(
  store: MemoryDiskStoreContents,
  kind: SimulatedDiskDamageKind,
  random: Random,
): string | undefined {
  const files = [...store.folder.files].filter(([, appends]) => appends.length > 0)
  if (files.length === 0 || random.below(2) === 0) return damageRecord(store.map, kind, random)
  const [file, appends] = pick(random, files)
  const at = random.below(appends.length)
  const bytes = appends[at] as Uint8Array
  const changed = damaged(bytes, pick(random, appends), kind, random)
  if (changed === undefined) store.folder.files.delete(file)
  else {
    // A file keeps its length.
    appends[at] = bytes.slice()
    appends[at].set(changed.subarray(0, bytes.length))
    if (kind === 'zeroedBlock') store.folder.zeroed.add(appends[at])
  }
  return `file ${file}`
}

function damageRecord(
  map: SortedMemoryMap,
  kind: SimulatedDiskDamageKind,
  random: Random,
): string | undefined {
  const pinned = map.pin()
  const records = [...pinned.slices({})].flat()
  pinned.release()
  if (records.length === 0) return undefined
  const [key, value] = pick(random, records)
  const [, other] = pick(random, records)
  map.set(key, damaged(value, other, kind, random))
  return `key ${Buffer.from(key).toString('hex')}`
}

function damaged(
  value: Uint8Array,
  other: Uint8Array,
  kind: SimulatedDiskDamageKind,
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
