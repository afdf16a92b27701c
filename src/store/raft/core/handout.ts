import { assert } from '../../../base/index.ts'
import { freeTo, type LogByteBatches } from './byte-batches.ts'
import { bytesOf, entriesBetween, type RaftLog } from './log.ts'
import type { Entry } from './types.ts'

/**
 * Tracks the committed entries handed to the host. `applied <= handed <= committed`. The batches
 * are those handed out and not yet applied.
 */
export interface CommittedEntryTracker extends LogByteBatches {
  readonly bytesMax: number
  handed: number
  applied: number
  /** Indexes of `conf` entries that were handed out and still need `applyConf`. */
  readonly confs: number[]
}

/** Creates the state of a member that has handed out nothing above `applied`. */
export function createHandout(applied: number, bytesMax: number): CommittedEntryTracker {
  return { bytesMax, handed: applied, applied, batches: [], bytes: 0, confs: [] }
}

/** The end of what may be handed out: committed, and durable here so that a restart finds it. */
function available(log: RaftLog): number {
  return Math.min(log.committed, log.durable)
}

/** Whether the host's apply backlog is at its limit, so that it gets no more entries for now. */
export function hostLags({ bytes, bytesMax }: CommittedEntryTracker): boolean {
  return bytes > 0 && bytes >= bytesMax
}

/** Whether {@link handOut} would return entries. */
export function handoutDue(handout: CommittedEntryTracker, log: RaftLog): boolean {
  return available(log) > handout.handed && !hostLags(handout)
}

/** The next committed entries to apply. */
export function handOut(handout: CommittedEntryTracker, log: RaftLog): readonly Entry[] {
  if (!handoutDue(handout, log)) return []
  const room = handout.bytesMax - handout.bytes
  const entries = entriesBetween(log, handout.handed + 1, available(log) + 1, room)
  assert(entries !== undefined, 'the log keeps what is not applied')
  const last = entries.at(-1)
  assert(last !== undefined, 'a handout that is due is not empty')
  const bytes = bytesOf(entries)
  handout.batches.push({ lastIndex: last.index, bytes })
  handout.bytes += bytes
  handout.handed = last.index
  for (const entry of entries) if (entry.type === 'conf') handout.confs.push(entry.index)
  return entries
}

/** Records that the host has applied up to `index`. Returns false if that was already known. */
export function noteApplied(handout: CommittedEntryTracker, index: number): boolean {
  assert(index <= handout.handed, 'only entries that were handed out are applied')
  if (index <= handout.applied) return false
  assert((handout.confs[0] ?? Infinity) > index, 'each conf entry applied was given to applyConf')
  handout.applied = index
  freeTo(handout, index)
  return true
}

/** The host has swapped in a snapshot: all up to `index` is in the state machine. */
export function noteSwapped(handout: CommittedEntryTracker, index: number): void {
  if (index <= handout.applied) return
  handout.applied = index
  handout.handed = Math.max(handout.handed, index)
  while ((handout.confs[0] ?? Infinity) <= index) handout.confs.shift()
  freeTo(handout, index)
}
