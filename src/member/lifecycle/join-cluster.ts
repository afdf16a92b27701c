import type { StateMachine } from '../../state/apply/index.ts'
import { NetworkError, sleep } from '../../base/index.ts'
import {
  checkOwnMember,
  findAddedMember,
  InitialClusterError,
  parseInitialCluster,
} from '../../state/membership/index.ts'
import { codec, type MemberListResponse } from '../../proto/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { RaftLog } from '../../raft/log/index.ts'
import { askCluster } from '../../raft/transport/index.ts'
import { writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import type { MemberOptions, World } from '../options.ts'

/** So long a member that was added looks for its cluster. */
const JOIN_MS = 30_000
const RETRY_MS = 200
/** Who answers later is not counted on. */
const REACH_MS = 2_000

const questionCodec = codec('etcdserverpb.MemberListRequest')
const listCodec = codec('etcdserverpb.MemberListResponse')

/**
 * Makes an empty directory that of a member which was added to a running cluster: the peers say
 * which cluster it is, and which member this one. Its log and state come from the leader.
 */
export async function joinCluster(
  world: World,
  options: MemberOptions,
  raftLog: RaftLog,
): Promise<{ readonly identity: DataDirIdentity }> {
  const initial = parseInitialCluster(options.initialCluster)
  const own = checkOwnMember(initial, options.name, options.initialAdvertisePeerUrls)
  const peerUrls = initial.filter((member) => member !== own).flatMap(({ peerURLs }) => peerURLs)
  const found = await findCluster(world, peerUrls, true, JOIN_MS)
  if (found === undefined) {
    const where = peerUrls.length === 0 ? 'the initial cluster names no other' : peerUrls.join(', ')
    const text = `no member of the cluster answers (${where}): start one, or give it in`
    throw new InitialClusterError('unreachable', `${text} --initial-cluster`)
  }
  const { header, members } = found
  const memberId = findAddedMember(members, own).ID
  const identity = { memberId, clusterId: header?.clusterId ?? 0n }
  // A log that has begun has a term. This one's has its leader already, and gets no vote of ours.
  const hardState = { term: header?.raftTerm ?? 1, vote: NOBODY, commit: 0 }
  await raftLog.append([{ entries: [], hardState, snapshot: undefined, replies: [] }])
  await writeIdentity(world.disk, identity)
  return { identity }
}

/**
 * Whether a cluster has a quorum while `self` is away. Who is being renewed himself does not
 * answer, and does not count.
 */
export async function hasQuorumWithout(
  world: World,
  { cluster, confState: { voters } }: StateMachine,
  self: bigint,
): Promise<boolean> {
  const others = cluster.members().filter(({ ID }) => ID !== self && voters.includes(ID))
  const answers = await Promise.all(
    others.map(({ peerURLs }) =>
      // Who answers nonsense is no help either.
      findCluster(world, peerURLs, false, REACH_MS).catch(() => undefined),
    ),
  )
  return 2 * answers.filter((answer) => answer !== undefined).length > voters.length
}

/**
 * What a member at one of `urls` says of its cluster. Undefined when nobody has said anything
 * within `limitMs`, and at once when nobody runs. With `linearizable` only a member counts whose
 * cluster has a quorum, and others are waited for.
 */
export async function findCluster(
  { clock, network }: World,
  urls: readonly string[],
  linearizable: boolean,
  limitMs: number,
): Promise<MemberListResponse | undefined> {
  const question = questionCodec.encode({ linearizable })
  const limit = new AbortController()
  const timer = clock.after(limitMs, () => limit.abort())
  const ask = async (url: string): Promise<MemberListResponse> => {
    for (;;) {
      try {
        return listCodec.decode(await askCluster(network, [url], question, limit.signal))
      } catch (error) {
        const isOver = !linearizable || limit.signal.aborted
        if (isOver || !(error instanceof NetworkError)) throw error
      }
      await sleep(clock, RETRY_MS)
    }
  }
  try {
    // All at once: one that is silent must not hide the others.
    return await Promise.any(urls.map(ask))
  } catch (error) {
    const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error]
    const fault = causes.find((cause) => !(cause instanceof NetworkError))
    if (fault !== undefined) throw fault
    return undefined
  } finally {
    timer.cancel()
    limit.abort()
  }
}
