import {
  findAddedMember,
  InitialClusterError,
  parseInitialCluster,
  refuseReturn,
} from '../../state/membership/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { DurableLog } from '../../raft/log/index.ts'
import type { PeerAddress } from '../../raft/transport/index.ts'
import { writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import { findCluster } from '../membership/find-cluster.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { listedUrls, resolveOwnMember } from './resolve-urls.ts'

/** How long an added member tries to reach its cluster. */
const JOIN_MS = 30_000
/** How long it waits for a quorum before it takes one member's word that it has run before. */
const QUORUM_MS = 3_000

/**
 * Initialises an empty directory for a member that was added to a running cluster. The peers supply
 * the ids of the member, the cluster and the store. The log and the state come from the leader
 * later. It asks the initial members, and `callers`.
 */
export async function joinCluster(
  deps: MemberDeps,
  options: MemberOptions,
  raftLog: DurableLog,
  callers: readonly PeerAddress[] = [],
): Promise<{ readonly identity: DataDirIdentity }> {
  const initial = parseInitialCluster(options.initialCluster, options.name)
  const own = await resolveOwnMember(deps, initial, options)
  const listed = initial.filter((member) => member !== own).flatMap(({ peerURLs }) => peerURLs)
  const peerUrls = [...new Set([...listed, ...callers.flatMap(({ urls }) => urls)])]
  let found = await findCluster(deps, peerUrls, true, QUORUM_MS)
  if (found === undefined) {
    // The cluster may have no quorum just because this member has lost its data.
    refuseReturn((await findCluster(deps, peerUrls, false, QUORUM_MS))?.members ?? [], own)
    found = await findCluster(deps, peerUrls, true, JOIN_MS - QUORUM_MS)
  }
  if (found === undefined) {
    const where =
      peerUrls.length === 0 ? 'the initial cluster names no other member' : peerUrls.join(', ')
    const text = `no member of the cluster answers (${where}): start one, or list a running one in`
    throw new InitialClusterError('unreachable', `${text} --initial-cluster`)
  }
  const { header, members, store } = found
  const peerURLs = await listedUrls(deps, members, own.peerURLs)
  const memberId = findAddedMember(members, { ...own, peerURLs }).ID
  const identity = { memberId, clusterId: header?.clusterId ?? 0n, store }
  // An initialised log needs a term. This term already has a leader, so no vote is recorded.
  const hardState = { term: header?.raftTerm ?? 1, vote: NOBODY, commit: 0 }
  await raftLog.append([{ entries: [], hardState, snapshot: undefined, replies: [] }])
  await writeIdentity(deps.disk, identity)
  return { identity }
}
