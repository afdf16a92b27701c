/**
 * judge: what histories must be, as code over plain data.
 *
 * Records of client operations and watch streams come in, violations with their evidence go out:
 * linearizability by revisions and, apart from them, by values and times; watch streams, members,
 * locks, leases and objects against the final history; and the contract that every disk must keep.
 * Invariants owned: a history that an atomic store can have made is never blamed, whatever the
 * outcomes that clients do not know; an undecided search is told as such, never as a pass. It must
 * never talk to a cluster, read a clock, or know how a history came about.
 */
export {
  judgeAccess,
  needsOf,
  type AccessChange,
  type AccessKind,
  type AccessNeed,
  type AccessRecord,
  type AccessTerm,
} from './access-judge.ts'
export { judgeClaims, judgeObserver, type ClaimRecord, type ObserverRecord } from './claim-judge.ts'
export { judgeCompactions, type CompactionRecord } from './compaction-judge.ts'
export * from './disk-contract.ts'
export { EventHistory, FIRST_REVISION, showEvent, type HistoryEvent } from './event-history.ts'
export { judgeHashes, type HashRecord } from './hash-judge.ts'
export {
  decodeRecords,
  encodeRecord,
  hasEffect,
  inSpan,
  isOk,
  spansSeen,
  writesOf,
  type Condition,
  type KeySpan,
  type KeyState,
  type OkOutcome,
  type OkRecord,
  type Operation,
  type OperationRecord,
  type Outcome,
  type RangeOperation,
  type TxnOperation,
  type Write,
} from './history.ts'
export { judgeLeases, type LeaseRecord, type LeaseRenewal } from './lease-judge.ts'
export {
  judgeLinearizability,
  judgeRegisters,
  type LinearizabilityVerdict,
} from './linearizability.ts'
export { judgeMembers, type MemberState } from './members-judge.ts'
export * from './object-judge.ts'
export { judgeRecovery, type RecoveryRecord } from './recovery-judge.ts'
export { judgeByRevision } from './revision-order.ts'
export { judgeRevisions, type RevisionSeen } from './revisions-judge.ts'
export { showKeys, showRecord } from './show-record.ts'
export { violation, type Rule, type Violation } from './violation.ts'
export { judgeWatch } from './watch-judge.ts'
export type { WatchDelivery, WatchedEvent, WatchRecord } from './watch-record.ts'
