/**
 * Merges `others` into `ordered`, keeping each before the items that it originally preceded.
 * `placeOf` returns an item's original position, or -1 for a new item.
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
