import {
  findMember,
  isSameCluster,
  memberIdOf,
  newCluster,
  parseInitialCluster,
  refuseReturn,
} from '../../state/membership/index.ts'
import { codec } from '../../proto/index.ts'
import { NOBODY, type Entry } from '../../raft/core/index.ts'
import type { DurableRaftLog } from '../../raft/log/index.ts'
import type { InitialClusterMembers } from './bootstrap-gate.ts'
import type { DataDirIdentity } from '../disk/data-dir.ts'
import { joinCluster } from './join-cluster.ts'
import { findCluster } from '../membership/find-cluster.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { resolveOwnMember } from './resolve-urls.ts'

/**
 * How long a bootstrapping member checks whether the cluster already runs. A refused connection is
 * known at once; only unresponsive hosts take this long.
 */
const ASK_MS = 2_000

const memberCodec = codec('membershippb.Member')

/** The identity of a member whose directory was empty. */
export interface NewMemberIdentity {
  readonly identity: DataDirIdentity
  /** Set while bootstrapping, when the identity is not stored yet; see `BootstrapGate`. */
  readonly founders?: InitialClusterMembers
}

/** Starts an initial member's log with one entry per member, identical on all, as etcd does. */
export async function bootstrapCluster(
  deps: MemberDeps,
  options: MemberOptions,
  raftLog: DurableRaftLog,
): Promise<NewMemberIdentity> {
  const initial = parseInitialCluster(options.initialCluster, options.name)
  const own = await resolveOwnMember(deps, initial, options)
  const others = initial.filter((member) => member !== own).flatMap(({ peerURLs }) => peerURLs)
  const { initialClusterToken: token } = options
  const cluster = newCluster(initial, token, deps.sha1)
  const running = await findCluster(deps, others, false, ASK_MS)
  const id = memberIdOf(own.peerURLs, token, deps.sha1)
  if (running !== undefined) {
    const { header, members } = running
    if (isSameCluster(cluster, header?.clusterId ?? 0n, members)) {
      refuseReturn(members, own)
      // An initial member that lost its data and was added again still has its old flags.
      const there = findMember(members, own)
      if (there !== undefined && there.ID !== id) return joinCluster(deps, options, raftLog)
    }
  }
  const entries = cluster.members.map((member, at): Entry => {
    const { ID, name, peerURLs } = member
    return {
      type: 'conf',
      index: at + 1,
      term: 1,
      change: { transition: 'auto', steps: [{ type: 'addVoter', id: ID }] },
      data: memberCodec.encode({
        ID,
        raftAttributes: { peerUrls: peerURLs },
        memberAttributes: { name },
      }),
    }
  })
  const hardState = { term: 1, vote: NOBODY, commit: entries.length }
  await raftLog.append([{ entries, hardState, snapshot: undefined, replies: [] }])
  return {
    identity: { memberId: id, clusterId: cluster.id },
    founders: {
      own: { ...own, ID: id, clientURLs: [], isLearner: false },
      others: cluster.members.filter(({ ID }) => ID !== id),
    },
  }
}
