/**
 * LevelDB compacts a whole range at once, and blocks reads and writes while it removes the replaced
 * files: a thousand took 1 to 2 s. So ranges are split into parts of about ten files.
 */
const PART_BYTES = 16 * 1024 * 1024
/** Keys that begin with the same bytes stay together. */
const KEY_BYTES = 16

/** LevelDB methods that `level`'s types omit, because its browser store lacks them. */
export interface CompactableLevelDb {
  /** Bytes of tables between two keys; what is not in a table yet is not counted. */
  approximateSize(first: Uint8Array, last: Uint8Array): Promise<number>
  compactRange(first: Uint8Array, last: Uint8Array): Promise<void>
}

/** Compacts the range between two keys part by part, until `isWanted` returns false. */
export async function compactParts(
  db: CompactableLevelDb,
  first: Uint8Array,
  last: Uint8Array,
  isWanted: () => boolean,
): Promise<void> {
  if (!isWanted()) return
  const middle = keyBetween(first, last)
  const isSmall = (await db.approximateSize(first, last)) <= PART_BYTES
  if (isSmall || middle === undefined) return db.compactRange(first, last)
  for (const [from, to] of [[first, middle] as const, [middle, last] as const]) {
    // Most of the key space is empty.
    if ((await db.approximateSize(from, to)) > 0) await compactParts(db, from, to, isWanted)
  }
}

/** The key halfway between two keys; undefined when they are neighbours. */
function keyBetween(first: Uint8Array, last: Uint8Array): Uint8Array | undefined {
  const low = numberOf(first)
  const high = numberOf(last)
  const middle = (low + high) / 2n
  if (middle <= low) return undefined
  return new Uint8Array(Buffer.from(middle.toString(16).padStart(2 * KEY_BYTES, '0'), 'hex'))
}

function numberOf(key: Uint8Array): bigint {
  const hex = Buffer.from(key.subarray(0, KEY_BYTES)).toString('hex')
  return BigInt(`0x${hex.padEnd(2 * KEY_BYTES, '0')}`)
}
