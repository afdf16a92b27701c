import type { Raft } from '../raft/core/index.ts'
import type { PeerTransportHandlers } from '../raft/transport/index.ts'
import type { LeaderCalls } from './loop/leader-calls.ts'
import type { OwnMembership } from './membership/own-membership.ts'
import type { StoreGuard } from './membership/store-guard.ts'
import type { IdentityKeeper } from './identity/identity-keeper.ts'
import type { PeerCalls } from './loop/peer-calls.ts'
import type { Replication } from './loop/replication.ts'
import { answerRebuild, type RebuildDonorMember } from './repair/rebuild-member.ts'
import type { Upkeep } from './upkeep/upkeep.ts'

/** The parts of a member that handle peer traffic. */
export interface PeerTrafficComponents {
  readonly raft: Pick<Raft, 'hears'>
  readonly replication: Replication
  readonly leaderCalls: LeaderCalls
  readonly peerCalls: PeerCalls
  readonly membership: OwnMembership
  readonly identityKeeper: IdentityKeeper
  readonly storeGuard: StoreGuard
  readonly upkeep: Upkeep
  readonly source: RebuildDonorMember
}

/** Routes messages, calls and connection events from peers to the member's parts. */
export function peerEvents(parts: PeerTrafficComponents): PeerTransportHandlers {
  const { raft, replication, leaderCalls, peerCalls, membership, upkeep, source } = parts
  const { identityKeeper, storeGuard } = parts
  const { handover, loop, snapshots } = replication
  return {
    onMessages: (messages) => loop.step(messages),
    onUnreachable: (id) => {
      loop.tell((raft) => raft.reportUnreachable(id))
      handover.unreachable(id)
    },
    onGone: (id) => loop.tell((raft) => raft.reportGone(id)),
    onUndelivered: (messages) => loop.undelivered(messages),
    store: () => identityKeeper.store,
    hasParted: (theirs) => storeGuard.hasParted(theirs),
    onForeign: (member) => storeGuard.met(member),
    introduction: () => membership.introduction(),
    isRemoved: (id) => membership.isRemoved(id),
    hears: (id) => raft.hears(id),
    onRemoved: () => membership.leave(),
    onAsked: (method, question) =>
      method === 'transport/join' ? membership.describe(question) : storeGuard.answer(question),
    onCall: (from, method, body) =>
      upkeep.answer(method, body) ??
      peerCalls.answer(method, body) ??
      answerRebuild(source, from, method) ??
      leaderCalls.answer(method, body),
    onSnapshot: (message, chunks) => snapshots.receive(message, chunks),
  }
}
