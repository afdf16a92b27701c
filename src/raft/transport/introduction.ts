import { parseRecord, type TermHistory, type TermStart } from '../../base/index.ts'

/** What a member tells its peers about itself. Their state may be older or newer than its own. */
export interface PeerIntroduction {
  /** Its peer URLs. */
  readonly urls: readonly string[]
  /** The applied index of the state that these URLs come from. */
  readonly applied: number
  /** Only an envelope with a store's tag carries this. */
  readonly standing?: PeerStanding | undefined
}

/** What a peer needs to judge whether the sender has the same data. */
export interface PeerStanding extends TermHistory {
  /** The sender's store has a leader, and a record that the recipient has run in it. */
  readonly missesPeer: boolean
}

/** Joins URLs into one string that does not depend on their order. */
export function urlsText(urls: readonly string[]): string {
  return urls.toSorted().join('\n')
}

/** Lines of text: the applied index, each URL, and the standing as JSON. */
export function encodeIntroduction({ urls, applied, standing }: PeerIntroduction): Uint8Array {
  const end = standing === undefined ? '' : `\n${JSON.stringify(standing)}`
  return new TextEncoder().encode(`${applied}\n${urlsText(urls)}${end}`)
}

/** The inverse of {@link encodeIntroduction}. An empty body has no URLs. */
export function decodeIntroduction(bytes: Uint8Array): PeerIntroduction {
  const [applied, ...lines] = new TextDecoder().decode(bytes).split('\n')
  const standing = lines.at(-1)?.startsWith('{') === true ? parseStanding(lines.pop()) : undefined
  return { applied: Number(applied), urls: lines.filter((url) => url !== ''), standing }
}

function parseStanding(line = ''): PeerStanding | undefined {
  const { applied, terms, missesPeer } = parseRecord(line) ?? {}
  if (typeof applied !== 'number' || !Array.isArray(terms)) return undefined
  if (!terms.every(isTermStart)) return undefined
  return { applied, terms, missesPeer: missesPeer === true }
}

function isTermStart(value: unknown): value is TermStart {
  return Array.isArray(value) && value.length === 4 && value.every(Number.isFinite)
}
