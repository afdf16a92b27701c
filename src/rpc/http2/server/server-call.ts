import type { LaterListener } from '../../../base/index.ts'
import type { RpcCallContext, ReplySink } from '../../handler.ts'
import { streamQueueBytesMax } from '../../limits.ts'
import type { RpcError } from '../../status.ts'
import type { HeaderBlock } from '../frames/header-block.ts'
import type { HpackHeaderField } from '../hpack/field.ts'
import { metadataOf } from '../metadata.ts'
import type { MessageQueue } from '../message-queue.ts'
import type { RpcRoute } from '../../route.ts'
import { Http2Stream } from '../http2-stream.ts'

/** Receives the events of a request that is not gRPC. */
export interface NonGrpcRequestEvents {
  /** Part of the body. The bytes are valid only during the call. */
  onData(bytes: Buffer): void
  /** The body is complete. */
  onWhole(): void
  /** Some of the queued response has been sent. */
  onRoom(): void
  /** The client has reset the stream or disconnected. */
  onGone(): void
}

/** A call's handler, or the error that refuses it before any message. */
export type RpcRouteOrRefusal = RpcRoute | { readonly type: 'refused'; readonly error: RpcError }

/** What a call needs of the connection that carries it. */
export interface ServerCallConnection {
  readonly peer: string
  readonly commonName: string | undefined
  readonly isTrusted: boolean
  /** Sends one reply, preceded by the response headers if they are still unsent. */
  sendReply(call: ServerCall, reply: Uint8Array): void
  /** Like `sendReply`, but encodes the reply. Throws RpcError if encoding fails. */
  encodeReply(call: ServerCall, reply: unknown): void
  /** Completes a unary call with its handler's reply. */
  answer(call: ServerCall, reply: unknown): void
  /** A handler has failed. */
  fail(call: ServerCall, error: unknown): void
}

/** One server call: the handler's context and the connection's stream state. */
export class ServerCall
  extends Http2Stream
  implements RpcCallContext, ReplySink<unknown>, LaterListener<unknown>
{
  readonly route: RpcRouteOrRefusal
  readonly fields: readonly HpackHeaderField[]
  readonly encoding: string | undefined
  readonly headBytes: number
  /** Requests of a streaming call. */
  requests: MessageQueue | undefined = undefined
  /** A unary call's one message, and whether it has come. */
  request: unknown = undefined
  requested = false
  /** Whether the response headers have been sent. */
  headed = false
  /** Whether the status is decided. It may not have been sent yet. */
  ended = false
  /** A reply in pieces has begun, and its last piece has not been queued. */
  inMessage = false
  /** Window credit held back until the handler catches up. */
  withheld = 0
  /** The handler of a request that is not gRPC. */
  plain: NonGrpcRequestEvents | undefined = undefined
  deadline: NodeJS.Timeout | undefined = undefined
  /** Called with the abort reason. Cheaper than a listener on `signal`. */
  onAbort: ((reason: RpcError) => void) | undefined = undefined
  readonly #carrier: ServerCallConnection
  #aborter: AbortController | undefined
  #reason: RpcError | undefined
  #metadata: ReadonlyMap<string, string> | undefined
  #waiters: (() => void)[] | undefined

  constructor(
    id: number,
    sendWindow: number,
    carrier: ServerCallConnection,
    route: RpcRouteOrRefusal,
    { fields, listBytes, request }: HeaderBlock,
  ) {
    super(id, sendWindow)
    this.#carrier = carrier
    this.route = route
    this.fields = fields
    this.headBytes = listBytes
    this.encoding = request?.encoding
    this.contentLength = request?.contentLength
  }

  get peer(): string {
    return this.#carrier.peer
  }

  get commonName(): string | undefined {
    return this.#carrier.commonName
  }

  get isTrusted(): boolean {
    return this.#carrier.isTrusted
  }

  /** Created lazily, because most calls never use it. */
  get signal(): AbortSignal {
    if (this.#aborter === undefined) {
      this.#aborter = new AbortController()
      if (this.#reason !== undefined) this.#aborter.abort(this.#reason)
    }
    return this.#aborter.signal
  }

  get metadata(): ReadonlyMap<string, string> {
    this.#metadata ??= metadataOf(this.fields)
    return this.#metadata
  }

  hasMetadata(name: string): boolean {
    for (const field of this.fields) if (field.name === name) return true
    return false
  }

  get aborted(): boolean {
    return this.#reason !== undefined
  }

  onValue(reply: unknown): void {
    this.#carrier.answer(this, reply)
  }

  onError(error: unknown): void {
    this.#carrier.fail(this, error)
  }

  send(reply: unknown): boolean {
    if (this.ended || this.closed) return false
    this.#carrier.encodeReply(this, reply)
    return this.queuedBytes <= streamQueueBytesMax
  }

  sendEncoded(reply: Uint8Array): boolean {
    if (this.ended || this.closed) return false
    this.#carrier.sendReply(this, reply)
    return this.queuedBytes <= streamQueueBytesMax
  }

  drained(): Promise<void> {
    if (this.ended || this.closed || this.queuedBytes <= streamQueueBytesMax) {
      return Promise.resolve()
    }
    return new Promise((resolve) => (this.#waiters ??= []).push(resolve))
  }

  /** Resolves `drained()` once the queue is down to half its limit or the call has ended. */
  wake(): void {
    const waiters = this.#waiters
    if (waiters === undefined) return
    const open = !this.ended && !this.closed
    if (open && this.queuedBytes > streamQueueBytesMax / 2) return
    this.#waiters = undefined
    for (const wake of waiters) wake()
  }

  /** Aborts the handler and drops its unread requests. */
  abort(reason: RpcError): void {
    this.#reason ??= reason
    this.onAbort?.(reason)
    this.requests?.clear()
    this.requests?.end(reason)
    this.#aborter?.abort(reason)
    this.wake()
  }
}
