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

/** Users' requests, and the permissions that they held. */
export interface AccessEvidence {
  readonly records: readonly AccessRecord[]
  readonly terms: readonly AccessTerm[]
}

/** Everything that a run recorded for the judges. */
export interface RunEvidence {
  readonly records: readonly OperationRecord[]
  readonly members: readonly MemberState[]
  readonly watches: readonly WatchRecord[]
  readonly leases?: readonly LeaseRecord[]
  /** How much faster a member's clock may have run than the clients': 0.1 is 10 %. */
  readonly drift?: number
  readonly claims?: readonly ClaimRecord[]
  readonly observers?: readonly ObserverRecord[]
  readonly hashes?: readonly HashRecord[]
  readonly compactions?: readonly CompactionRecord[]
  /** The revisions of all compactions, including those with an unknown outcome. */
  readonly compactedAt?: readonly number[]
  readonly access?: AccessEvidence
  readonly objects?: ObjectEvidence | undefined
  readonly revisions?: readonly RevisionSeen[]
  /** The recovery times and their limit. */
  readonly recovery?: RecoveryRecord & { readonly boundMs: number }
}

/** The judges' result, with one message per violation. */
export interface RunVerdict {
  readonly violations: readonly string[]
  readonly judged: Judged
  /** Keys for which the search without revisions exceeded its budget. */
  readonly keysUndecided: readonly string[]
}

/** Runs every judge. The first member's events are the final history, which all must share. */
export function judgeRun(evidence: RunEvidence): RunVerdict {
  const { records, members, watches } = evidence
  const { claims = [], compactions = [], drift = 0, hashes = [], leases = [] } = evidence
  const { access = { records: [], terms: [] }, observers = [] } = evidence
  const { compactedAt = [], objects, recovery, revisions = [] } = evidence
  const events = members[0]?.events ?? []
  const history = new EventHistory(events)
  // Object writes are left out: too many of their outcomes are unknown for the search.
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
