import { RpcError } from '../status.ts'

/** The overhead charged per queued request, so that empty messages count too. */
export const MESSAGE_COST_BYTES = 128

/** Bounds one connection's received but unconsumed bytes, in partial and complete messages. */
export class ReceiveBudget {
  readonly #bytesMax: number
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Throws RpcError `ResourceExhausted` over the limit, which fails the calling stream. */
  take(count: number): void {
    if (this.#bytes + count > this.#bytesMax) {
      throw new RpcError(
        'ResourceExhausted',
        'too many request bytes are queued on this connection',
      )
    }
    this.#bytes += count
  }

  give(count: number): void {
    this.#bytes -= count
  }
}
