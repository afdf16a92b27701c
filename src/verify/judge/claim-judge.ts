import type { EventHistory } from './event-history.ts'
import type { KeyState } from './history.ts'
import { showKeys } from './show-record.ts'
import { violation, type Violation } from './violation.ts'

/** A lock or an office that was won, and what its holder did in its name. */
export interface ClaimRecord {
  /** Of the lock; claims are keys under it. */
  readonly name: string
  readonly key: string
  /** That created the key: the fencing token. */
  readonly revision: number
  /** At which the holder was told that it had won. */
  readonly wonAt: number
  /** Revisions of writes that were made on condition that the claim stands. */
  readonly writes: readonly number[]
}

/** Who led, as one observer was told, in its order. */
export interface ObserverRecord {
  readonly name: string
  readonly seen: readonly KeyState[]
}

/**
 * Whether a lock or an office never had two holders: whoever won, or wrote in its name, was the
 * oldest claimant at that very revision. So each write was fenced off from those of later holders.
 */
export function judgeClaims(claims: readonly ClaimRecord[], history: EventHistory): Violation[] {
  return claims.flatMap((claim) => {
    const { key, name, revision, wonAt, writes } = claim
    // A write sees the state before its own revision.
    const moments = [wonAt, ...writes.map((write) => write - 1)]
    const shared = moments.find((at) => holder(name, at, history)?.createRevision !== revision)
    if (shared === undefined) return []
    const other = holder(name, shared, history)
    const sentence = `${key} (revision ${revision}) acted as the holder at revision ${shared}`
    return violation('lockShared', sentence, [
      `the holder was ${showKeys(other === undefined ? [] : [other])}`,
    ])
  })
}

/** Whether an observer saw leaders in the order in which they led, and nobody else. */
export function judgeObserver({ name, seen }: ObserverRecord, history: EventHistory): Violation[] {
  for (const [at, leader] of seen.entries()) {
    // Who has once been the oldest stays so as long as his key does.
    const right = holder(name, lastRevisionOf(leader, history), history)
    const evidence = seen.slice(Math.max(0, at - 1), at + 1).map((state) => showKeys([state]))
    if (right?.createRevision !== leader.createRevision) {
      return [violation('lockShared', `an observer of ${name} was told of no leader`, evidence)]
    }
    if ((seen[at - 1]?.createRevision ?? 0) > leader.createRevision) {
      return [violation('leaderBack', `an observer of ${name} went back in time`, evidence)]
    }
  }
  return []
}

function lastRevisionOf({ createRevision, key }: KeyState, history: EventHistory): number {
  const end = history.events.find(
    (event) => event.type === 'delete' && event.key === key && event.revision > createRevision,
  )
  return end === undefined ? history.lastRevision : end.revision - 1
}

/** The oldest claimant at a revision. */
function holder(name: string, revision: number, history: EventHistory): KeyState | undefined {
  // All that begins with `name/`: `0` is the character behind the slash.
  const claims = history.range({ key: `${name}/`, end: `${name}0` }, revision)
  return claims.toSorted((a, b) => a.createRevision - b.createRevision)[0]
}
