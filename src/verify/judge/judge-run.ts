import {
  EventHistory,
  judgeAccess,
  judgeByRevision,
  judgeClaims,
  judgeCompactions,
  judgeHashes,
  judgeLeases,
  judgeMembers,
  judgeObjects,
  judgeObserver,
  judgeRecovery,
  judgeRegisters,
  judgeRevisions,
  judgeWatch,
  type AccessRecord,
  type AccessTerm,
  type ClaimRecord,
  type CompactionRecord,
  type HashRecord,
  type LeaseRecord,
  type MemberState,
  type ObjectEvidence,
  type ObserverRecord,
  type OperationRecord,
  type RecoveryRecord,
  type RevisionSeen,
  type WatchRecord,
} from './index.ts'
import { countJudged, type Judged } from './judged-counts.ts'

/** What users asked for, and who might do what. */
export interface AccessEvidence {
  readonly records: readonly AccessRecord[]
  readonly terms: readonly AccessTerm[]
}

/** All that a run left to judge. */
export interface RunEvidence {
  readonly records: readonly OperationRecord[]
  readonly members: readonly MemberState[]
  readonly watches: readonly WatchRecord[]
  readonly leases?: readonly LeaseRecord[]
  /** How much faster than the clients' a member's clock may have run. */
  readonly drift?: number
  readonly claims?: readonly ClaimRecord[]
  readonly observers?: readonly ObserverRecord[]
  readonly hashes?: readonly HashRecord[]
  readonly compactions?: readonly CompactionRecord[]
  /** Of all compactions, also of those that may have been done. */
  readonly compactedAt?: readonly number[]
  readonly access?: AccessEvidence
  readonly objects?: ObjectEvidence | undefined
  readonly revisions?: readonly RevisionSeen[]
  /** With the time that the cluster was given. */
  readonly recovery?: RecoveryRecord & { readonly boundMs: number }
}

/** What the judges say, a text for each violation. */
export interface RunVerdict {
  readonly violations: readonly string[]
  readonly judged: Judged
  /** Keys whose search without revisions was given up. */
  readonly keysUndecided: readonly string[]
}

/** Asks every judge. The first member's events are the final history: all must have the same. */
export function judgeRun(evidence: RunEvidence): RunVerdict {
  const { records, members, watches } = evidence
  const { claims = [], compactions = [], drift = 0, hashes = [], leases = [] } = evidence
  const { access = { records: [], terms: [] }, observers = [] } = evidence
  const { compactedAt = [], objects, recovery, revisions = [] } = evidence
  const events = members[0]?.events ?? []
  const history = new EventHistory(events)
  // Without the writes of objects: too many of their outcomes are unknown for a search.
  const { violations, keysUndecided } = judgeRegisters(records)
  const all = [
    ...judgeMembers(members),
    ...judgeByRevision([...records, ...(objects?.writes ?? [])], events),
    ...violations,
    ...watches.flatMap((watch) => judgeWatch(watch, history, compactedAt)),
    ...judgeLeases(leases, records, history, drift),
    ...judgeClaims(claims, history),
    ...observers.flatMap((observer) => judgeObserver(observer, history)),
    ...judgeHashes(hashes),
    ...judgeCompactions(compactions, records),
    ...judgeAccess(access.records, access.terms),
    ...(objects === undefined ? [] : judgeObjects(objects, history)),
    ...judgeRevisions(revisions),
    ...(recovery === undefined ? [] : judgeRecovery(recovery, recovery.boundMs)),
  ]
  const judged = countJudged(evidence)
  return { violations: all.map(({ rule, text }) => `${rule}: ${text}`), judged, keysUndecided }
}
