import {
  bytesToLatin1,
  EMPTY_BYTES,
  encodeJson,
  NetworkError,
  timeLimit,
  type Clock,
} from '../../../base/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'

const ANSWER_MS = 2000

/** A call that any member may answer. Its question and its answer are JSON, or nothing. */
export interface PeerCall<Question extends object | void, Answer extends object | void> {
  readonly name: string
  /** Only for the compiler. */
  readonly types?: (question: Question) => Answer
}

type Handler = (body: Uint8Array) => Promise<Uint8Array>

/** Whether a peer has refused a {@link PeerCall} because it serves none of that name. */
export function isUnknownCall(error: unknown): boolean {
  // A member of 0.6.0 gives the second code, which no such call has another reason for.
  return (
    error instanceof NetworkError && ['unknownCall', 'notLeader'].includes(error.peerCode ?? '')
  )
}

/** Rejects with a NetworkError, which has a `peerCode` if the peer has refused. */
export async function askPeer<Question extends object | void, Answer extends object | void>(
  transport: Pick<PeerTransport, 'call'>,
  peer: bigint,
  call: PeerCall<Question, Answer>,
  question: Question,
  signal: AbortSignal,
): Promise<Answer> {
  return decode(await transport.call(peer, call.name, encode(question), signal)) as Answer
}

/** The calls that this member answers and makes, over the members' own connections. */
export class PeerCalls {
  readonly #transport: PeerTransport
  readonly #clock: Clock
  readonly #answers = new Map<string, Handler>()
  readonly #onServed = new Map<string, (answer: Handler) => void>()

  /** A call of a name in `later` waits until that name is served, instead of being refused. */
  constructor(transport: PeerTransport, clock: Clock, later: readonly string[] = []) {
    this.#transport = transport
    this.#clock = clock
    for (const name of later) {
      const served = new Promise<Handler>((resolve) => this.#onServed.set(name, resolve))
      this.#answers.set(name, async (body) => (await served)(body))
    }
  }

  serve<Question extends object | void, Answer extends object | void>(
    { name }: PeerCall<Question, Answer>,
    answer: (question: Question) => NoInfer<Answer> | Promise<NoInfer<Answer>>,
  ): void {
    const handler: Handler = async (body) => encode(await answer(decode(body) as Question))
    this.#answers.set(name, handler)
    this.#onServed.get(name)?.(handler)
  }

  /** Undefined if nothing serves that name. */
  answer(name: string, body: Uint8Array): Promise<Uint8Array> | undefined {
    return this.#answers.get(name)?.(body)
  }

  /** As {@link askPeer}. Without a signal, it rejects if no answer has come after `ANSWER_MS`. */
  async ask<Question extends object | void, Answer extends object | void>(
    peer: bigint,
    call: PeerCall<Question, Answer>,
    question: NoInfer<Question>,
    signal?: AbortSignal,
  ): Promise<Answer> {
    if (signal !== undefined) return askPeer(this.#transport, peer, call, question, signal)
    using limit = timeLimit(this.#clock, ANSWER_MS)
    try {
      return await askPeer(this.#transport, peer, call, question, limit.signal)
    } catch (error) {
      throw limit.signal.aborted ? new Error(`it gave no answer in ${ANSWER_MS / 1000} s`) : error
    }
  }
}

function encode(value: object | void): Uint8Array {
  return value ? encodeJson(value) : EMPTY_BYTES
}

function decode(body: Uint8Array): unknown {
  return body.length === 0 ? undefined : JSON.parse(bytesToLatin1(body))
}
