import { descendFrom, showId, type MemberDataDisk } from '../../../base/index.ts'
import type { Random, StoreIdentity } from '../../../base/index.ts'
import { hasVote, MembershipError } from '../../state/membership/index.ts'
import { NOBODY, type ConfChangeStep, type Entry } from '../../raft/core/index.ts'
import { isAheadOfLog } from '../disk/finish-install.ts'
import { findCluster } from '../membership/find-cluster.ts'
import { forgetCut, readCut } from '../disk/cut-marker.ts'
import { identityOf, writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import type { OpenedMember } from '../disk/open-member.ts'
import { forgetDisplaced, isDisplaced } from '../identity/displaced-marker.ts'
import { drawIdentity, withMove } from '../identity/identity-keeper.ts'
import { membersAtEnd } from './members-at-end.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { stateMeta } from '../disk/state.ts'

/** How long the member checks whether any other member is running. */
const ASK_MS = 5_000
/** A marker file that exists if the last start had the flag. */
const FORCED = 'forced'

/**
 * etcd's --force-new-cluster, for when the other members are lost. It takes effect only if the
 * previous start did not have it: left in a unit file, it would otherwise split the cluster after a
 * power cut. It is also ignored while a member runs at a peer's address, whichever store that
 * belongs to. Returns the member's record after the change.
 */
export async function forceNewCluster(
  deps: MemberDeps,
  options: MemberOptions,
  member: OpenedMember,
): Promise<DataDirIdentity> {
  const { disk, log } = deps
  const { raftLog, state } = member
  let identity = await finishRecovery(disk, member)
  const self = identity.memberId
  if (options.forceNewCluster) {
    const others = [...membersAtEnd(raftLog, state.machine).members.values()]
    const urls = others.flatMap(({ ID, peerURLs }) => (ID === self ? [] : peerURLs))
    if (await disk.exists(FORCED)) {
      log.warn('--force-new-cluster is ignored, since the last start had it too: leave it out')
    } else if ((await findCluster(deps, urls, false, ASK_MS)) !== undefined) {
      const text = '--force-new-cluster is ignored, since another member runs: leave it out'
      log.warn(`${text}, or stop the others and use keelson recover`)
    } else {
      const alone = await makeOnlyMember(deps, { ...member, identity })
      identity = alone.identity
      log.warn('forced a new cluster of this member alone: leave --force-new-cluster out now', {
        removed: alone.removed.map((id) => id.toString(16)).join(','),
      })
    }
  }
  // Written last: a crash before this repeats the step above, which is idempotent.
  await noteForced(disk, options)
  return identity
}

/** Remembers for the next start whether this one has the flag. */
export async function noteForced(
  disk: MemberDataDisk,
  { forceNewCluster: given }: MemberOptions,
): Promise<void> {
  if ((await disk.exists(FORCED)) === given) return
  await (given ? disk.writeFile(FORCED, new Uint8Array(0)) : disk.remove(FORCED))
}

/** A member that continues without the others. */
export interface LoneMember {
  readonly identity: DataDirIdentity
  readonly removed: readonly bigint[]
}

/**
 * Makes a member the only one of its cluster. It appends a removal for each other member and
 * commits the whole log. Uncommitted entries stay, because this member cannot tell them from
 * committed ones. A state that is ahead of the log replaces the log. If writes may be lost, the
 * store gets a new identity. Throws MembershipError `removed` if this member was removed, and
 * `notFound` if it has not yet seen itself added.
 *
 * This is one synced write, so a crash leaves either the old or the new cluster. A log that had
 * only been advanced to the state would look complete, and vote without its lost entries.
 */
export async function makeOnlyMember(
  deps: Pick<MemberDeps, 'disk' | 'random'>,
  member: OpenedMember,
): Promise<LoneMember> {
  const { disk } = deps
  const { raftLog, state } = member
  const self = member.identity.memberId
  const { members, removed: gone } = membersAtEnd(raftLog, state.machine)
  const own = members.get(self)
  if (own === undefined) {
    const [code, what] = gone.has(self)
      ? (['removed', 'was removed from its cluster'] as const)
      : (['notFound', 'has received no data from its cluster yet'] as const)
    throw new MembershipError(code, `this member ${what}: recover from another member's data`)
  }
  const removed = [...members.keys()].filter((id) => id !== self)
  const steps: ConfChangeStep[] = removed.map((id) => ({ type: 'remove', id }))
  // Before the removals, because the cluster must keep a voter.
  if (!hasVote(own)) steps.unshift({ type: 'addVoter', id: self })
  const { commit, term: termBefore } = raftLog.hardState()
  const snapshot = isAheadOfLog(state.machine, raftLog) ? stateMeta(state) : undefined
  const last = snapshot?.index ?? raftLog.lastIndex()
  const isFlawed = (await readCut(disk))?.loss !== undefined || (await isDisplaced(disk))
  const parts = removed.length > 0 || snapshot !== undefined || isFlawed
  const successor = parts ? drawSuccessor(deps.random, member) : member.identity.successor
  const planned = { ...member.identity, successor }
  if (parts) await writeIdentity(disk, planned)
  // A new term distinguishes these entries from the other members' entries at the same indexes.
  const term = Math.max(termBefore, state.machine.appliedTerm) + 1
  const entries = steps.map((step, at): Entry => {
    const change = { transition: 'auto', steps: [step] } as const
    return { type: 'conf', index: last + 1 + at, term, change, data: new Uint8Array(0) }
  })
  const hardState = { term, vote: NOBODY, commit: last + entries.length }
  if (steps.length > 0 || snapshot !== undefined || commit !== last) {
    await raftLog.append([{ entries, hardState, snapshot, replies: [] }])
  }
  const identity = await finishRecovery(disk, { ...member, identity: planned })
  await forgetCut(disk)
  await forgetDisplaced(disk)
  return { identity, removed }
}

/** The log decides whether a recovery has happened, and so whether its identity counts. */
async function finishRecovery(
  disk: MemberDataDisk,
  { identity, raftLog, state }: OpenedMember,
): Promise<DataDirIdentity> {
  const { successor, ...record } = identity
  if (successor === undefined) return identity
  const isAlone = membersAtEnd(raftLog, state.machine).members.size === 1
  const finished = isAlone ? { ...record, store: successor } : record
  await writeIdentity(disk, finished)
  return finished
}

function drawSuccessor(random: Random, { identity, state }: OpenedMember): StoreIdentity {
  const old = withMove(identityOf(identity), state.machine.move.record)
  const { revision } = state.machine.store
  const parent = { id: old?.id, clusterId: showId(identity.clusterId), revision }
  // A restored store that has never run has no history of its own to part from.
  const unused = old === undefined ? identity.store : undefined
  return drawIdentity(random, unused ?? descendFrom('recovered', parent, old?.ancestors))
}
