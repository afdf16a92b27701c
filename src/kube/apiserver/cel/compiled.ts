const KNOWN_MAX = 1000

/** Memoizes `compile`. The cache is cleared when full, and failures are not cached. */
export function compiledOnce<T>(compile: (text: string) => T): (text: string) => T {
  const known = new Map<string, T>()
  return (text) => {
    const found = known.get(text)
    if (found !== undefined) return found
    const made = compile(text)
    if (known.size >= KNOWN_MAX) known.clear()
    known.set(text, made)
    return made
  }
}
