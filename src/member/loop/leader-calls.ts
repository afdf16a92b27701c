import {
  latin1ToBytes,
  NetworkError,
  sleep,
  Turns,
  type Clock,
  type Later,
} from '../../base/index.ts'
import { LeaseError, type Lessor } from '../../state/lease/index.ts'
import {
  codec,
  type Codec,
  type Encodable,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
} from '../../proto/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'
import { MemberError } from '../api.ts'
import { requestTimeoutMs } from '../limits.ts'
import type { MemberOptions, World } from '../options.ts'
import type { RaftLoop } from './raft-loop.ts'
import type { Upkeep } from '../upkeep/upkeep.ts'

/** Between two tries to find a leader that answers (etcd: 50 ms). */
const RETRY_MS = 50
/** Keys of a lease that are told in one slice. */
const KEYS_AT_ONCE = 1000
/** Of who does not lead: nothing was done. */
const IDLE_REFUSALS: ReadonlySet<string> = new Set(['notLeader', 'noLeader'])
/** Of a leader that is going, or cannot prove any more that it leads. */
const PASSING_REFUSALS: ReadonlySet<string> = new Set([
  ...IDLE_REFUSALS,
  'unreachable',
  'leaderChanged',
  'stopped',
  'timeout',
])

/** A question as its asker has it, and as it travels to another member. */
export interface LeaderQuestion<Request, Reply> {
  readonly name: string
  readonly request: {
    encode(request: Request): Uint8Array
    decode(bytes: Uint8Array): Request
  }
  readonly reply: Codec<Reply>
  /** A proof within half an election timeout before will do. */
  readonly recentProof?: true
  /** What a leader says that has just proved that it leads. */
  readonly answer: (request: Request) => Encodable<Reply> | PromiseLike<Encodable<Reply>>
}

export interface LeaderCallsHost {
  readonly identity: { readonly id: bigint }
  readonly lessor: Lessor
  /** Whether this member keeps the deadlines now. */
  readonly leading: boolean
  leader(): bigint
  linearizable(): Later<void>
  readonly upkeep: Pick<Upkeep, 'checkpointLeases'>
}

export interface LeaderCallsParts {
  readonly world: Pick<World, 'clock'>
  readonly options: Pick<MemberOptions, 'electionMs'>
  readonly transport: PeerTransport
  readonly loop: Pick<RaftLoop, 'status'>
}

/**
 * What only the leader can answer, since it alone knows the deadlines of leases and how far the
 * others are: asked of it from any member, tried again while leadership moves.
 */
