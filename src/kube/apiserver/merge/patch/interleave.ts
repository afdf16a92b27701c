/**
 * Ordered items and others in one list: the others stay before those that they stood before, where
 * `placeOf` tells the place that an item had, and -1 of a new one.
 */
export function interleave<Item>(
  ordered: readonly Item[],
  others: readonly Item[],
  placeOf: (item: Item) => number,
): readonly Item[] {
  const left = [...others]
  const merged: Item[] = []
  for (const item of ordered) {
    const place = placeOf(item)
    const after = left.findIndex((other) => placeOf(other) >= place)
    merged.push(...left.splice(0, after < 0 && place >= 0 ? left.length : Math.max(after, 0)), item)
  }
  return [...merged, ...left]
}
