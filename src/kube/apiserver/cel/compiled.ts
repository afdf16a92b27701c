const KNOWN_MAX = 1000
/** Bounds the cache's memory. An entry weighs its text's length, unless told otherwise. */
const WEIGHT_MAX = 500_000

/** Memoizes `compile`. The cache is cleared when full, and what throws is not cached. */
export function compiledOnce<T>(
  compile: (text: string) => T,
  weigh = (text: string): number => text.length,
): (text: string) => T {
  const known = new Map<string, T>()
  let weight = 0
  return (text) => {
    if (known.has(text)) return known.get(text) as T
    const made = compile(text)
    if (known.size >= KNOWN_MAX || weight > WEIGHT_MAX) {
      known.clear()
      weight = 0
    }
    known.set(text, made)
    weight += weigh(text)
    return made
  }
}
