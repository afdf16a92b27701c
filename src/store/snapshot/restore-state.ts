import type { StateMachine } from '../state/apply/index.ts'
import { bytesToLatin1, type StateMachineBackend } from '../../base/index.ts'
import { LeaseError } from '../state/lease/index.ts'
import { HistoryImport, MvccError, type HistoryRevisionBounds } from '../state/mvcc/index.ts'
import type { KeyValue, Lease } from '../../proto/generated/messages.ts'
import { restoreAuth } from './auth-items.ts'
import { damagedBackup } from './errors.ts'
import type { EtcdDatabase } from './etcd-database.ts'

/** The size of one write batch. */
export const FLUSH_BYTES = 1024 * 1024

/** An empty state, and where its history is written. */
export interface StateMachineRestoreTarget {
  readonly machine: StateMachine
  readonly history: StateMachineBackend & {
    readonly pendingBytes: number
    flushPart(): Promise<void>
  }
}

/** Reports which pass over the key history is running, and the revision it has reached. */
type RestoreRevisionCallback = (step: string, revision: number) => void

/** What was restored. */
export interface StateRestoreCounts extends HistoryRevisionBounds {
  /** Puts and deletes, old versions included. */
  readonly writes: number
  readonly leases: number
}

/**
 * Imports users, roles, leases, and key history with its times into an empty state. A `bump` raises
 * the revision by that much and compacts everything below, so revisions that clients saw after the
 * backup are rejected instead of reused. With 0 it continues from the last revision, as etcd does.
 * Members and alarms belong to the old cluster and are not imported.
 */
export async function restoreState(
  backup: EtcdDatabase,
  { history: backend, machine }: StateMachineRestoreTarget,
  bump: number,
  onRevision: RestoreRevisionCallback = () => {},
): Promise<StateRestoreCounts> {
  restoreAuth(machine.auth, backup.auth())
  let leases = 0
  for (const lease of backup.leases()) {
    restoreLease(machine, lease)
    leases += 1
  }
  const compacted = backup.compactRevision()
  const history = new HistoryImport(backend, bump > 0 ? Infinity : compacted)
  const outlived = outlivedLeases(backup, machine, onRevision)
  const hasOutlived = (main: number, { key }: KeyValue): boolean =>
    outlived.size > 0 && outlived.get(bytesToLatin1(key)) === main
  let writes = 0
  let flushed: Promise<void> = Promise.resolve()
  let last = Math.max(compacted, 1)
  for (const { isDelete, kv, main, sub } of backup.writes()) {
    onRevision('importing keys', main)
    last = Math.max(last, main)
    if (kv.key.length === 0) continue
    try {
      if (isDelete) history.tombstone({ main, sub }, kv.key)
      else history.put({ main, sub }, hasOutlived(main, kv) ? { ...kv, lease: 0n } : kv)
    } catch (cause) {
      throw cause instanceof MvccError ? damagedBackup(`the write ${main}/${sub}`, cause) : cause
    }
    writes += 1
    if (backend.pendingBytes < FLUSH_BYTES) continue
    // Read the next batch while the disk writes this one.
    await flushed
    flushed = backend.flushPart()
    flushed.catch(() => {})
  }
  await flushed
  const revision = last + bump
  if (!Number.isSafeInteger(revision)) throw damagedBackup(`the revision ${revision}`)
  const ends = { revision, compactRevision: bump > 0 ? revision : compacted }
  history.finish(ends)
  for (const run of backup.stampRuns()) {
    if (run.last >= ends.compactRevision && run.last <= last) machine.store.stamps.addRun(run)
  }
  return { ...ends, writes, leases }
}

/**
 * Finds the live keys whose lease is gone, with their last revision. They are restored without a
 * lease, since the id may be granted again.
 */
function outlivedLeases(
  backup: EtcdDatabase,
  { lessor }: StateMachine,
  onRevision: RestoreRevisionCallback,
): Map<string, number> {
  const outlived = new Map<string, number>()
  for (const { isDelete, kv, main } of backup.writes()) {
    onRevision('checking leases', main)
    const isGone = !isDelete && kv.lease !== 0n && !lessor.has(kv.lease)
    if (isGone) outlived.set(bytesToLatin1(kv.key), main)
    else if (outlived.size > 0) outlived.delete(bytesToLatin1(kv.key))
  }
  return outlived
}

function restoreLease({ lessor }: StateMachine, { ID, TTL, RemainingTTL }: Lease): void {
  try {
    lessor.grant(ID, TTL)
  } catch (cause) {
    throw cause instanceof LeaseError ? damagedBackup('a lease', cause) : cause
  }
  if (RemainingTTL > 0) lessor.checkpoint(ID, RemainingTTL)
}
