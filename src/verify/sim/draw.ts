import type { Random } from '../../base/index.ts'

export { chance, pick } from '../../base/index.ts'

/** A uniform integer in [min, max]. */
export function between(random: Random, min: number, max: number): number {
  return min + random.below(max - min + 1)
}

/** `items` in a random order. */
export function shuffled<Item>(random: Random, items: readonly Item[]): Item[] {
  const rest = [...items]
  for (let at = rest.length - 1; at > 0; at--) {
    const other = random.below(at + 1)
    const kept = rest[at] as Item
    rest[at] = rest[other] as Item
    rest[other] = kept
  }
  return rest
}
