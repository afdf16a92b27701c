import { NetworkError, sleep, type Clock, KeelsonError } from '../../../base/index.ts'
import type { Codec, Encodable } from '../../../proto/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'
import { MemberError } from '../api.ts'
import { requestTimeoutMs } from '../limits.ts'
import type { MemberContext } from '../context.ts'
import type { Replication } from './replication.ts'

/** The pause between attempts to reach a leader (etcd: 50 ms). */
const RETRY_MS = 50
/** Refusals from a member that is not the leader: the call had no effect. */
const IDLE_REFUSALS: ReadonlySet<string> = new Set(['notLeader', 'noLeader'])
/** Refusals that are retried: the leader is stepping down, or cannot confirm its leadership. */
const PASSING_REFUSALS: ReadonlySet<string> = new Set([
  ...IDLE_REFUSALS,
  'unreachable',
  'leaderChanged',
  'stopped',
  'timeout',
])

/** A call that the leader serves, with its wire encoding. */
export interface RaftLeaderRpc<Request, Reply> {
  readonly name: string
  readonly request: {
    encode(request: Request): Uint8Array
    decode(bytes: Uint8Array): Request
  }
  readonly reply: Codec<Reply>
  /** Accept a leadership proof that is less than half an election timeout old. */
  readonly recentProof?: true
  /** Runs on the leader after it has proved its leadership. */
  readonly answer: (request: Request) => Encodable<Reply> | PromiseLike<Encodable<Reply>>
}

/**
 * Routes calls that only the leader can answer, because only it knows lease deadlines and follower
 * progress. Any member can make them. They are retried while leadership changes.
 */
export class LeaderCalls {
  readonly #self: bigint
  readonly #isLeading: () => boolean
  readonly #transport: PeerTransport
  readonly #replication: Replication
  readonly #identityKeeper: MemberContext['identityKeeper']
  readonly #clock: Clock
  readonly #electionMs: number
  /** The last leadership proof: its term, and its start on the monotonic and wall clocks. */
  #proof = { term: 0, since: -Infinity, wallSince: -Infinity }
  readonly #answers = new Map<string, (body: Uint8Array) => Promise<Uint8Array>>()

  /** `isLeading`: whether this member leads and has applied the entries of all earlier terms. */
  constructor(context: MemberContext, replication: Replication, isLeading: () => boolean) {
    this.#self = context.identity.id
    this.#isLeading = isLeading
    this.#transport = context.transport
    this.#replication = replication
    this.#identityKeeper = context.identityKeeper
    this.#clock = context.deps.clock
    this.#electionMs = context.options.electionMs
  }

  /** Registers a call that this member answers for its peers while it leads. */
  serve<Request, Reply>(question: RaftLeaderRpc<Request, Reply>): void {
    this.#answers.set(question.name, async (body) => {
      await this.#proveLeading(question)
      return question.reply.encode(await question.answer(question.request.decode(body)))
    })
  }

  /** Answers a peer that believes this member is the leader. */
  async answer(name: string, body: Uint8Array): Promise<Uint8Array> {
    const answer = this.#answers.get(name)
    if (answer !== undefined) return answer(body)
    // A store gets its identity once no member runs 0.6.0, which knows only the other code.
    const code = this.#identityKeeper.identity === undefined ? 'notLeader' : 'unknownCall'
    throw new KeelsonError(code, `there is no call named ${name}`)
  }

  /**
   * Returns the leader's answer. A refusal is thrown as it is if this member leads, and as a
   * NetworkError with the refusal's code otherwise. `onLost` is called before a retry if the lost
   * leader may have executed the call.
   */
  async ask<Request, Reply>(
    question: RaftLeaderRpc<Request, Reply>,
    request: Request,
    signal: AbortSignal,
    onLost?: () => void,
  ): Promise<Reply | Encodable<Reply>> {
    const end = this.#clock.now() + requestTimeoutMs({ electionMs: this.#electionMs })
    for (;;) {
      try {
        const { leader } = this.#replication.loop.status
        if (leader === NOBODY) throw new MemberError('noLeader', 'no leader is known')
        if (leader !== this.#self) {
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

  /** A partitioned or paused leader must not renew leases that its successor expires. */
  async #proveLeading({ recentProof }: { readonly recentProof?: true }): Promise<void> {
    const leading = this.#isLeading()
    if (leading && !(recentProof && this.#provenLately())) {
      const since = this.#clock.now()
      const wallSince = this.#clock.wallTime()
      const proof = { term: this.#replication.loop.status.term, since, wallSince }
      await this.#replication.linearizable()
      if (proof.term === this.#replication.loop.status.term) this.#proof = proof
    }
    if (!this.#isLeading()) throw notLeading(leading)
  }

  /**
   * Also requires that all committed entries are applied, such as a grant seen on another member.
   */
  #provenLately(): boolean {
    const { applied, commit, term } = this.#replication.loop.status
    const { since, term: provenIn, wallSince } = this.#proof
    // The monotonic clock stops while a machine is suspended, so check the wall clock too.
    const passed = [this.#clock.now() - since, Math.abs(this.#clock.wallTime() - wallSince)]
    const lately = Math.max(...passed) < this.#electionMs / 2
    return lately && term === provenIn && applied >= commit
  }
}

/** The refusal of a member that is not the leader, or that lost leadership during the call. */
export function notLeading(before: boolean): MemberError {
  return new MemberError('notLeader', `this member ${before ? 'no longer leads' : 'does not lead'}`)
}

/** The code of a local or remote refusal; undefined if a retry is pointless. */
function refusalOf(error: unknown): string | undefined {
  // A local `stopped` means that this member is shutting down.
  if (error instanceof MemberError) return error.code === 'stopped' ? undefined : error.code
  if (!(error instanceof NetworkError)) return undefined
  return error.code === 'unreachable' ? error.code : error.peerCode
}
