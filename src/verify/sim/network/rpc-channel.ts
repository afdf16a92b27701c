import { setMaxListeners } from 'node:events'
import { InFlightCalls, EMPTY_BYTES, NetworkError, type RaftPeerLink } from '../../../base/index.ts'
import type { Encodable } from '../../../proto/index.ts'
import type { Method } from '../../../proto/index.ts'
import {
  deadlineExceeded,
  RpcError,
  Status,
  type RpcCallOptions,
  type RpcChannel,
  type ClientStream,
  type RpcStatusName,
} from '../../../rpc/index.ts'
import type { SimHost } from '../host.ts'
import { STREAM_CALLS } from './rpc-server.ts'
import { SimStreamQueue } from './sim-stream-queue.ts'
import { packCall, packOpening, unpackStream } from './stream-wire.ts'

/** A client's channel to one endpoint over the simulated network. */
export class SimChannel implements RpcChannel {
  readonly #host: SimHost
  readonly #link: RaftPeerLink
  readonly #calls = new InFlightCalls()
  readonly #metadata: ReadonlyMap<string, string> | undefined

  /** `metadata` goes with calls that have none of their own. */
  constructor(host: SimHost, url: string, metadata?: ReadonlyMap<string, string>) {
    this.#host = host
    this.#metadata = metadata
    this.#link = host.network.connect([url], () => {})
  }

  async unary<Req, Res>(
    method: Method<Req, Res>,
    request: Encodable<Req>,
    options: RpcCallOptions = {},
  ): Promise<Res> {
    const body = method.request.encode(request)
    return method.response.decode(await this.call(method.path, body, options))
  }

  stream<Req, Res>(method: Method<Req, Res>, options: RpcCallOptions = {}): ClientStream<Req, Res> {
    const id = this.#host.random.next64().toString(36)
    const stream = new SimStream(this, method, id, options)
    const { deadlineMs } = options
    if (deadlineMs !== undefined) this.#host.clock.after(deadlineMs, () => stream.expire())
    return stream
  }

  /** Makes one network call, and converts its failure to a gRPC error. */
  async call(name: string, body: Uint8Array, options: RpcCallOptions): Promise<Uint8Array> {
    const { deadlineMs, metadata = this.#metadata, signal } = options
    const bytes = packCall(body, metadata)
    return this.#calls.run(signal, async (abort) => {
      let late = false
      const end = (): void => {
        late = true
        abort.abort()
      }
      const { clock } = this.#host
      const timer = deadlineMs === undefined ? undefined : clock.after(deadlineMs, end)
      try {
        return await this.#link.call(name, bytes, abort.signal)
      } catch (error) {
        throw late ? deadlineExceeded() : asRpcError(error)
      } finally {
        timer?.cancel()
      }
    })
  }

  close(): void {
    this.#calls.cancelAll()
    this.#link.close()
  }
}

class SimStream<Req, Res> implements ClientStream<Req, Res> {
  readonly #channel: SimChannel
  readonly #method: Method<Req, Res>
  readonly #id: string
  readonly #replies = new SimStreamQueue<Uint8Array>()
  readonly #cancelled = new AbortController()
  readonly #signal: AbortSignal | undefined
  readonly #onAbort = (): void => this.cancel()
  /** True while received replies are unread and no request for more is pending. */
  #lingers = false
  /** Orders the requests, starting with the call that opens the stream. */
  #sent: Promise<unknown>

  constructor(
    channel: SimChannel,
    method: Method<Req, Res>,
    id: string,
    { metadata, signal }: RpcCallOptions,
  ) {
    this.#channel = channel
    this.#method = method
    this.#id = id
    this.#signal = signal
    if (signal !== undefined) {
      // Many streams can share one signal.
      setMaxListeners(0, signal)
      signal.addEventListener('abort', this.#onAbort, { once: true })
    }
    this.#sent = this.#call(STREAM_CALLS.open, method.path, metadata)
    this.#sent.then(
      () => this.#read(),
      (error: unknown) => this.#finish(error),
    )
  }

  get queuedBytes(): number {
    return 0
  }

  send(request: Encodable<Req>): boolean {
    this.#then(STREAM_CALLS.send, this.#method.request.encode(request))
    return true
  }

  async drained(): Promise<void> {
    await this.#sent
  }

  end(): void {
    this.#then(STREAM_CALLS.end, EMPTY_BYTES)
  }

  cancel(): void {
    this.#leave(new RpcError('Canceled', 'the stream was cancelled'))
  }

  /** Fails the stream with DeadlineExceeded, unless it has ended. */
  expire(): void {
    this.#leave(deadlineExceeded())
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Res> {
    for await (const bytes of this.#replies) yield this.#method.response.decode(bytes)
  }

  #leave(error: RpcError): void {
    this.#cancelled.abort()
    // No call is pending whose cancellation would notify the member, so tell it explicitly.
    if (this.#lingers) void this.#tellLeft().catch(() => undefined)
    this.#lingers = false
    this.#finish(error)
  }

  /**
   * Stops listening to the signal, which may outlive the stream by far and would keep it in memory.
   * A stream that lingers goes on listening, because an abort must still tell the member.
   */
  #finish(error: unknown): void {
    this.#replies.fail(error)
    if (!this.#lingers) this.#signal?.removeEventListener('abort', this.#onAbort)
  }

  #tellLeft(): Promise<Uint8Array> {
    return this.#channel.call(STREAM_CALLS.leave, packOpening(this.#id, EMPTY_BYTES), {})
  }

  #then(name: string, rest: Uint8Array): void {
    this.#sent = this.#sent.then(() => this.#call(name, rest))
    this.#sent.catch((error: unknown) => this.#finish(error))
  }

  #call(
    name: string,
    rest: Uint8Array | string,
    metadata?: ReadonlyMap<string, string>,
  ): Promise<Uint8Array> {
    const options = { signal: this.#cancelled.signal, ...(metadata && { metadata }) }
    return this.#channel.call(name, packOpening(this.#id, rest), options)
  }

  /** Asks for more replies only after the reader has drained the queue, as backpressure. */
  #readLater(): void {
    this.#lingers = true
    void this.#replies.drained().then(() => {
      if (this.#lingers) this.#read()
    })
  }

  #read(): void {
    this.#lingers = false
    this.#call(STREAM_CALLS.next, EMPTY_BYTES).then(
      (bytes) => {
        const { items, end } = unpackStream(bytes)
        for (const item of items) this.#replies.push(item)
        if (end === undefined) return this.#readLater()
        if (end.code === 'OK') this.#finish(undefined)
        else this.#finish(new RpcError(end.code, end.message))
      },
      (error: unknown) => this.#finish(error),
    )
  }
}

function asRpcError(error: unknown): RpcError {
  if (!(error instanceof NetworkError)) return new RpcError('Canceled', 'the call was cancelled')
  const { code, message, peerCode } = error
  if (code === 'refused') return new RpcError(statusOf(peerCode), message, { cause: error })
  const status = code === 'cancelled' ? 'Canceled' : 'Unavailable'
  return new RpcError(status, message, { cause: error })
}

function statusOf(peerCode: string | undefined): RpcStatusName {
  return peerCode !== undefined && peerCode in Status ? (peerCode as RpcStatusName) : 'Unknown'
}
