import type { Listener } from '../../base/index.ts'
import type { CallContext, ReplySink } from '../handler.ts'
import type { MessageQueue } from '../http2/message-queue.ts'
import { streamQueueBytesMax } from '../limits.ts'
import type { Route } from '../route.ts'
import type { RpcError } from '../status.ts'
import type { Origin } from './records.ts'

/** A call's link to its connection thread. */
export interface CallLink {
  /** Sends one reply of a stream. Returns the bytes charged to its queue. */
  sendReply(call: DispatchedCall, reply: unknown): number
  sendBytes(call: DispatchedCall, reply: Uint8Array, length: number): number
  /** Completes a unary call with its handler's reply. */
  answer(call: DispatchedCall, reply: unknown): void
  /** A handler has failed. */
  fail(call: DispatchedCall, error: unknown): void
}

/** The handler's view of a call whose connection is in another thread. */
export class DispatchedCall implements CallContext, ReplySink<unknown>, Listener<unknown> {
  readonly id: number
  readonly route: Route
  /** A streaming call's requests, and the consumed bytes not yet credited to the thread. */
  requests: MessageQueue | undefined = undefined
  uncredited = 0
  /** Whether its status has been sent. */
  ended = false
  queuedBytes = 0
  readonly #link: CallLink
  readonly #origin: Origin
  #aborter: AbortController | undefined
  #reason: RpcError | undefined
  #waiters: (() => void)[] | undefined

  constructor(id: number, route: Route, origin: Origin, link: CallLink) {
    this.id = id
    this.route = route
    this.#origin = origin
    this.#link = link
  }

  get peer(): string {
    return this.#origin.peer
  }

  get commonName(): string | undefined {
    return this.#origin.commonName
  }

  get metadata(): ReadonlyMap<string, string> {
    return this.#origin.metadata
  }

  get aborted(): boolean {
    return this.#reason !== undefined
  }

  /** Created lazily, because most calls never use it. */
  get signal(): AbortSignal {
    if (this.#aborter === undefined) {
      this.#aborter = new AbortController()
      if (this.#reason !== undefined) this.#aborter.abort(this.#reason)
    }
    return this.#aborter.signal
  }

  onValue(reply: unknown): void {
    this.#link.answer(this, reply)
  }

  onError(error: unknown): void {
    this.#link.fail(this, error)
  }

  send(reply: unknown): boolean {
    return this.#closed ? false : this.#sent(this.#link.sendReply(this, reply))
  }

  /** A nonzero `length` marks a piece of a reply of that total size. */
  sendEncoded(reply: Uint8Array, length = 0): boolean {
    return this.#closed ? false : this.#sent(this.#link.sendBytes(this, reply, length))
  }

  drained(): Promise<void> {
    if (this.#closed || this.queuedBytes <= streamQueueBytesMax) return Promise.resolve()
    return new Promise((resolve) => (this.#waiters ??= []).push(resolve))
  }

  /** Credits sent bytes. Waiting senders resume once the queue is down to half its limit. */
  credit(bytes: number): void {
    this.queuedBytes -= bytes
    if (this.queuedBytes <= streamQueueBytesMax / 2) this.wake()
  }

  wake(): void {
    const waiters = this.#waiters
    if (waiters === undefined) return
    this.#waiters = undefined
    for (const wake of waiters) wake()
  }

  /** Aborts the handler and drops its unread requests. */
  abort(reason: RpcError): void {
    this.#reason ??= reason
    this.requests?.clear()
    this.requests?.end(reason)
    this.#aborter?.abort(reason)
    this.wake()
  }

  get #closed(): boolean {
    return this.ended || this.#reason !== undefined
  }

  #sent(bytes: number): boolean {
    this.queuedBytes += bytes
    return this.queuedBytes <= streamQueueBytesMax
  }
}
