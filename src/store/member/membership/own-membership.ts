import { sleep } from '../../../base/index.ts'
import { MembershipError, type ClusterMembership } from '../../state/membership/index.ts'
import { codec } from '../../../proto/index.ts'
import type { PeerIntroduction } from '../../raft/transport/index.ts'
import type { MembersChanged, MembershipRequest } from '../api.ts'
import { stateMeta } from '../disk/state.ts'
import { LearnerPromoter } from './learner-promoter.ts'
import { Reconfigurer, type MembershipChangerHost } from './reconfigurer.ts'

/** How long a removed member keeps running, so that replies in flight are delivered. */
const LEAVE_MS = 500

const questionCodec = codec('etcdserverpb.MemberListRequest')
const descriptionCodec = codec('keelson.peer.ClusterDescription')

export interface MembershipManagerHost extends MembershipChangerHost {
  /** Queues a synced flush of the state. */
  readonly keeper: { syncSoon(): void }
}

/**
 * This member's view of the cluster: it maintains the peer list, answers peers' questions, makes
 * membership changes as leader, and stops the member when it is removed.
 */
export class OwnMembership {
  /** Whether this member was added as a learner. Cached, because every call checks it. */
  learner = false
  /** Whether the member has stopped. */
  stopped = false
  readonly #host: MembershipManagerHost
  readonly #reconfigurer: Reconfigurer
  readonly #promoter: LearnerPromoter
  #leaving = false

  constructor(host: MembershipManagerHost) {
    this.#host = host
    this.#reconfigurer = new Reconfigurer(host)
    this.#promoter = new LearnerPromoter({ ...host, loop: host.replication.loop }, (id) =>
      this.#reconfigurer.promote(id),
    )
  }

  /** Changes the membership through the leader; see `Member.changeMembers`. */
  change(request: MembershipRequest, signal: AbortSignal): Promise<MembersChanged> {
    return this.#reconfigurer.change(request, signal)
  }

  /** Called once per heartbeat interval. */
  ticked(): void {
    this.#promoter.ticked()
  }

  /** Called when the membership in the state has changed. */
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
    // Sync the state too, in case the vote file is lost.
    this.#host.keeper.syncSoon()
    this.learner = cluster.member(self)?.isLearner === true
    if (cluster.isRemoved(self)) this.leave()
  }

  /** This member's peer URLs (from the flags until it has a record), and what it has applied. */
  introduction(): PeerIntroduction {
    const { identity, options, replication, storage } = this.#host
    const record = this.#cluster.member(identity.id)
    const urls = record?.peerURLs ?? options.initialAdvertisePeerUrls
    return { urls, applied: replication.loop.status.applied, history: storage.machine.termHistory }
  }

  /** Stops this member after its removal, so that it does not disturb the others. */
  leave(): void {
    if (this.#leaving) return
    this.#leaving = true
    // etcd's words.
    const text = 'the member has been permanently removed from the cluster'
    const error = new MembershipError('removed', text)
    this.#host.deps.clock.after(LEAVE_MS, () => {
      // A leader hands over first, which saves the others an election timeout.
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

  /** The member list for a joining member. A linearizable request needs a quorum. */
  async describe(question: Uint8Array): Promise<Uint8Array> {
    if (questionCodec.decode(question).linearizable) await this.#host.replication.linearizable()
    const { identity, identityKeeper, replication } = this.#host
    const { clusterId, id: memberId } = identity
    const header = { clusterId, memberId, raftTerm: replication.loop.status.term }
    const store = identityKeeper.identity ? JSON.stringify(identityKeeper.identity) : ''
    return descriptionCodec.encode({ header, members: this.#cluster.members(), store })
  }

  /** Ends the wait in `joined`. */
  stop(): void {
    this.stopped = true
  }

  /** Resolves with true once this member has finished joining, or false if it stops first. */
  async joined(): Promise<boolean> {
    const { options, deps } = this.#host
    while (!this.stopped && this.#isJoining()) await sleep(deps.clock, options.heartbeatMs)
    return !this.stopped
  }

  get #cluster(): ClusterMembership {
    return this.#host.storage.machine.cluster
  }

  #isJoining(): boolean {
    return this.#cluster.member(this.#host.identity.id)?.joining === true
  }
}
