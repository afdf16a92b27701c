import type { Member, MembershipWish } from '../../member/index.ts'
import { InitialClusterError, MembershipError, parsePeerUrl } from '../../state/membership/index.ts'
import type { Encodable, MemberListResponse } from '../../proto/index.ts'
import type { CallContext, Implementation } from '../../rpc/index.ts'
import { headerWithoutRevision } from '../header.ts'

/** etcd's Cluster service on one member; the leader makes the changes. */
export function createClusterService(member: Member): Implementation<'etcdserverpb.Cluster'> {
  const change = async (
    wish: MembershipWish,
    call: CallContext,
  ): Promise<Encodable<MemberListResponse>> => {
    const { members } = await member.changeMembers(wish, call.signal)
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
        throw new MembershipError('recordMissing', 'no URL of a peer is given')
      const wish = { type: 'add', isLearner, peerURLs } as const
      const { id: ID, members } = await member.changeMembers(wish, signal)
      return { header: headerWithoutRevision(member), member: { ID, peerURLs, isLearner }, members }
    },

    MemberRemove: ({ ID }, call) => change({ type: 'remove', id: ID }, call),

    // Without URLs nobody would reach it; etcd takes that. Who is no member is told so first.
    MemberUpdate: ({ ID, peerURLs }, call) =>
      change({ type: 'update', id: ID, peerURLs: readUrls(peerURLs) }, call),

    MemberPromote: ({ ID }, call) => change({ type: 'promote', id: ID }, call),
  }
}

/** In the form that records have; none where one of them is no URL of a peer. */
function readUrls(texts: readonly string[]): readonly string[] {
  try {
    return [...new Set(texts.map(parsePeerUrl))].toSorted()
  } catch (error) {
    if (!(error instanceof InitialClusterError)) throw error
    return []
  }
}
