import type { StoreLineage } from '../../../base/index.ts'
import { showId } from '../../../base/index.ts'
import type { PeerAddress } from '../../raft/transport/index.ts'
import type { IdentityKeeper } from './identity-keeper.ts'

const UPGRADED: StoreLineage = { origin: 'upgraded', ancestors: [] }

/**
 * Tries once to give an identity to a member whose store has none. It takes the identity that a
 * peer has got. A member that `mayPropose` draws one with the other `voters`, unless a peer still
 * runs a release without identities.
 */
export async function nameAtUpgrade(
  keeper: IdentityKeeper,
  peers: readonly PeerAddress[],
  voters: readonly bigint[],
  mayPropose: boolean,
): Promise<void> {
  const replies = await Promise.all(peers.map((peer) => keeper.ask(peer)))
  const clusterId = showId(keeper.record.clusterId)
  const answers = replies.flatMap((reply) =>
    typeof reply === 'object' && reply.clusterId === clusterId ? reply : [],
  )
  const known = answers.find(({ store }) => store?.origin === 'upgraded')?.store
  if (known !== undefined) return keeper.adopt(known)
  if (!mayPropose || replies.includes('olderRelease')) return
  const others = peers.filter(({ id }) => voters.includes(id))
  const votes = answers.flatMap(({ vote }) => vote ?? [])
  await keeper.agree(UPGRADED, others, others.length + 1, votes)
}
