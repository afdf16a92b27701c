import { NetworkError } from '../../base/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'

type Answer = (body: Uint8Array) => Promise<Uint8Array>

/** Whether a peer has refused a call because it serves none of that name, as an older one does. */
export function isUnknownCall(error: unknown): boolean {
  return error instanceof NetworkError && error.peerCode === 'notLeader'
}

/** Named calls that any member answers, over the members' own connections. */
export class PeerCalls {
  readonly #transport: PeerTransport
  readonly #answers = new Map<string, Answer>()

  constructor(transport: PeerTransport) {
    this.#transport = transport
  }

  serve(name: string, answer: Answer): void {
    this.#answers.set(name, answer)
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