export class LeaderCalls {
  readonly #host: LeaderCallsHost
  readonly #transport: PeerTransport
  readonly #loop: LeaderCallsParts['loop']
  readonly #clock: Clock
  readonly #turns: Turns
  readonly #electionMs: number
  /** The last proof that this member leads: in which term, and when it began, by both clocks. */
  #proof = { term: 0, since: -Infinity, wallSince: -Infinity }
  readonly #answers = new Map<string, (body: Uint8Array) => Promise<Uint8Array>>()
  readonly #renewal: LeaderQuestion<LeaseKeepAliveRequest, LeaseKeepAliveResponse> = {
    name: 'lease/renew',
    request: codec('etcdserverpb.LeaseKeepAliveRequest'),
    reply: codec('etcdserverpb.LeaseKeepAliveResponse'),
    // Who succeeds this member does so after the proof, and gives each lease that has no checkpoint
    // its whole time and an election timeout: a renewal less than that after the proof is kept.
    recentProof: true,
    answer: ({ ID }) => {
      const { term } = this.#loop.status
      const { checkpointed, ttl: TTL } = this.#host.lessor.renew(ID, this.#clock.now())
      if (!checkpointed) return { ID, TTL }
      // The next leader must not end it by the deadline that it had.
      const whole = { ID, remainingTTL: 0 }
      return this.#host.upkeep.checkpointLeases([whole]).map(() => {
        // One that led before it heard of this goes on with that deadline: it is to be asked.
        if (!this.#host.leading || this.#loop.status.term !== term) throw notLeading(true)
        return { ID, TTL }
      })
    },
  }
  readonly #timeToLive: LeaderQuestion<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> = {
    name: 'lease/timeToLive',
    request: codec('etcdserverpb.LeaseTimeToLiveRequest'),
    reply: codec('etcdserverpb.LeaseTimeToLiveResponse'),
    answer: (request) => this.#answerTimeToLive(request),
  }

  constructor(host: LeaderCallsHost, { loop, options, transport, world }: LeaderCallsParts) {
    this.#host = host
    this.#transport = transport
    this.#loop = loop
    this.#clock = world.clock
    this.#turns = new Turns(world.clock)
    this.#electionMs = options.electionMs
    this.serve(this.#renewal)
    this.serve(this.#timeToLive)
  }

  /** Has this member answer a question of its peers while it leads. */
  serve<Request, Reply>(question: LeaderQuestion<Request, Reply>): void {
    this.#answers.set(question.name, async (body) => {
      await this.#proveLeading(question)
      return question.reply.encode(await question.answer(question.request.decode(body)))
    })
  }

  /** The renewed time to live, in seconds. Throws LeaseError `notFound`. */
  async renew(id: bigint, signal: AbortSignal): Promise<number> {
    try {
      const { TTL = 0 } = await this.ask(this.#renewal, { ID: id }, signal)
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
    return this.ask(this.#timeToLive, { ID: id, keys }, signal)
  }

  /** Answers a peer that took this member for the leader. */
  async answer(name: string, body: Uint8Array): Promise<Uint8Array> {
    const answer = this.#answers.get(name)
    if (answer === undefined) throw new MemberError('notLeader', `there is no call named ${name}`)
    return answer(body)
  }

  /**
   * The leader's answer. Fails with its refusal when this member leads, and with a NetworkError
   * that has the refusal's code when another does. `onLost` is told of a leader that may have done
   * what it was asked for, and was lost before it said so: the next one is asked.
   */
  async ask<Request, Reply>(
    question: LeaderQuestion<Request, Reply>,
    request: Request,
    signal: AbortSignal,
    onLost?: () => void,
  ): Promise<Reply | Encodable<Reply>> {
    const end = this.#clock.now() + requestTimeoutMs({ electionMs: this.#electionMs })
    for (;;) {
      try {
        const leader = this.#host.leader()
        if (leader === NOBODY) throw new MemberError('noLeader', 'no leader is known')
        if (leader !== this.#host.identity.id) {
          const body = question.request.encode(request)
          const reply = await this.#transport.call(leader, question.name, body, signal)
          return question.reply.decode(reply)
        }
        await this.#proveLeading(question)
        return await question.answer(request)
      } catch (error) {
        const refusal = refusalOf(error)
        if (refusal === undefined || !PASSING_REFUSALS.has(refusal)) throw error
        if (!IDLE_REFUSALS.has(refusal)) onLost?.()
        if (this.#clock.now() >= end) throw new MemberError('timeout', 'no leader answered in time')
      }
      await sleep(this.#clock, RETRY_MS, signal)
    }
  }

  /** A lease may have a great many keys: others have their turn in between. */
  async #answerTimeToLive({
    ID,
    keys,
  }: LeaseTimeToLiveRequest): Promise<Encodable<LeaseTimeToLiveResponse>> {
    const { lessor } = this.#host
    const grantedTTL = lessor.grantedTtl(ID)
    if (grantedTTL === undefined) return { ID, TTL: -1 }
    const answer = { ID, TTL: lessor.remaining(ID, this.#clock.now()), grantedTTL }
    if (!keys) return answer
    const attached: Uint8Array[] = []
    for (const key of lessor.keysNow(ID)) {
      attached.push(latin1ToBytes(key))
      if (attached.length % KEYS_AT_ONCE === 0) await this.#turns.next()
    }
    return { ...answer, keys: attached }
  }

  /** A leader that was cut off or paused must not keep leases alive that its successor ends. */
  async #proveLeading({ recentProof }: { readonly recentProof?: true }): Promise<void> {
    const { leading } = this.#host
    if (leading && !(recentProof && this.#provenLately())) {
      const since = this.#clock.now()
      const wallSince = this.#clock.wallTime()
      const proof = { term: this.#loop.status.term, since, wallSince }
      await this.#host.linearizable()
      if (proof.term === this.#loop.status.term) this.#proof = proof
    }
    if (!this.#host.leading) throw notLeading(leading)
  }

  /** It also knows all that any member may have told of, as the grant of a lease. */
  #provenLately(): boolean {
    const { applied, commit, term } = this.#loop.status
    const { since, term: provenIn, wallSince } = this.#proof
    // While a machine is suspended its monotonic clock stands still; the other one tells.
    const passed = [this.#clock.now() - since, Math.abs(this.#clock.wallTime() - wallSince)]
    const lately = Math.max(...passed) < this.#electionMs / 2
    return lately && term === provenIn && applied >= commit
  }
}

function notLeading(before: boolean): MemberError {
  return new MemberError('notLeader', `this member ${before ? 'no longer leads' : 'does not lead'}`)
}

/** The code of a refusal, here or there; undefined where nobody else is to be asked. */
function refusalOf(error: unknown): string | undefined {
  // This member itself ends.
  if (error instanceof MemberError) return error.code === 'stopped' ? undefined : error.code
  if (!(error instanceof NetworkError)) return undefined
  return error.code === 'unreachable' ? error.code : error.peerCode
}
