import { deferred, Later } from '../../base/index.ts'
import { EncodedPieces } from '../encoded-pieces.ts'
import { MessageQueue } from '../http2/message-queue.ts'
import { streamQueueBytesMax, streamWindowBytes } from '../limits.ts'
import type { RpcError } from '../status.ts'
import { RECORD_BYTES } from './batch.ts'
import type { Outbox } from './outbox.ts'
import { Up } from './records.ts'

/** Credit is batched up to this many bytes, to avoid a record per reply. */
const CREDIT_BYTES = streamQueueBytesMax / 4

const NOTHING = new Uint8Array(0)

/** The connection thread's view of a call that the member serves. */
export interface ForwardedCall {
  /** A nonzero `length` marks a piece of a reply of that total size. */
  reply(bytes: Uint8Array, length: number): void
  /** `error` is undefined for OK. */
  end(error: RpcError | undefined): void
  credit(bytes: number): void
}

/** A unary call. A large reply arrives in pieces, at the pace of its connection. */
export class ForwardedUnary
  extends Later<Uint8Array | EncodedPieces<unknown>>
  implements ForwardedCall
{
  readonly #id: number
  readonly #outbox: Outbox
  #whole: Uint8Array = NOTHING
  #pieces: MessageQueue | undefined
  #uncredited = 0

  constructor(id: number, outbox: Outbox) {
    super()
    this.#id = id
    this.#outbox = outbox
  }

  reply(bytes: Uint8Array, length: number): void {
    if (length === 0) {
      this.#whole = bytes
      return
    }
    if (this.#pieces === undefined) {
      this.#pieces = new MessageQueue((taken) => this.#taken(taken))
      this.settle(new EncodedPieces(length, this.#pieces as AsyncIterable<Uint8Array>))
    }
    this.#pieces.push(bytes, bytes.length + RECORD_BYTES)
  }

  end(error: RpcError | undefined): void {
    if (this.#pieces !== undefined) this.#pieces.end(error)
    else if (error !== undefined) this.fail(error)
    else this.settle(this.#whole)
  }

  credit(): void {}

  #taken(bytes: number): void {
    this.#uncredited += bytes
    if (this.#uncredited < CREDIT_BYTES) return
    this.#outbox.record(Up.credit, this.#id, this.#uncredited)
    this.#uncredited = 0
  }
}

/** Where the replies of a stream go. */
export interface ReplyBytes {
  /** Returns false if the sender must await `drained`. */
  sendEncoded(bytes: Uint8Array): boolean
  drained(): Promise<void>
}

/**
 * A streaming call. Each thread sends at most one window ahead of what the other has consumed, so
 * no backlog builds up between them.
 */
export class ForwardedStream implements ForwardedCall {
  readonly #id: number
  readonly #outbox: Outbox
  readonly #replies: ReplyBytes
  readonly #ended = deferred<void>()
  #open = true
  /** Reply bytes not yet credited to the member's thread. */
  #uncredited = 0
  #draining = false
  /** Bytes of requests that the handler has not taken. */
  #untaken = 0
  #goOn: (() => void) | undefined

  constructor(id: number, outbox: Outbox, replies: ReplyBytes) {
    this.#id = id
    this.#outbox = outbox
    this.#replies = replies
  }

  /** Resolves or rejects as the handler does. */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  reply(bytes: Uint8Array): void {
    this.#uncredited += bytes.length + RECORD_BYTES
    if (!this.#replies.sendEncoded(bytes)) void this.#drain()
    else if (!this.#draining && this.#uncredited >= CREDIT_BYTES) this.#giveCredit()
  }

  end(error: RpcError | undefined): void {
    this.#open = false
    this.#goOn?.()
    if (error === undefined) this.#ended.resolve()
    else this.#ended.reject(error)
  }

  credit(bytes: number): void {
    this.#untaken -= bytes
    if (this.#untaken < streamWindowBytes) this.#goOn?.()
  }

  /** Forwards requests with backpressure until they end or the call is aborted. */
  async forward(requests: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const bytes of requests) {
        if (!this.#open) return
        this.#outbox.record(Up.request, this.#id, 0, 0, bytes)
        this.#untaken += bytes.length + RECORD_BYTES
        if (this.#untaken >= streamWindowBytes) {
          await new Promise<void>((resolve) => (this.#goOn = resolve))
        }
      }
    } catch {
      // The abort that ended the iteration has already been forwarded.
      return
    }
    if (this.#open) this.#outbox.record(Up.requestsEnd, this.#id)
  }

  async #drain(): Promise<void> {
    if (this.#draining) return
    this.#draining = true
    await this.#replies.drained()
    this.#draining = false
    this.#giveCredit()
  }

  #giveCredit(): void {
    if (this.#open) this.#outbox.record(Up.credit, this.#id, this.#uncredited)
    this.#uncredited = 0
  }
}
