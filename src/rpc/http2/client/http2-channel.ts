import type { Encodable, Method } from '../../../proto/index.ts'
import { canceled } from '../../answers.ts'
import { parseEndpoint, type RpcEndpoint } from '../../endpoint-url.ts'
import type { RpcCallOptions, RpcChannel, ClientStream, RpcConnectOptions } from '../../engine.ts'
import {
  keepaliveIntervalMs,
  keepaliveTimeoutMs,
  reconnectFirstMs,
  reconnectLongestMs,
} from '../../limits.ts'
import { RpcError } from '../../status.ts'
import { dial, type Http2Dialer } from './dial.ts'
import { checkMetadata, Http2ClientConnection } from './client-connection.ts'
import type { GrpcClientCallListener } from './client-call.ts'
import { Http2ClientStream } from './http2-client-stream.ts'
import { UnaryCall } from './unary-call.ts'

const defaults: RpcConnectOptions = { keepaliveIntervalMs, keepaliveTimeoutMs }

/** A connection to one endpoint, opened on first use and reopened when lost. */
export class Http2Channel implements RpcChannel {
  readonly #endpoint: RpcEndpoint
  readonly #options: RpcConnectOptions
  readonly #dial: Http2Dialer
  /** The connection for new calls. */
  #connection: Http2ClientConnection | undefined
  /** Includes connections that are draining. */
  readonly #connections = new Set<Http2ClientConnection>()
  #ready = false
  /** Calls that wait for the connection. */
  #waiting = new Set<GrpcClientCallListener>()
  #lastFailure: string | undefined
  #waitMs = reconnectFirstMs
  #rest: NodeJS.Timeout | undefined
  #closed = false

  /** `ownDial` replaces the connecting to `url`. */
  constructor(url: string, options: Partial<RpcConnectOptions> = {}, ownDial?: Http2Dialer) {
    this.#endpoint = parseEndpoint(url)
    this.#options = { ...defaults, ...options }
    this.#dial = ownDial ?? ((ready) => dial(this.#endpoint, this.#options, ready))
  }

  unary<Req, Res>(
    method: Method<Req, Res>,
    request: Encodable<Req>,
    options: RpcCallOptions = {},
  ): Promise<Res> {
    return new Promise((resolve, reject) => {
      this.#check(options)
      const body = method.request.encode(request)
      const call = new UnaryCall(method, options, body, {
        resolve: (reply) => resolve(reply as Res),
        reject,
        gone: (owner) => this.#forget(owner),
      })
      this.#begin(call)
    })
  }

  stream<Req, Res>(method: Method<Req, Res>, options: RpcCallOptions = {}): ClientStream<Req, Res> {
    this.#check(options)
    const stream = new Http2ClientStream(method, options, (owner) => this.#forget(owner))
    this.#begin(stream)
    return stream
  }

  close(): void {
    this.#closed = true
    clearTimeout(this.#rest)
    for (const owner of this.#take()) owner.onEnd(closing())
    for (const connection of this.#connections) connection.close('the channel was closed')
  }

  #check({ metadata, signal }: RpcCallOptions): void {
    if (this.#closed) throw closing()
    if (metadata !== undefined) checkMetadata(metadata)
    if (signal?.aborted === true) throw canceled(signal)
  }

  #begin(owner: GrpcClientCallListener): void {
    const connection = this.#connection
    if (connection?.usable === true && this.#ready) return connection.open(owner)
    if (this.#rest !== undefined) {
      const text = this.#lastFailure ?? 'no connection'
      return owner.onEnd(new RpcError('Unavailable', text, { neverSent: true }))
    }
    this.#waiting.add(owner)
    if (connection?.usable !== true) this.#connect()
  }

  #forget(owner: GrpcClientCallListener): void {
    this.#waiting.delete(owner)
    for (const connection of this.#connections) connection.forget(owner)
  }

  #connect(): void {
    this.#ready = false
    const connection = new Http2ClientConnection(
      this.#dial,
      this.#endpoint,
      this.#options,
      () => this.#onReady(connection),
      (reason) => this.#onLost(connection, reason),
    )
    this.#connection = connection
    this.#connections.add(connection)
  }

  #onReady(connection: Http2ClientConnection): void {
    if (connection !== this.#connection) return
    this.#ready = true
    this.#waitMs = reconnectFirstMs
    for (const owner of this.#take()) this.#begin(owner)
  }

  #onLost(connection: Http2ClientConnection, reason: string): void {
    this.#connections.delete(connection)
    if (connection !== this.#connection) return
    const wasReady = this.#ready
    this.#connection = undefined
    this.#ready = false
    if (this.#closed || wasReady) return
    // The connection attempt failed. Calls made during the backoff fail with the same reason.
    this.#lastFailure = reason
    this.#rest = setTimeout(() => (this.#rest = undefined), this.#waitMs)
    this.#rest.unref()
    this.#waitMs = Math.min(this.#waitMs * 2, reconnectLongestMs)
    const error = new RpcError('Unavailable', reason, { neverSent: true })
    for (const owner of this.#take()) owner.onEnd(error)
  }

  #take(): Iterable<GrpcClientCallListener> {
    const waiting = this.#waiting
    this.#waiting = new Set()
    return waiting
  }
}

function closing(): RpcError {
  return new RpcError('Canceled', 'grpc: the client connection is closing')
}
