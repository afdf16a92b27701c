import type { Random } from '../../../base/index.ts'

/** Numbers that are given out, of which the lowest are kept for who asks for a certain one. */
export interface Pool {
  readonly first: bigint
  readonly last: bigint
  readonly kept: bigint
}

/** How many are kept: a share of them, within limits, and none where there are few. */
export function keptOf(size: bigint, share: bigint, most: bigint): bigint {
  const LEAST = 16n
  if (size <= LEAST) return 0n
  const kept = size / share
  return kept < LEAST ? LEAST : kept > most ? most : kept
}

/** All numbers of a pool in the order in which they are tried, from a random one on. */
export function* numbersOf({ first, last, kept }: Pool, random: Random): Generator<bigint> {
  yield* around(first + kept, last, random)
  yield* around(first, first + kept - 1n, random)
}

function* around(first: bigint, last: bigint, random: Random): Generator<bigint> {
  if (last < first) return
  const start = first + (random.next64() % (last - first + 1n))
  for (let number = start; number <= last; number++) yield number
  for (let number = first; number < start; number++) yield number
}
