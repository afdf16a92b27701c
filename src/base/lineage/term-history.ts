/** The start of a leader's term in the log. */
export type TermStart = readonly [
  term: number,
  /** Of its first entry. */
  index: number,
  /** The leader's time in its first dated entry; 0 until there is one. */
  time: number,
  /** The store's revision when the term began. */
  revision: number,
  /** When that revision was written; 0 if that is not known. */
  revisionTime: number,
]

/** The revision of an empty store. */
const FIRST_REVISION = 1

/** Which leaders wrote the entries that a member has applied. It is plain JSON. */
export interface TermHistory {
  /** The index and the term of the last one. */
  readonly applied: number
  readonly term: number
  /** The latest terms, the oldest first. */
  readonly terms: readonly TermStart[]
}

/**
 * Whether two members have applied different entries at the same index. Raft rules that out, unless
 * disks were replaced by older copies: then a majority forgets entries, and may even reuse their
 * term, which only the time tells apart. False if the lists do not reach back far enough.
 */
export function haveParted(one: TermHistory, other: TermHistory): boolean {
  const [behind, ahead] = one.applied <= other.applied ? [one, other] : [other, one]
  if (behind.term > ahead.term) return true
  const ours = behind.terms.at(-1)
  const theirs = ahead.terms.findLast(([, index]) => index <= behind.applied)
  if (theirs !== undefined && theirs[0] !== behind.term) return true
  if (ours === undefined || theirs === undefined) return false
  const [, index, time] = ours
  const [, otherIndex, otherTime] = theirs
  const isOtherTime = time !== 0 && otherTime !== 0 && time !== otherTime
  return index !== otherIndex || isOtherTime
}

/**
 * The revision after which a saved state has writes that the store has lost; undefined if it has
 * none. After a store's disks were replaced by older copies, a term begins later than that state,
 * but at a lower revision.
 */
export function lostAfter(
  { time, revision }: { readonly time: number; readonly revision: number },
  terms: readonly TermStart[],
): number | undefined {
  for (const [at, [, , began, first, firstTime]] of terms.entries()) {
    const isLater = began === 0 ? at === terms.length - 1 : began > time
    if (!isLater) continue
    if (first < revision) return first
    // The store had already passed that revision, so an even older copy has run in between.
    if (first > revision && firstTime > 0 && firstTime < time) return FIRST_REVISION
  }
  return undefined
}
