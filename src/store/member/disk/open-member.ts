import { DiskError, KeelsonError, type MemberDataDisk } from '../../../base/index.ts'
import type { SnapshotMeta } from '../../raft/core/index.ts'
import { DAMAGE_ADVICE, damageText, openRaftLog, type DurableLog } from '../../raft/log/index.ts'
import type { DataDirIdentity } from './data-dir.ts'
import { writeRebuildMarker } from './rebuild-marker.ts'
import { finishInstall } from './finish-install.ts'
import { isNoSpace } from './disk-space.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { endOf, isNewer, type RaftVoteRecord } from './vote-file.ts'
import {
  freeStatePath,
  loadState,
  makeCurrent,
  openState,
  type OpenedStateMachine,
} from './state.ts'

/** The log's path as shown in messages. */
export const LOG_PATH = 'member/log'

/** A member's open log and state. */
export interface OpenedRaftLogAndState {
  readonly raftLog: DurableLog
  readonly state: OpenedStateMachine
}

/** The same, with the member's ids. */
export interface OpenedMember extends OpenedRaftLogAndState {
  readonly identity: DataDirIdentity
}

/**
 * Opens a member's log and state, and checks that they are intact and consistent. With `mendsDisk`,
 * repairs one from the other where possible. Other damage is thrown (see {@link isDamage}), and
 * nothing is left open.
 */
export async function openMember(
  { disk, log, onDamage }: Pick<MemberDeps, 'disk' | 'log' | 'onDamage'>,
  voteRecord: RaftVoteRecord | undefined,
  snapshot: () => SnapshotMeta | undefined,
  { mendsDisk: mends, prefixQuotas }: Pick<MemberOptions, 'mendsDisk' | 'prefixQuotas'>,
): Promise<OpenedRaftLogAndState> {
  const prefixes = prefixQuotas.map(({ prefix }) => prefix)
  const logStore = await disk.open('log')
  let state: OpenedStateMachine | undefined
  try {
    state = await openState(disk, prefixes, voteRecord !== undefined).catch(async (error) => {
      if (!isDamage(error) || !mends) throw error
      // Discard the state only if the log can rebuild all of it.
      const whole = await openRaftLog(logStore, { path: LOG_PATH, snapshot })
      if (whole.firstIndex() > 1 || whole.hardState().term === 0) throw error
      log.warn('the state is damaged: rebuilding it from the log', { error: damageText(error) })
      onDamage?.()
      return emptyState(disk, prefixes)
    })
    const applied = state.machine.appliedIndex
    const raftLog = await openRaftLog(logStore, {
      path: LOG_PATH,
      snapshot,
      applied: mends ? applied : 0,
    })
    if (raftLog.skipped !== undefined) {
      log.warn('the log is damaged in entries that are already applied', {
        damage: raftLog.skipped,
      })
      onDamage?.()
      // Sync the state, because the log no longer covers it.
      await state.store.batch([], { sync: true })
    }
    // An initialised log has a term. Without one the member would forget its votes.
    if (raftLog.hardState().term === 0) {
      throw lost('is empty, but the member was initialised (is its --wal-dir mounted?)')
    }
    await finishInstall(state, raftLog, log)
    if (mends && applied > raftLog.lastIndex()) {
      await markLogForRebuild(
        disk,
        voteRecord,
        lost(`has lost its end: the state is at index ${applied}`),
      )
    }
    raftLog.checkJoins(applied)
    await reconcileWithVoteFile(raftLog, voteRecord)
    return { raftLog, state }
  } catch (error) {
    await logStore.close()
    await state?.store.close()
    throw error
  }
}

/** Whether a read failed because the disk no longer holds what was written. */
export function isDamage(error: unknown): error is KeelsonError {
  if (error instanceof DiskError) {
    // An unreadable block is as lost as a corrupted one.
    return (
      error.code === 'damaged' || (error.code === 'io' && /EIO|Input\/output/.test(error.message))
    )
  }
  return error instanceof KeelsonError && error.code === 'damaged'
}

/**
 * Whether a restart in this process may repair the fault that stopped a member: damage or a full
 * disk, but not a failing device.
 */
export function isMendable(error: unknown): error is KeelsonError {
  const isRead = !(error instanceof DiskError) || error.code !== 'io'
  return (isRead && isDamage(error)) || isNoSpace(error)
}

/**
 * Brings the log's hard state up to the vote file's, where that is newer. Throws `damaged` if the
 * vote file shows that the log has lost entries.
 */
export async function reconcileWithVoteFile(
  raftLog: DurableLog,
  voteRecord: RaftVoteRecord | undefined,
): Promise<void> {
  const { term, vote, commit } = raftLog.hardState()
  if (voteRecord === undefined) return
  if (isNewer(voteRecord.end, endOf(raftLog))) {
    throw lost(`has lost its end: it reached index ${voteRecord.end.index}`)
  }
  const { index, term: committedTerm } = voteRecord.committed
  if (index >= raftLog.firstIndex() && raftLog.term(index) !== committedTerm) {
    throw lost(`has lost its end: it had index ${index} committed`)
  }
  const isMore =
    voteRecord.term > term || (voteRecord.term === term && vote === 0n && voteRecord.vote > 0n)
  if (!isMore && index <= commit) return
  const newer = isMore ? voteRecord : { term, vote }
  const hardState = { term: newer.term, vote: newer.vote, commit: Math.max(commit, index) }
  await raftLog.append([{ entries: [], hardState, snapshot: undefined, replies: [] }])
}

/**
 * Marks the member for a rebuild, because its readable log may lack acknowledged entries, and a new
 * state would hide that. Skipped with fewer than two peers. With none, no better log exists. A
 * single peer has every committed entry and its vote is needed in each election, but it has no
 * quorum to serve a rebuild.
 */
async function markLogForRebuild(
  disk: MemberDataDisk,
  voteRecord: RaftVoteRecord | undefined,
  fault: KeelsonError,
): Promise<void> {
  if (voteRecord === undefined || voteRecord.peerUrls.length < 2) return
  await writeRebuildMarker(disk, fault.message)
  throw fault
}

function lost(what: string): DiskError {
  return new DiskError('damaged', `the log in ${LOG_PATH} ${what}; ${DAMAGE_ADVICE}`)
}

async function emptyState(
  disk: MemberDataDisk,
  prefixes: readonly string[],
): Promise<OpenedStateMachine> {
  const state = await loadState(disk, await freeStatePath(disk), 0, prefixes)
  await makeCurrent(disk, state)
  return state
}
