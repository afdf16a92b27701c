/** The quota cost of the live keys under a prefix. The store updates it in place. */
export interface PrefixUsage {
  readonly prefix: string
  readonly bytes: number
}

/** Tracks the cost of some prefixes on every write. A key may match several. */
export class PrefixQuotaUsageTracker {
  readonly all: readonly PrefixUsage[]
  readonly #counts: readonly { readonly prefix: string; bytes: number }[]

  constructor(prefixes: readonly string[]) {
    this.all = this.#counts = prefixes.map((prefix) => ({ prefix, bytes: 0 }))
  }

  /** Adds `bytes` to each prefix that the key has. */
  add(key: string, bytes: number): void {
    for (const count of this.#counts) if (key.startsWith(count.prefix)) count.bytes += bytes
  }

  /** Like {@link add} for a key inside a page, so that startup allocates no string per key. */
  addAt(page: Uint8Array, start: number, end: number, bytes: number): void {
    for (const count of this.#counts) {
      if (beginsWith(page, start, end, count.prefix)) count.bytes += bytes
    }
  }
}

function beginsWith(page: Uint8Array, start: number, end: number, prefix: string): boolean {
  if (end - start < prefix.length) return false
  for (let at = 0; at < prefix.length; at++) {
    if (page[start + at] !== prefix.charCodeAt(at)) return false
  }
  return true
}
