import { sleep, type StoreLineage } from '../../../base/index.ts'
import {
  findMember,
  hasRun,
  isSameCluster,
  memberIdOf,
  newCluster,
  parseInitialCluster,
  refuseReturn,
} from '../../state/membership/index.ts'
import { codec } from '../../../proto/index.ts'
import { NOBODY, type Entry } from '../../raft/core/index.ts'
import type { DurableLog } from '../../raft/log/index.ts'
import { listenForCallers, type CallingMember } from '../../raft/transport/index.ts'
import type { Founders } from './bootstrap-gate.ts'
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

const FOUNDED: StoreLineage = { origin: 'founded', ancestors: [] }

const memberCodec = codec('membershippb.Member')

/** A member before its log and state are opened. */
export interface StartingMember {
  readonly identity: DataDirIdentity
  /** Set while its store has no identity, because the member has never run; see `BootstrapGate`. */
  readonly founders?: Founders | undefined
  /** Why it must not found a store. */
  readonly objection?: string | undefined
}

/**
 * Starts an initial member's log with one entry per member, identical on all, as etcd does. It
 * first looks for an older store: among the initial members, the members that call it, and its
 * backups.
 */
export async function bootstrapCluster(
  deps: MemberDeps,
  options: MemberOptions,
  raftLog: DurableLog,
): Promise<StartingMember> {
  const initial = parseInitialCluster(options.initialCluster, options.name)
  const own = await resolveOwnMember(deps, initial, options)
  const others = initial.filter((member) => member !== own).flatMap(({ peerURLs }) => peerURLs)
  const { initialClusterToken: token } = options
  const cluster = newCluster(initial, token, deps.sha1)
  const id = memberIdOf(own.peerURLs, token, deps.sha1)
  const [asked, callers, objection] = await Promise.all([
    findCluster(deps, others, false, ASK_MS),
    hearCallers(deps, options),
    deps.findOlderBackups?.(cluster.id),
  ])
  const called = await Promise.all(
    callers.map(({ urls }) => findCluster(deps, urls, false, ASK_MS)),
  )
  for (const { header, members } of [asked, ...called].filter((found) => found !== undefined)) {
    const clusterId = header?.clusterId ?? 0n
    if (!isSameCluster(cluster, clusterId, members) || !members.some(hasRun)) continue
    refuseReturn(members, own)
    // A member that was removed, added again, or restored elsewhere still has its old flags.
    const listedId = findMember(members, own)?.ID
    const mustJoin = clusterId === cluster.id ? listedId !== id : listedId !== undefined
    if (mustJoin) return joinCluster(deps, options, raftLog, callers)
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
    identity: { memberId: id, clusterId: cluster.id, store: FOUNDED },
    objection,
    founders: {
      own: { ...own, ID: id, clientURLs: [], isLearner: false },
      others: cluster.members.filter(({ ID }) => ID !== id),
      lineage: FOUNDED,
      callers: callers.filter(({ clusterId }) => clusterId === cluster.id),
    },
  }
}

/**
 * A store may have grown beyond its initial members. Only their calls tell an empty one of that.
 */
async function hearCallers(
  { clock, network }: MemberDeps,
  { foundingListenMs, listenPeerUrls }: MemberOptions,
): Promise<readonly CallingMember[]> {
  if (listenPeerUrls.length === 0 || foundingListenMs === 0) return []
  return listenForCallers(network, listenPeerUrls, () => sleep(clock, foundingListenMs))
}
