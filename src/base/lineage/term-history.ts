/**
 * The start of a leader's term in the log: the term, the index of its first entry, the leader's
 * time in its first dated entry, which is 0 until there is one, and the revision that the term
 * began at.
 */
export type TermStart = readonly [term: number, index: number, time: number, revision: number]

/** A member remembers this many terms. */
export const TERMS_KEPT = 100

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

/**
 * Whether a saved state may have writes that the store has lost, because its disks were replaced by
 * older copies. A term then began later than that state, but at a lower revision. True also if the
 * state is older than all terms that are remembered.
 */
export function mayBeLost(
  { time, revision }: { readonly time: number; readonly revision: number },
  terms: readonly TermStart[],
): boolean {
  const oldest = terms.find(([, , began]) => began > 0)?.[2] ?? Infinity
  if (terms.length >= TERMS_KEPT && time < oldest) return true
  return terms.some(([, , began, first], at) => {
    const isLater = began === 0 ? at === terms.length - 1 : began > time
    return isLater && first < revision
  })
}
