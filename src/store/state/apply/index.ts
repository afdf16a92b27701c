/**
 * apply: applies committed entries to the state. It is the only writer of mvcc, lease, membership
 * and auth, and it holds the alarms and the record of a move from another etcd.
 *
 * Invariants: the same entries give the same bytes, replies and errors on every member and every
 * run; an entry's writes and its applied index reach the backend in one synchronous step, so a
 * batch holds both or neither; entries are applied once each and in order; a rejected request has
 * written nothing. This module never reads a clock or randomness, never waits, and does not know
 * which member it runs on. The leader proposes whatever depends on time, and puts its time into
 * the log.
 */
export { CORRUPT_ASIDE } from './alarm-store.ts'
export { APPLY_PREFIX, type AppliedPosition } from './position.ts'
export { ApplyError } from './errors.ts'
export { growthOf } from './growth.ts'
export { isEmpty, UNKNOWN_TTL, type MoveApplier } from './move-applier.ts'
export { maySucceed } from './move-record.ts'
export type {
  EtcdMovePhase,
  EtcdMoveEqualityProof,
  EtcdMoveRecord,
  MoveSourceMember,
} from './move-record.ts'
export type { ApplyOutcome, ApplyReply } from './reply.ts'
export { contentOf } from './run-request.ts'
export type { RecordChange, RecordJournal } from './record-journal.ts'
export { readStateMeta, readStateMoment, STATE_META_KEYS } from './state-meta.ts'
export { createStateMachine, type RecordChecksumMark, type StateMachine } from './state-machine.ts'
