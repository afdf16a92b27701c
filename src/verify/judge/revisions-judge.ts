import { violation, type Violation } from './violation.ts'

/** A revision as somebody saw it, in the order in which he did. */
export interface RevisionSeen {
  /** Who looked, and at what: one life of a member's store, or of its users and roles. */
  readonly observer: string
  readonly revision: number
  readonly atMs: number
}

/**
 * Whether no revision ever fell under who read it: not by an entry, a compaction, a snapshot from
 * the leader, or a restored backup.
 */
export function judgeRevisions(sightings: readonly RevisionSeen[]): Violation[] {
  const newest = new Map<string, RevisionSeen>()
  return sightings.flatMap((seen) => {
    const before = newest.get(seen.observer)
    newest.set(seen.observer, seen)
    if (before === undefined || before.revision <= seen.revision) return []
    const sentence = `${seen.observer} went from revision ${before.revision} to ${seen.revision}`
    return violation('revisionFell', sentence, [
      `between ${before.atMs.toFixed(0)} and ${seen.atMs.toFixed(0)} ms`,
    ])
  })
}
