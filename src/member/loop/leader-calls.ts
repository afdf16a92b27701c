import { NetworkError, sleep, type Clock } from '../../base/index.ts'
import type { Codec, Encodable } from '../../proto/index.ts'
import { NOBODY } from '../../raft/core/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'
import { MemberError } from '../api.ts'
import { requestTimeoutMs } from '../limits.ts'
import type { MemberContext } from '../context.ts'
import type { Replication } from './replication.ts'

/** Between two tries to find a leader that answers (etcd: 50 ms). */
const RETRY_MS = 50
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

/**
 * What only the leader can answer, since it alone knows the deadlines of leases and how far the
 * others are: asked of it from any member, tried again while leadership moves.
 */
export class LeaderCalls {
  readonly #self: bigint
  readonly #isLeading: () => boolean
  readonly #transport: PeerTransport
  readonly #replication: Replication
  readonly #clock: Clock
  readonly #electionMs: number
  /** The last proof that this member leads: in which term, and when it began, by both clocks. */
  #proof = { term: 0, since: -Infinity, wallSince: -Infinity }
  readonly #answers = new Map<string, (body: Uint8Array) => Promise<Uint8Array>>()

  /** `isLeading`: whether this member leads and has applied the entries of all earlier terms. */
  constructor(context: MemberContext, replication: Replication, isLeading: () => boolean) {
    this.#self = context.identity.id
    this.#isLeading = isLeading
    this.#transport = context.transport
    this.#replication = replication
    this.#clock = context.world.clock
    this.#electionMs = context.options.electionMs
  }

  /** Has this member answer a question of its peers while it leads. */
  serve<Request, Reply>(question: LeaderQuestion<Request, Reply>): void {
    this.#answers.set(question.name, async (body) => {
      await this.#proveLeading(question)
      return question.reply.encode(await question.answer(question.request.decode(body)))
    })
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

  /** A leader that was cut off or paused must not keep leases alive that its successor ends. */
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

  /** It also knows all that any member may have told of, as the grant of a lease. */
  #provenLately(): boolean {
    const { applied, commit, term } = this.#replication.loop.status
    const { since, term: provenIn, wallSince } = this.#proof
    // While a machine is suspended its monotonic clock stands still; the other one tells.
    const passed = [this.#clock.now() - since, Math.abs(this.#clock.wallTime() - wallSince)]
    const lately = Math.max(...passed) < this.#electionMs / 2
    return lately && term === provenIn && applied >= commit
  }
}

/** The refusal of a member that is not the leader, or that lost leadership during the call. */
export function notLeading(before: boolean): MemberError {
  return new MemberError('notLeader', `this member ${before ? 'no longer leads' : 'does not lead'}`)
}

/** The code of a refusal, here or there; undefined where nobody else is to be asked. */
function refusalOf(error: unknown): string | undefined {
  // This member itself ends.
  if (error instanceof MemberError) return error.code === 'stopped' ? undefined : error.code
  if (!(error instanceof NetworkError)) return undefined
  return error.code === 'unreachable' ? error.code : error.peerCode
}
