import type { Member, MembershipRequest } from '../../member/index.ts'
import { InitialClusterError, MembershipError, parsePeerUrl } from '../../state/membership/index.ts'
import type { Encodable, MemberListResponse } from '../../../proto/index.ts'
import type { RpcCallContext, ServiceImplementation } from '../../../rpc/index.ts'
import { headerWithoutRevision } from '../header.ts'

/** etcd's Cluster service. Membership changes are made by the leader. */
export function createClusterService(
  member: Member,
): ServiceImplementation<'etcdserverpb.Cluster'> {
  const change = async (
    wanted: MembershipRequest,
    call: RpcCallContext,
  ): Promise<Encodable<MemberListResponse>> => {
    const { members } = await member.changeMembers(wanted, call.signal)
    return { header: headerWithoutRevision(member), members }
  }
  return {
    MemberList: async ({ linearizable }) => {
      if (linearizable) await member.linearizable()
      return { header: headerWithoutRevision(member), members: member.members() }
    },

    MemberAdd: async ({ isLearner, peerURLs: given }, { signal }) => {
      const peerURLs = readUrls(given)
      if (peerURLs.length === 0)
        throw new MembershipError('recordMissing', 'no valid peer URL was given')
      const wanted = { type: 'add', isLearner, peerURLs } as const
      const { id: ID, members } = await member.changeMembers(wanted, signal)
      return { header: headerWithoutRevision(member), member: { ID, peerURLs, isLearner }, members }
    },

    MemberRemove: ({ ID }, call) => change({ type: 'remove', id: ID }, call),

    // Unlike etcd, refuses an empty URL list. An unknown member ID is reported first.
    MemberUpdate: ({ ID, peerURLs }, call) =>
      change({ type: 'update', id: ID, peerURLs: readUrls(peerURLs) }, call),

    MemberPromote: ({ ID }, call) => change({ type: 'promote', id: ID }, call),
  }
}

/** Normalizes and sorts peer URLs. Returns an empty list if any of them is invalid. */
function readUrls(texts: readonly string[]): readonly string[] {
  try {
    return [...new Set(texts.map(parsePeerUrl))].toSorted()
  } catch (error) {
    if (!(error instanceof InitialClusterError)) throw error
    return []
  }
}
