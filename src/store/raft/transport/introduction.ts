import { parseRecord, type TermHistory, type TermStart } from '../../../base/index.ts'

/** What a member tells its peers about itself. Their state may be older or newer than its own. */
export interface PeerIntroduction {
  /** Its peer URLs. */
  readonly urls: readonly string[]
  /** The applied index of the state that these URLs come from. */
  readonly applied: number
  /** Only an envelope with a store's tag carries this. */
  readonly history?: TermHistory | undefined
}

/** Joins URLs into one string that does not depend on their order. */
export function urlsText(urls: readonly string[]): string {
  return urls.toSorted().join('\n')
}

/** Lines of text: the applied index, each URL, and the history as JSON. */
export function encodeIntroduction({ urls, applied, history }: PeerIntroduction): Uint8Array {
  const end = history === undefined ? '' : `\n${JSON.stringify(history)}`
  return new TextEncoder().encode(`${applied}\n${urlsText(urls)}${end}`)
}

/** The inverse of {@link encodeIntroduction}. An empty body has no URLs. */
export function decodeIntroduction(bytes: Uint8Array): PeerIntroduction {
  const [applied, ...lines] = new TextDecoder().decode(bytes).split('\n')
  const history = lines.at(-1)?.startsWith('{') === true ? parseHistory(lines.pop()) : undefined
  return { applied: Number(applied), urls: lines.filter((url) => url !== ''), history }
}

function parseHistory(line = ''): TermHistory | undefined {
  const { applied, term, terms } = parseRecord(line) ?? {}
  if (typeof applied !== 'number' || typeof term !== 'number') return undefined
  return Array.isArray(terms) && terms.every(isTermStart) ? { applied, term, terms } : undefined
}

function isTermStart(value: unknown): value is TermStart {
  return Array.isArray(value) && value.length === 5 && value.every(Number.isFinite)
}
