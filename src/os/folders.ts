import { runProgram } from './programs.ts'
/** By `rm`, because a container can nest folders deeper than a path may be long. */
export async function removeFolders(dirs: readonly string[]): Promise<void> {
  if (dirs.length > 0) await runProgram(['rm', '-rf', '--', ...dirs])
}

/** The highest default eviction threshold of a disk, that of `imagefs.available`. */
const RESERVED_SHARE = 0.15

const SMALL_SHARE = 0.05

/**
 * The bytes that a copy may take: what is above the eviction threshold. A small share of the rest
 * is always allowed, because a node on a fuller disk may have a lower threshold.
 */
export function roomForCopy(
  available: number,
  capacity: number,
  reservedShare: number = RESERVED_SHARE,
): number {
  return Math.floor(Math.max(available - reservedShare * capacity, SMALL_SHARE * available))
}
