import { latin1ToBytes, NetworkError, TimeSlicer, type Later } from '../../../base/index.ts'
import {
  codec,
  type Encodable,
  type Init,
  type LeaseCheckpoint,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
} from '../../../proto/index.ts'
import type { ApplyReply } from '../../state/apply/index.ts'
import { LeaseError } from '../../state/lease/index.ts'
import type { Caller, Member } from '../api.ts'
import type { MemberContext } from '../context.ts'
import { notLeading, type LeaderCalls, type RaftLeaderRpc } from '../loop/leader-calls.ts'
import { BACKGROUND_CALLER, RootCaller } from '../loop/root-call.ts'
import { LeaseExpiry } from './lease-expiry.ts'

/** How many keys of a lease are listed before yielding to the event loop. */
const KEYS_AT_ONCE = 1000

type LeaseTtlServiceHost = Pick<Member, 'propose' | 'term'>

/**
 * The lease operations that need deadlines: expiry, renewal and time to live. Only the leader
 * tracks deadlines, so other members forward these calls to it.
 */
export class Leases {
  readonly expiry: LeaseExpiry
  readonly #context: MemberContext
  readonly #member: LeaseTtlServiceHost
  readonly #leaderCalls: LeaderCalls
  readonly #turns: TimeSlicer

  readonly #renewal: RaftLeaderRpc<LeaseKeepAliveRequest, LeaseKeepAliveResponse> = {
    name: 'lease/renew',
    request: codec('etcdserverpb.LeaseKeepAliveRequest'),
    reply: codec('etcdserverpb.LeaseKeepAliveResponse'),
    // A successor is elected after the proof, and gives each lease without a checkpoint its full
    // TTL plus an election timeout. So it honours a renewal made within that time of the proof.
    recentProof: true,
    answer: ({ ID }) => this.#answerRenewal(ID),
  }

  readonly #timeToLive: RaftLeaderRpc<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> = {
    name: 'lease/timeToLive',
    request: codec('etcdserverpb.LeaseTimeToLiveRequest'),
    reply: codec('etcdserverpb.LeaseTimeToLiveResponse'),
    answer: (request) => this.#answerTimeToLive(request),
  }

  constructor(context: MemberContext, member: LeaseTtlServiceHost, leaderCalls: LeaderCalls) {
    const { options, storage, deps } = context
    this.#context = context
    this.#member = member
    this.#leaderCalls = leaderCalls
    this.#turns = new TimeSlicer(deps.clock)
    this.expiry = new LeaseExpiry(deps.clock, deps.log, {
      lessor: () => storage.machine.lessor,
      isHeld: () => storage.machine.move.isUnderWay,
      graceSeconds: options.leaseGraceSeconds,
      revoke: async (ID, signal) => {
        await member.propose(
          { leaseRevoke: { ID }, expiry: {} },
          new RootCaller(signal, storage.machine.auth),
        )
      },
      checkpoint: options.leaseCheckpoint
        ? (due, caller) => this.#checkpoint(due, caller)
        : undefined,
    })
    leaderCalls.serve(this.#renewal)
    leaderCalls.serve(this.#timeToLive)
  }

  /** Renews a lease and returns its TTL in seconds. Throws LeaseError `notFound`. */
  async renew(id: bigint, signal: AbortSignal): Promise<number> {
    try {
      const { TTL = 0 } = await this.#leaderCalls.ask(this.#renewal, { ID: id }, signal)
      return TTL
    } catch (error) {
      if (!(error instanceof NetworkError) || error.peerCode !== 'notFound') throw error
      throw new LeaseError('notFound', 'the lease does not exist')
    }
  }

  timeToLive(
    id: bigint,
    keys: boolean,
    signal: AbortSignal,
  ): Promise<Encodable<LeaseTimeToLiveResponse>> {
    return this.#leaderCalls.ask(this.#timeToLive, { ID: id, keys }, signal)
  }

  /** Replicates the remaining TTLs of leases for the next leader; 0 means the full TTL. */
  #checkpoint(checkpoints: readonly Init<LeaseCheckpoint>[], caller: Caller): Later<ApplyReply> {
    return this.#member.propose({ leaseCheckpoint: { checkpoints } }, caller)
  }

  #answerRenewal(
    ID: bigint,
  ): Encodable<LeaseKeepAliveResponse> | Later<Encodable<LeaseKeepAliveResponse>> {
    const { storage, deps } = this.#context
    const term = this.#member.term()
    const { checkpointed, ttl: TTL } = storage.machine.lessor.renew(ID, deps.clock.now())
    if (!checkpointed) return { ID, TTL }
    // Clear the checkpoint, or the next leader would expire the lease at its old deadline.
    return this.#checkpoint([{ ID, remainingTTL: 0 }], BACKGROUND_CALLER).map(() => {
      // A leader that took over before this entry still has the old deadline: renew there.
      if (!this.expiry.leading || this.#member.term() !== term) throw notLeading(true)
      return { ID, TTL }
    })
  }

  async #answerTimeToLive({
    ID,
    keys,
  }: LeaseTimeToLiveRequest): Promise<Encodable<LeaseTimeToLiveResponse>> {
    const { storage, deps } = this.#context
    const { lessor } = storage.machine
    const grantedTTL = lessor.grantedTtl(ID)
    if (grantedTTL === undefined) return { ID, TTL: -1 }
    const answer = { ID, TTL: lessor.remaining(ID, deps.clock.now()), grantedTTL }
    if (!keys) return answer
    const attached: Uint8Array[] = []
    for (const key of lessor.keysNow(ID)) {
      attached.push(latin1ToBytes(key))
      if (attached.length % KEYS_AT_ONCE === 0) await this.#turns.next()
    }
    return { ...answer, keys: attached }
  }
}
