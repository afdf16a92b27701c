import { NetworkError, type Clock } from '../../../base/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'

const ANSWER_MS = 2000

type RaftPeerRpcHandler = (body: Uint8Array) => Promise<Uint8Array>

/** Whether a peer has refused a call because it serves none of that name. */
export function isUnknownCall(error: unknown): boolean {
  return error instanceof NetworkError && error.peerCode === 'notLeader'
}

/** Asks a peer, and rejects if it has not answered after `ANSWER_MS`. */
export async function askInTime(
  clock: Pick<Clock, 'after'>,
  ask: (signal: AbortSignal) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const limit = new AbortController()
  const timer = clock.after(ANSWER_MS, () => limit.abort())
  try {
    return await ask(limit.signal)
  } catch (error) {
    throw limit.signal.aborted ? new Error(`it gave no answer in ${ANSWER_MS / 1000} s`) : error
  } finally {
    timer.cancel()
  }
}

/** Named calls that any member answers, over the members' own connections. */
export class PeerCalls {
  readonly #transport: PeerTransport
  readonly #answers = new Map<string, RaftPeerRpcHandler>()
  readonly #onServed = new Map<string, (answer: RaftPeerRpcHandler) => void>()

  /** A call of a name in `later` waits until that name is served, instead of being refused. */
  constructor(transport: PeerTransport, later: readonly string[] = []) {
    this.#transport = transport
    for (const name of later) {
      const served = new Promise<RaftPeerRpcHandler>((resolve) => this.#onServed.set(name, resolve))
      this.#answers.set(name, async (body) => (await served)(body))
    }
  }

  serve(name: string, answer: RaftPeerRpcHandler): void {
    this.#answers.set(name, answer)
    this.#onServed.get(name)?.(answer)
  }

  /** Undefined if nothing serves that name. */
  answer(name: string, body: Uint8Array): Promise<Uint8Array> | undefined {
    return this.#answers.get(name)?.(body)
  }

  /** Rejects with a NetworkError, which has a `peerCode` if the peer has refused. */
  ask(peer: bigint, name: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    return this.#transport.call(peer, name, body, signal)
  }
}
