import {
  findAddedMember,
  InitialClusterError,
  parseInitialCluster,
} from '../../state/membership/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { DurableRaftLog } from '../../raft/log/index.ts'
import { writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import { findCluster } from '../membership/find-cluster.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { listedUrls, resolveOwnMember } from './resolve-urls.ts'

/** How long an added member tries to reach its cluster. */
const JOIN_MS = 30_000

/**
 * Initialises an empty directory for a member that was added to a running cluster. The peers supply
 * the cluster and member ids. The log and the state come from the leader later.
 */
export async function joinCluster(
  deps: MemberDeps,
  options: MemberOptions,
  raftLog: DurableRaftLog,
): Promise<{ readonly identity: DataDirIdentity }> {
  const initial = parseInitialCluster(options.initialCluster, options.name)
  const own = await resolveOwnMember(deps, initial, options)
  const peerUrls = initial.filter((member) => member !== own).flatMap(({ peerURLs }) => peerURLs)
  const found = await findCluster(deps, peerUrls, true, JOIN_MS)
  if (found === undefined) {
    const where =
      peerUrls.length === 0 ? 'the initial cluster names no other member' : peerUrls.join(', ')
    const text = `no member of the cluster answers (${where}): start one, or list a running one in`
    throw new InitialClusterError('unreachable', `${text} --initial-cluster`)
  }
  const { header, members } = found
  const peerURLs = await listedUrls(deps, members, own.peerURLs)
  const memberId = findAddedMember(members, { ...own, peerURLs }).ID
  const identity = { memberId, clusterId: header?.clusterId ?? 0n }
  // An initialised log needs a term. This term already has a leader, so no vote is recorded.
  const hardState = { term: header?.raftTerm ?? 1, vote: NOBODY, commit: 0 }
  await raftLog.append([{ entries: [], hardState, snapshot: undefined, replies: [] }])
  await writeIdentity(deps.disk, identity)
  return { identity }
}
