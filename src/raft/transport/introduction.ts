/** What a member tells its peers of itself, whose state may be older than its own, or newer. */
export interface Introduction {
  /** Where it listens for peers. */
  readonly urls: readonly string[]
  /** How far the state has come that says so. */
  readonly applied: number
}

/** Where a peer listens, as one text: the same for the same URLs in any order. */
export function urlsText(urls: readonly string[]): string {
  return urls.toSorted().join('\n')
}

export function encodeIntroduction({ urls, applied }: Introduction): Uint8Array {
  return new TextEncoder().encode(`${applied}\n${urlsText(urls)}`)
}

/** The inverse; of what is none, no URLs. */
export function decodeIntroduction(bytes: Uint8Array): Introduction {
  const [applied, ...urls] = new TextDecoder().decode(bytes).split('\n')
  return { applied: Number(applied), urls: urls.filter((url) => url !== '') }
}
