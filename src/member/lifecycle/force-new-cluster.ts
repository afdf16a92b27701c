import type { Disk } from '../../base/index.ts'
import { hasVote, MembershipError } from '../../state/membership/index.ts'
import { NOBODY, type ConfStep, type Entry } from '../../raft/core/index.ts'
import type { RaftLog } from '../../raft/log/index.ts'
import { isAheadOfLog } from './finish-install.ts'
import { findCluster } from './join-cluster.ts'
import { forgetCut } from '../repair/log-cut.ts'
import { membersAtEnd } from './members-at-end.ts'
import type { MemberOptions, World } from '../options.ts'
import { stateMeta, type State } from '../disk/state.ts'

/** So long a member that is to go on alone looks whether any other runs. */
const ASK_MS = 5_000
/** There while the last start had the flag. */
const FORCED = 'forced'

/**
 * etcd's --force-new-cluster, for when the others are lost. It counts at a start that follows one
 * without it: where it was left, as in a unit file, a power cut of all members would else tear the
 * cluster apart. While another member runs it is ignored too.
 */
export async function forceNewCluster(
  world: World,
  options: MemberOptions,
  raftLog: RaftLog,
  state: State,
  self: bigint,
): Promise<void> {
  const { disk, log } = world
  if (options.forceNewCluster) {
    const others = [...membersAtEnd(raftLog, state.machine).members.values()]
    const urls = others.flatMap(({ ID, peerURLs }) => (ID === self ? [] : peerURLs))
    if (await disk.exists(FORCED)) {
      log.warn('--force-new-cluster is ignored, since the last start had it too: leave it out')
    } else if ((await findCluster(world, urls, false, ASK_MS)) !== undefined) {
      const text = '--force-new-cluster is ignored, since another member runs: leave it out'
      log.warn(`${text}, or stop the others and use keelson recover`)
    } else {
      const removed = await makeOnlyMember(raftLog, state, self)
      await forgetCut(disk)
      log.warn('forced a new cluster of this member alone: leave --force-new-cluster out now', {
        removed: removed.map((id) => id.toString(16)).join(','),
      })
    }
  }
  // After it: a crash in between has it done again, which changes nothing more.
  await noteForced(disk, options)
}

/** Remembers for the next start whether this one has the flag. */
export async function noteForced(
  disk: Disk,
  { forceNewCluster: given }: MemberOptions,
): Promise<void> {
  if ((await disk.exists(FORCED)) === given) return
  await (given ? disk.writeFile(FORCED, new Uint8Array(0)) : disk.remove(FORCED))
}

/**
 * Makes `self` the only member of its cluster, once the others are lost: its log gets an entry for
 * each of them that removes it, and all of it counts as committed. What is in the log and was never
 * committed stays too, since this member cannot tell it from what was. A state that is ahead of
 * the log is the best that is left, and takes its place. Answers who is removed.
 * Throws MembershipError `removed` when this member was, and `notFound` when it has not heard yet
 * that it was added: nothing would let it go on.
 *
 * One synced write, so that a crash leaves the cluster as it was, or as it is to be: a log that
 * had only been brought up to the state would look whole, and vote without what it has lost.
 */
export async function makeOnlyMember(
  raftLog: RaftLog,
  state: State,
  self: bigint,
): Promise<readonly bigint[]> {
  const { members, removed: gone } = membersAtEnd(raftLog, state.machine)
  const own = members.get(self)
  if (own === undefined) {
    const [code, what] = gone.has(self)
      ? (['removed', 'was removed from its cluster'] as const)
      : (['notFound', 'has nothing of its cluster yet'] as const)
    throw new MembershipError(code, `this member ${what}: go on from the data of another`)
  }
  const removed = [...members.keys()].filter((id) => id !== self)
  const steps: ConfStep[] = removed.map((id) => ({ type: 'remove', id }))
  // Before the others leave, since somebody must have a vote.
  if (!hasVote(own)) steps.unshift({ type: 'addVoter', id: self })
  const { commit, term: termBefore } = raftLog.hardState()
  const snapshot = isAheadOfLog(state.machine, raftLog) ? stateMeta(state) : undefined
  const last = snapshot?.index ?? raftLog.lastIndex()
  if (steps.length === 0 && snapshot === undefined && commit === last) return removed
  // A new term: whatever the others have at these indexes is not this.
  const term = Math.max(termBefore, state.machine.appliedTerm) + 1
  const entries = steps.map((step, at): Entry => {
    const change = { transition: 'auto', steps: [step] } as const
    return { type: 'conf', index: last + 1 + at, term, change, data: new Uint8Array(0) }
  })
  const hardState = { term, vote: NOBODY, commit: last + entries.length }
  await raftLog.append([{ entries, hardState, snapshot, replies: [] }])
  return removed
}
