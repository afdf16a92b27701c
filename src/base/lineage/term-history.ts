/**
 * The start of a leader's term in the log: the term, the index of its first entry, and the leader's
 * time in its first dated entry, which is 0 until there is one.
 */
export type TermStart = readonly [term: number, index: number, time: number]

/** Which leaders wrote the entries that a member has applied. It is plain JSON. */
export interface TermHistory {
  readonly applied: number
  /** The latest terms, the oldest first. */
  readonly terms: readonly TermStart[]
}

/**
 * Whether two members have applied different entries at the same index. Raft rules that out, unless
 * disks were replaced by older copies: then a majority forgets entries, and may even reuse their
 * term, which only the time tells apart. False if the lists do not reach back far enough.
 */
export function haveParted(one: TermHistory, other: TermHistory): boolean {
  const common = Math.min(one.applied, other.applied)
  const ours = one.terms.findLast(([, index]) => index <= common)
  const theirs = other.terms.findLast(([, index]) => index <= common)
  if (ours === undefined || theirs === undefined) return false
  const [term, index, time] = ours
  const [otherTerm, otherIndex, otherTime] = theirs
  const isOtherTime = time !== 0 && otherTime !== 0 && time !== otherTime
  return term !== otherTerm || index !== otherIndex || isOtherTime
}
