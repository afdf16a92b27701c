import { assert, Fifo, tell } from '../../base/index.ts'
import { decodeRequest } from '../answers.ts'
import { EncodedPieces } from '../encoded-pieces.ts'
import { MessageQueue } from '../http2/message-queue.ts'
import { answersAheadBytesMax, streamWindowBytes } from '../limits.ts'
import type { TurnReader } from '../listener/read-turns.ts'
import type { Route } from '../route.ts'
import { RpcError } from '../status.ts'
import { callerGone, abortPaced } from '../caller-gone.ts'
import { readBatch, RECORD_BYTES } from './batch.ts'
import { DispatchedCall, type CallLink } from './dispatched-call.ts'
import type { Outbox } from './outbox.ts'
import { Down, errorBytes, errorOf, originOf, Up, type Origin } from './records.ts'

/** Credit is batched up to this many bytes. */
const CREDIT_BYTES = streamWindowBytes / 4

/** A reply that stays unencoded until the connection thread catches up. */
interface WaitingAnswer {
  readonly call: DispatchedCall
  readonly reply: unknown
}

/** Runs in the member's thread and serves the calls that one connection thread forwards. */
export class Dispatcher implements CallLink, TurnReader<ArrayBuffer> {
  readonly #routes: readonly Route[]
  readonly #outbox: Outbox
  readonly #origins: Origin[] = []
  /** The calls whose status has not been sent. */
  readonly #calls = new Map<number, DispatchedCall>()
  readonly #waiting = new Fifo<WaitingAnswer>()
  #closed = false

  constructor(routes: readonly Route[], outbox: Outbox) {
    this.#routes = routes
    this.#outbox = outbox
  }

  /** A batch has come from the thread. */
  read(buffer: ArrayBuffer): void {
    if (this.#closed) return
    this.#outbox.dealtWith(readBatch(buffer, this.#onRecord))
    this.#outbox.recycle(buffer)
  }

  /** A no-op: the connection thread tracks its own backlog and stops by itself. */
  pause(): void {}

  resume(): void {}

  /** Aborts all calls, because the thread has ended. */
  close(): void {
    this.#closed = true
    const calls = [...this.#calls.values()]
    this.#calls.clear()
    for (const call of calls) {
      call.ended = true
      abortPaced(call, callerGone)
    }
  }

  sendReply(call: DispatchedCall, reply: unknown): number {
    const { response } = call.route.method
    return this.#outbox.message(Down.reply, call.id, response, reply as object) + RECORD_BYTES
  }

  sendBytes(call: DispatchedCall, reply: Uint8Array, length: number): number {
    this.#outbox.record(Down.reply, call.id, length, 0, reply)
    return reply.length + RECORD_BYTES
  }

  answer(call: DispatchedCall, reply: unknown): void {
    if (call.ended) return
    if (reply instanceof EncodedPieces) return this.#run(call, this.#sendPieces(call, reply))
    if (this.#outbox.aheadBytes <= answersAheadBytesMax) this.#sendAnswer(call, reply)
    else this.#waiting.push({ call, reply })
  }

  #sendAnswer(call: DispatchedCall, reply: unknown): void {
    // Skip encoding for an aborted call, such as one of a client disconnected for not reading.
    if (call.aborted) return this.#end(call)
    try {
      const { response } = call.route.method
      this.#outbox.message(Down.answer, call.id, response, reply as object)
    } catch (error) {
      return this.fail(call, error)
    }
    this.#ended(call)
  }

  fail(call: DispatchedCall, error: unknown): void {
    if (call.ended) return
    this.#outbox.record(Down.fail, call.id, 0, 0, errorBytes(error))
    this.#ended(call)
  }

  readonly #onRecord = (
    kind: number,
    id: number,
    first: number,
    second: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void => {
    switch (kind) {
      case Up.call:
        return this.#begin(this.#newCall(id, first, second), bytes, start, end)
      case Up.request:
        return this.#request(id, bytes, start, end)
      case Up.requestsEnd:
        return this.#calls.get(id)?.requests?.end()
      case Up.abort: {
        const call = this.#calls.get(id)
        return call && abortPaced(call, errorOf(bytes.subarray(start, end)))
      }
      case Up.credit:
        return this.#calls.get(id)?.credit(first)
      case Up.taken:
        return this.#onTaken(first)
      case Up.origin:
        this.#origins[first] = originOf(bytes.subarray(start, end))
        return
      default:
        assert(false, `a record has a kind: ${kind}`)
    }
  }

  #onTaken(bytes: number): void {
    this.#outbox.taken(bytes)
    while (this.#waiting.length > 0 && this.#outbox.aheadBytes <= answersAheadBytesMax) {
      const answer = this.#waiting.shift()
      if (answer !== undefined) this.#sendAnswer(answer.call, answer.reply)
    }
  }

  #newCall(id: number, routeAt: number, originAt: number): DispatchedCall {
    const route = this.#routes[routeAt]
    const origin = this.#origins[originAt]
    assert(route !== undefined, 'a call names its route')
    assert(origin !== undefined, 'an origin is defined before its calls')
    const call = new DispatchedCall(id, route, origin, this)
    this.#calls.set(id, call)
    return call
  }

  #begin(call: DispatchedCall, bytes: Uint8Array, start: number, end: number): void {
    const { route } = call
    const { request: codec } = route.method
    try {
      if (route.type === 'unary') {
        const request = decodeRequest(codec, true, bytes, start, end)
        tell<unknown>(route.handler(request, call), call)
      } else if (route.type === 'bidi') {
        const requests = new MessageQueue((taken) => this.#taken(call, taken))
        call.requests = requests
        this.#run(call, route.handler(requests, call, call))
      } else {
        const request = decodeRequest(codec, false, bytes, start, end)
        this.#run(call, route.handler(request, call, call))
      }
    } catch (error) {
      this.fail(call, error)
    }
  }

  #request(id: number, bytes: Uint8Array, start: number, end: number): void {
    const call = this.#calls.get(id)
    if (call === undefined) return
    try {
      const request = decodeRequest(call.route.method.request, false, bytes, start, end)
      call.requests?.push(request, end - start + RECORD_BYTES)
    } catch (error) {
      // The call fails at once, regardless of the handler.
      this.fail(call, error)
      if (error instanceof RpcError) call.abort(error)
    }
  }

  /** Sends a large reply in pieces, with the flow control of a stream. */
  async #sendPieces(
    call: DispatchedCall,
    { length, pieces }: EncodedPieces<unknown>,
  ): Promise<void> {
    for await (const piece of pieces) {
      if (!call.sendEncoded(piece, length)) await call.drained()
      if (call.ended || call.aborted) return
    }
  }

  #run(call: DispatchedCall, handling: Promise<void>): void {
    handling.then(
      () => this.#end(call),
      (error: unknown) => this.fail(call, error),
    )
  }

  #end(call: DispatchedCall): void {
    if (call.ended) return
    this.#outbox.record(Down.end, call.id)
    this.#ended(call)
  }

  /** Removes the call and drops its unread requests. */
  #ended(call: DispatchedCall): void {
    call.ended = true
    this.#calls.delete(call.id)
    call.requests?.end()
    call.requests?.clear()
    call.wake()
  }

  /** Credits a request that the handler has consumed. */
  #taken(call: DispatchedCall, bytes: number): void {
    call.uncredited += bytes
    if (call.ended || call.uncredited < CREDIT_BYTES) return
    this.#outbox.record(Down.credit, call.id, call.uncredited)
    call.uncredited = 0
  }
}
