import { sleep } from '../../base/index.ts'
import { MembershipError, type Cluster } from '../../state/membership/index.ts'
import { codec } from '../../proto/index.ts'
import type { Introduction } from '../../raft/transport/index.ts'
import type { MembersChanged, MembershipWish } from '../api.ts'
import type { Housekeeper } from '../upkeep/housekeeper.ts'
import { stateMeta } from '../disk/state.ts'
import { Promoter } from './promoter.ts'
import { Reconfigurer, type ReconfigurerHost } from './reconfigurer.ts'

/** A member that was removed lasts so much longer, for answers that are on their way. */
const LEAVE_MS = 500

const questionCodec = codec('etcdserverpb.MemberListRequest')
const listCodec = codec('etcdserverpb.MemberListResponse')

export interface OwnMembershipHost extends ReconfigurerHost {
  readonly keeper: Pick<Housekeeper, 'syncSoon'>
}

/**
 * This member among the others: whom it talks to, what it tells of itself, what it changes about
 * them as the leader, and when it must go.
 */
export class OwnMembership {
  /** Whether it was added as a learner. A copy, since every call asks. */
  learner = false
  /** Whether it has ended. */
  stopped = false
  readonly #host: OwnMembershipHost
  readonly #reconfigurer: Reconfigurer
  readonly #promoter: Promoter
  #leaving = false

  constructor(host: OwnMembershipHost) {
    this.#host = host
    this.#reconfigurer = new Reconfigurer(host)
    this.#promoter = new Promoter({ ...host, loop: host.replication.loop }, (id) =>
      this.#reconfigurer.promote(id),
    )
  }

  /** Changes who is a member, through the leader; see `Member.changeMembers`. */
  change(wish: MembershipWish, signal: AbortSignal): Promise<MembersChanged> {
    return this.#reconfigurer.change(wish, signal)
  }

  /** A heartbeat interval is over. */
  ticked(): void {
    this.#promoter.ticked()
  }

  /** The state has other members than before. */
  changed(): void {
    const { identity, storage, transport } = this.#host
    const self = identity.id
    const cluster = this.#cluster
    const others = cluster.members().filter((member) => member.ID !== self)
    transport.setPeers(others.map(({ ID, peerURLs }) => ({ id: ID, urls: peerURLs })))
    const urls = others.flatMap(({ peerURLs }) => peerURLs)
    storage.voteFile
      .setMembers(stateMeta(storage.state), urls)
      .catch((error: unknown) => this.#host.replication.fatal(error))
    // The state knows it too, should `promises` be lost.
    this.#host.keeper.syncSoon()
    this.learner = cluster.member(self)?.isLearner === true
    if (cluster.isRemoved(self)) this.leave()
  }

  /** Where peers reach this member: as it was told at first, until its record says it. */
  introduction(): Introduction {
    const { identity, options, replication } = this.#host
    const record = this.#cluster.member(identity.id)
    const urls = record?.peerURLs ?? options.initialAdvertisePeerUrls
    return { urls, applied: replication.loop.status.applied }
  }

  /** It was removed: it must not go on and disturb the others. */
  leave(): void {
    if (this.#leaving) return
    this.#leaving = true
    // etcd's words.
    const text = 'the member has been permanently removed from the cluster'
    const error = new MembershipError('removed', text)
    this.#host.world.clock.after(LEAVE_MS, () => {
      // Where it still leads, the others would otherwise have to miss it first.
      void this.#host.replication.handover.run().then(() => this.#host.replication.fatal(error))
    })
  }

  /** Whether an id is a member's, as far as is applied here. */
  isMember(id: bigint): boolean {
    return this.#cluster.member(id) !== undefined
  }

  /** Whether an id was a member's once. */
  isRemoved(id: bigint): boolean {
    return this.#cluster.isRemoved(id)
  }

  /** What who is no member yet needs to know; linearizable: only while there is a quorum. */
  async describe(question: Uint8Array): Promise<Uint8Array> {
    if (questionCodec.decode(question).linearizable) await this.#host.replication.linearizable()
    const { identity, replication } = this.#host
    const { clusterId, id: memberId } = identity
    const header = { clusterId, memberId, raftTerm: replication.loop.status.term }
    return listCodec.encode({ header, members: this.#cluster.members() })
  }

  /** The member ends: nothing more is told. */
  stop(): void {
    this.stopped = true
  }

  /** Resolves once this member has the vote that it was added for; with false if it stops first. */
  async joined(): Promise<boolean> {
    const { options, world } = this.#host
    while (!this.stopped && this.#isJoining()) await sleep(world.clock, options.heartbeatMs)
    return !this.stopped
  }

  get #cluster(): Cluster {
    return this.#host.storage.machine.cluster
  }

  #isJoining(): boolean {
    return this.#cluster.member(this.#host.identity.id)?.joining === true
  }
}
