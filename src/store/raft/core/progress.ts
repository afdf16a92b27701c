import { freeTo } from './byte-batches.ts'
import { createInflights, windowAdd, windowFull, windowReset, type Inflights } from './inflights.ts'
import type { MemberId, RaftConfig } from './types.ts'

/**
 * What a leader knows of one other member. `probe`: where the logs agree is unknown, one append at
 * a time. `replicate`: appends are streamed ahead of their acknowledgement. `snapshot`: the needed
 * entries are truncated, a snapshot is on its way and nothing else is sent.
 */
export interface Progress {
  readonly id: MemberId
  state: 'probe' | 'replicate' | 'snapshot'
  /** The highest index known to be durable there and equal to ours. */
  matched: number
  /** The next index to send; always above `matched`. */
  next: number
  /** Nothing is sent until this member is heard from again. */
  paused: boolean
  /** An append is due even without entries: as a probe, or to recover a lost window. */
  emptyDue: boolean
  /** Limits empty recovery appends to one per heartbeat interval, instead of one per read round. */
  recoveryDue: boolean
  /** The highest commit index sent. If that message is lost, the next heartbeat repeats it. */
  sentCommit: number
  /** The index of the snapshot on its way; meaningful in `snapshot`. */
  snapshotIndex: number
  /** Heard from since the last quorum check. */
  recentActive: boolean
  /** The latest heartbeat round it has answered. */
  ackedRound: number
  readonly inflights: Inflights
}

/** Creates the progress of a member whose log is unknown. */
export function createProgress(id: MemberId, lastIndex: number, config: RaftConfig): Progress {
  return {
    id,
    state: 'probe',
    matched: 0,
    next: lastIndex + 1,
    paused: false,
    emptyDue: true,
    recoveryDue: true,
    sentCommit: 0,
    snapshotIndex: 0,
    recentActive: false,
    ackedRound: 0,
    inflights: createInflights(config.inflightMessagesMax, config.inflightBytesMax),
  }
}

/** Returns to one append at a time, starting after the last known match. */
export function becomeProbe(progress: Progress): void {
  // A delivered snapshot is only a hint; the next append verifies it.
  const base =
    progress.state === 'snapshot'
      ? Math.max(progress.matched, progress.snapshotIndex)
      : progress.matched
  enter(progress, 'probe', base + 1)
}

/** The logs agree up to `matched`: stream from there. */
export function becomeReplicate(progress: Progress): void {
  enter(progress, 'replicate', progress.matched + 1)
}

/** A snapshot of `index` was sent. */
export function becomeSnapshot(progress: Progress, index: number): void {
  enter(progress, 'snapshot', index + 1)
  progress.snapshotIndex = index
  progress.sentCommit = index
}

function enter(progress: Progress, state: Progress['state'], next: number): void {
  progress.state = state
  progress.next = next
  progress.paused = false
  progress.emptyDue = false
  progress.snapshotIndex = 0
  windowReset(progress.inflights)
}

/** Notes an append just sent with `count` entries, the first of them at `next`. */
export function noteAppend(progress: Progress, count: number, bytes: number, commit: number): void {
  progress.emptyDue = false
  progress.sentCommit = Math.max(progress.sentCommit, commit)
  if (progress.state === 'probe') {
    progress.paused = true
    return
  }
  if (count > 0) {
    progress.next += count
    windowAdd(progress.inflights, progress.next - 1, bytes)
  }
  progress.paused = windowFull(progress.inflights)
}

/** Records an acknowledgement. Returns false if it is stale. */
export function noteMatched(progress: Progress, index: number): boolean {
  if (index <= progress.matched) return false
  progress.matched = index
  progress.next = Math.max(progress.next, index + 1)
  progress.paused = false
  return true
}

/** Frees the window up to what is acknowledged. */
export function noteFreed(progress: Progress): void {
  freeTo(progress.inflights, progress.matched)
}

/**
 * Records that the append after `rejected` was refused; the logs may agree at `hint`. Returns false
 * if later messages have made the refusal stale.
 */
export function noteRejected(progress: Progress, rejected: number, hint: number): boolean {
  if (progress.state === 'replicate') {
    if (rejected <= progress.matched) return false
    becomeProbe(progress)
    progress.emptyDue = true
    return true
  }
  if (progress.state === 'snapshot' || progress.next - 1 !== rejected) return false
  progress.next = Math.max(Math.min(rejected, hint + 1), progress.matched + 1)
  progress.paused = false
  progress.emptyDue = true
  return true
}
