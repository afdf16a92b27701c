/** What the keys with a prefix cost now, by the rules of the quota; its owner keeps it so. */
export interface PrefixUsage {
  readonly prefix: string
  readonly bytes: number
}

/** The costs of some prefixes, changed with each write. A key may have several of them. */
export class PrefixUsages {
  readonly all: readonly PrefixUsage[]
  readonly #counts: readonly { readonly prefix: string; bytes: number }[]

  constructor(prefixes: readonly string[]) {
    this.all = this.#counts = prefixes.map((prefix) => ({ prefix, bytes: 0 }))
  }

  /** A key costs so much more than before. */
  add(key: string, bytes: number): void {
    for (const count of this.#counts) if (key.startsWith(count.prefix)) count.bytes += bytes
  }

  /** The same for a key as it lies on a page: a start has too many for a string each. */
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
