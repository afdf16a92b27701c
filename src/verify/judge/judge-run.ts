import { judgeAccess } from './access-judge.ts'
import { judgeClaims, judgeObserver } from './claim-judge.ts'
import { judgeCompactions } from './compaction-judge.ts'
import { KeyValueHistoryModel } from './event-history.ts'
import { judgeHashes } from './hash-judge.ts'
import { countJudged, type JudgedEvidenceCounts } from './judged-counts.ts'
import { judgeLeases } from './lease-judge.ts'
import { judgeRegisters } from './linearizability.ts'
import { judgeFinalKeys, judgeMembers } from './members-judge.ts'
import { judgeObjects } from './object-judge.ts'
import { judgeRecovery } from './recovery-judge.ts'
import { judgeByRevision } from './revision-order.ts'
import { judgeRevisions } from './revisions-judge.ts'
import type { RunEvidence } from './run-evidence.ts'
import { judgeWatch } from './watch-judge.ts'

/** The judges' result, with one message per violation. */
export interface RunVerdict {
  readonly violations: readonly string[]
  readonly judged: JudgedEvidenceCounts
  /** Keys for which the search without revisions exceeded its budget. */
  readonly keysUndecided: readonly string[]
}

/** Runs the store's judges. The first member's events are the final history, which all share. */
export function judgeRun(evidence: RunEvidence): RunVerdict {
  const { records, members, watches } = evidence
  const { claims = [], compactions = [], drift = 0, hashes = [], leases = [] } = evidence
  const { access = { records: [], terms: [] }, observers = [] } = evidence
  const { compactedAt = [], objects, recovery, revisions = [] } = evidence
  const { floodWrites = [], start } = evidence
  const events = members[0]?.events ?? []
  const history = new KeyValueHistoryModel(events, start)
  // Object writes are left out: too many of their outcomes are unknown for the search.
  const { violations, keysUndecided } = judgeRegisters(records)
  const requests = [...records, ...(objects?.writes ?? []), ...floodWrites]
  const all = [
    ...judgeMembers(members),
    ...(start === undefined ? [] : judgeFinalKeys(members, history)),
    ...judgeByRevision(requests, events, undefined, start),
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
  const texts = all.map(({ rule, text }) => `${rule}: ${text}`)
  return { violations: texts, judged, keysUndecided }
}
