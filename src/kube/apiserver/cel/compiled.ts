const KNOWN_MAX = 1000
/** Bounds the cache's memory, which grows with the length of the texts. */
const CHARS_MAX = 1_000_000

/** Memoizes `compile`. The cache is cleared when full, and what throws is not cached. */
export function compiledOnce<T>(compile: (text: string) => T): (text: string) => T {
  const known = new Map<string, T>()
  let chars = 0
  return (text) => {
    if (known.has(text)) return known.get(text) as T
    const made = compile(text)
    if (known.size >= KNOWN_MAX || chars > CHARS_MAX) {
      known.clear()
      chars = 0
    }
    known.set(text, made)
    chars += text.length
    return made
  }
}
