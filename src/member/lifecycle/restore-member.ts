import { createStateMachine, type StateMachine } from '../../state/apply/index.ts'
import { assert, type Disk } from '../../base/index.ts'
import {
  checkOwnMember,
  clusterIdOf,
  newCluster,
  parseInitialCluster,
  type Sha1,
} from '../../state/membership/index.ts'
import type { Member } from '../../proto/generated/messages.ts'
import { NOBODY } from '../../raft/core/index.ts'
import { openRaftLog } from '../../raft/log/index.ts'
import { writeIdentity } from '../disk/data-dir.ts'
import type { MemberOptions } from '../options.ts'
import { StateBackend } from '../disk/state-backend.ts'
import { FIRST_STATE } from '../disk/state.ts'
import { openStateStore } from '../disk/summed-store.ts'

/** The term of a cluster that has not elected anybody yet. */
const FIRST_TERM = 1

/** The new cluster that a backup becomes: the same for all of its members but for the name. */
export type RestoredCluster = Pick<
  MemberOptions,
  'name' | 'initialCluster' | 'initialClusterToken' | 'initialAdvertisePeerUrls'
>

/** An empty state that a backup is brought into. */
export interface EmptyState {
  readonly machine: StateMachine
  /**
   * For history alone, which goes to the disk in the order of its keys: all else waits, so that
   * LevelDB writes it once and has nothing to sort.
   */
  readonly history: StateBackend
}

/**
 * Founds a member of a new cluster on an empty disk, with the state that `fill` brings. Its log
 * begins behind that state, so that who joins later is sent all of it. When this resolves, all is
 * durable. Throws InitialClusterError before it writes, DiskError, and what `fill` throws.
 *
 * `content` says what is restored, and is part of the cluster's id: members that were restored from
 * different backups refuse each other instead of growing apart.
 */
export async function restoreMember<Result>(
  disk: Disk,
  sha1: Sha1,
  options: RestoredCluster,
  content: bigint,
  fill: (state: EmptyState) => Promise<Result>,
): Promise<Result> {
  const { initialClusterToken: token, name } = options
  const initial = parseInitialCluster(options.initialCluster)
  checkOwnMember(initial, name, options.initialAdvertisePeerUrls)
  const { members } = newCluster(initial, token, sha1)
  const self = members.find((member) => member.name === name)
  assert(self !== undefined, 'a member is in its own cluster')
  // Open all the while: its lock keeps a second restore out.
  const logStore = await disk.open('log')
  try {
    const result = await writeState(disk, members, fill)
    const log = await openRaftLog(logStore, { path: 'log', snapshot: () => undefined })
    const voters = members.map(({ ID }) => ID)
    const conf = { ...NO_CONF, voters }
    const snapshot = { index: members.length, term: FIRST_TERM, conf }
    const hardState = { term: FIRST_TERM, vote: NOBODY, commit: snapshot.index }
    await log.append([{ entries: [], hardState, snapshot, replies: [] }])
    const clusterId = clusterIdOf([...voters, content], sha1)
    await writeIdentity(disk, { memberId: self.ID, clusterId })
    return result
  } finally {
    await logStore.close()
  }
}

const NO_CONF = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

/** The members come first, by the changes that found any cluster; then what `fill` brings. */
async function writeState<Result>(
  disk: Disk,
  members: readonly Member[],
  fill: (state: EmptyState) => Promise<Result>,
): Promise<Result> {
  const store = await openStateStore(disk, FIRST_STATE)
  const backend = new StateBackend(store)
  const history = new StateBackend(store)
  try {
    const machine = createStateMachine({ backend })
    for (const [at, { ID, name, peerURLs }] of members.entries()) {
      const raftAttributes = { peerUrls: peerURLs, isLearner: false }
      const record = { ID, raftAttributes, memberAttributes: { name, clientUrls: [] } }
      const voters = members.slice(0, at + 1).map((member) => member.ID)
      const change = { steps: [{ type: 'addVoter', id: ID }], record } as const
      machine.applyConf(at + 1, FIRST_TERM, change, () => ({ ...NO_CONF, voters }))
    }
    const result = await fill({ machine, history })
    await history.flush(false)
    await backend.flush(true)
    return result
  } finally {
    await backend.close()
  }
}
