import { DiskError, KeelsonError, type Disk } from '../../base/index.ts'
import type { SnapshotMeta } from '../../raft/core/index.ts'
import { DAMAGE_ADVICE, damageText, openRaftLog, type RaftLog } from '../../raft/log/index.ts'
import { writeRebuildMarker } from '../repair/rebuild-marker.ts'
import { finishInstall } from './finish-install.ts'
import { isNoSpace } from '../disk/disk-space.ts'
import type { MemberOptions, World } from '../options.ts'
import { endOf, isNewer, type VoteRecord } from '../disk/vote-file.ts'
import { freeStatePath, loadState, makeCurrent, openState, type State } from '../disk/state.ts'

/** Where a person finds the log. */
export const LOG_PATH = 'member/log'

/** What a member lives on. */
export interface OpenedMember {
  readonly raftLog: RaftLog
  readonly state: State
}

/**
 * Opens the log and the state that a member was left with, and sees that they are whole and belong
 * together. With `mendsDisk`, damage that one can mend by the other is mended. Any other is thrown,
 * see {@link isDamage}, and nothing is left open then.
 */
export async function openMember(
  { disk, log }: Pick<World, 'disk' | 'log'>,
  voteRecord: VoteRecord | undefined,
  snapshot: () => SnapshotMeta | undefined,
  { mendsDisk: mends, prefixQuotas }: Pick<MemberOptions, 'mendsDisk' | 'prefixQuotas'>,
): Promise<OpenedMember> {
  const prefixes = prefixQuotas.map(({ prefix }) => prefix)
  const logStore = await disk.open('log')
  let state: State | undefined
  try {
    state = await openState(disk, prefixes, voteRecord !== undefined).catch(async (error) => {
      if (!isDamage(error) || !mends) throw error
      // Nothing is given up unless the log has all of it.
      const whole = await openRaftLog(logStore, { path: LOG_PATH, snapshot })
      if (whole.firstIndex() > 1 || whole.hardState().term === 0) throw error
      log.warn('the state is damaged: making it anew of the log', { error: damageText(error) })
      return emptyState(disk, prefixes)
    })
    const applied = state.machine.appliedIndex
    const raftLog = await openRaftLog(logStore, {
      path: LOG_PATH,
      snapshot,
      applied: mends ? applied : 0,
    })
    if (raftLog.skipped !== undefined) {
      log.warn('the log is damaged where the state has it all', { damage: raftLog.skipped })
      // The log will never again reach further back than the state does now.
      await state.store.batch([], { sync: true })
    }
    // A log that has begun has a term; without it a member would forget its votes.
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

/** Whether reading failed since the disk no longer holds what was written to it. */
export function isDamage(error: unknown): error is KeelsonError {
  if (error instanceof DiskError) {
    // A block that cannot be read is lost like one that reads as something else.
    return (
      error.code === 'damaged' || (error.code === 'io' && /EIO|Input\/output/.test(error.message))
    )
  }
  return error instanceof KeelsonError && error.code === 'damaged'
}

/**
 * Whether another start in this process may mend what ended a member: damage, or a lack of room. A
 * device that fails to write is none of that.
 */
export function isMendable(error: unknown): error is KeelsonError {
  const isRead = !(error instanceof DiskError) || error.code !== 'io'
  return (isRead && isDamage(error)) || isNoSpace(error)
}

/**
 * What is in the log and what is beside it: the more that was promised counts. Throws `damaged`
 * where the log is not all that it has been.
 */
export async function reconcileWithVoteFile(
  raftLog: RaftLog,
  voteRecord: VoteRecord | undefined,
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
 * The log reads, but may lack what this member has acknowledged. That is known from now on until
 * its peers have brought it back: a new state beside such a log would hide it. Where there are no
 * peers the log is as good as any. A single one has all that the two have ever committed, and
 * nobody is elected without its vote: but it has no quorum to bring anything back with.
 */
async function markLogForRebuild(
  disk: Disk,
  voteRecord: VoteRecord | undefined,
  fault: KeelsonError,
): Promise<void> {
  if (voteRecord === undefined || voteRecord.peerUrls.length < 2) return
  await writeRebuildMarker(disk, fault.message)
  throw fault
}

function lost(what: string): DiskError {
  return new DiskError('damaged', `the log in ${LOG_PATH} ${what}; ${DAMAGE_ADVICE}`)
}

async function emptyState(disk: Disk, prefixes: readonly string[]): Promise<State> {
  const state = await loadState(disk, await freeStatePath(disk), 0, prefixes)
  await makeCurrent(disk, state)
  return state
}
