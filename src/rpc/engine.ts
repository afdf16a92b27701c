import type { Duplex } from 'node:stream'
import type { ClientPath } from '../base/index.ts'
import type { Encodable } from '../proto/generated/messages.ts'
import type { Method } from '../proto/index.ts'
import type { RpcCallContext, RpcServiceTable } from './handler.ts'
import type { RpcClientTls, TlsAcceptorEvent, RpcServerTls } from './tls/options.ts'

/** What a server needs to share its time for reading input among its clients. */
export interface RpcClientShares {
  /** Whether a light client is waiting beside heavy ones, so that turns must be short. */
  isShared(): boolean
  clientOf(connection: Pick<RpcCallContext, 'peer' | 'commonName'>): ClientPath
}

/** Server-side limits of one engine. */
export interface RpcServerOptions {
  /** A larger request message is refused with ResourceExhausted. */
  readonly receiveBytesMax: number
  readonly concurrentStreamsMax: number
  /** Limit on the bytes of partial requests and unread replies across all connections. */
  readonly heldBytesMax?: number
  /** Without this, input is read in the order of its arrival. grpc-js ignores it. */
  readonly shares?: RpcClientShares
  /** The minimum interval between pings of an idle client (etcd: 5 s). */
  readonly keepaliveMinTimeMs: number
  /** The server pings a connection this often (etcd: 2 h), and waits `keepaliveTimeoutMs`. */
  readonly keepaliveIntervalMs: number
  readonly keepaliveTimeoutMs: number
  /**
   * Takes over an HTTP/1 connection, paused and with all its bytes unread. Without this callback
   * such connections are refused.
   */
  readonly onHttp1?: (socket: Duplex) => void
  /**
   * Sets SO_REUSEPORT, so that the kernel spreads connections over several servers. Needs Node
   * 22.12.
   */
  readonly sharesPorts?: boolean
  /**
   * Over TCP, only processes of this user and of root may connect. It needs Linux. `loopback`
   * guards only an address that other hosts cannot reach, and that asks for no certificate.
   */
  readonly isOwnerOnly?: boolean | 'loopback'
  /** A connection is refused while this thread's servers have so many together. */
  readonly connectionsMax?: number
  /** Required for `https:` and `unixs:` URLs. */
  readonly tls?: RpcServerTls
  /** Reports connections refused before their first request, and certificate reloads. */
  readonly onAcceptorEvent?: (event: TlsAcceptorEvent) => void
}

/** Bytes sent to and received from clients. */
export interface RpcTrafficBytes {
  readonly sent: number
  readonly received: number
}

/** A running gRPC server. */
export interface RpcServer {
  /**
   * Listens on one more `http`, `https`, `unix` or `unixs` URL and returns the bound URL. Plain and
   * TLS may share an address, and port 0 picks a free port. Rejects with NetworkError
   * `addressInUse`, or `unreachable` if the address is not local. Rejects with an RpcError if the
   * URL is invalid, or needs TLS and there is no certificate.
   */
  listen(url: string): Promise<string>
  /** Totals for all connections since the server started. */
  traffic(): RpcTrafficBytes
  /**
   * Stops accepting, gives calls `graceMs` to finish, then closes their connections. Unless
   * `graceMs` is 0, Keelson's own engine waits longer for replies that are still being sent.
   */
  close(graceMs: number): Promise<void>
}

/** Per-call options. */
export interface RpcCallOptions {
  readonly signal?: AbortSignal
  readonly metadata?: ReadonlyMap<string, string>
  /** Relative to now. It is sent to the server, and both sides enforce it. */
  readonly deadlineMs?: number
  /** A unary call with a larger reply fails with `ResourceExhausted`. grpc-js ignores this. */
  readonly replyBytesMax?: number
}

/** A channel's connection and keepalive options. */
export interface RpcConnectOptions {
  /** The ping interval while calls are open. An unanswered ping closes the connection. */
  readonly keepaliveIntervalMs: number
  readonly keepaliveTimeoutMs: number
  /** For `https:` and `unixs:` URLs. Without it the default trust store applies. */
  readonly tls?: RpcClientTls
  /** The source address of the connection. grpc-js ignores this. */
  readonly localAddress?: string
  /**
   * While DNS is slow or down, a host's last addresses serve up to this age. grpc-js ignores this.
   */
  readonly staleAddressMs?: number
}

/**
 * The client side of a streaming call. Its replies can be iterated once. The iteration ends with
 * the call and throws RpcError for a status other than OK. Leaving it early cancels the call.
 */
export interface ClientStream<Req, Res> extends AsyncIterable<Res> {
  /** Returns false when the send queue is full. Await `drained()` before sending more. */
  send(request: Encodable<Req>): boolean
  drained(): Promise<void>
  /** Bytes queued and not yet taken by the socket. */
  readonly queuedBytes: number
  /** Half-closes the call. */
  end(): void
  cancel(): void
}

/**
 * A connection to one endpoint, opened on first use and reopened when lost. Calls fail with
 * `Unavailable` while it cannot connect, and with `Canceled` after `close`.
 */
export interface RpcChannel {
  unary<Req, Res>(
    method: Method<Req, Res>,
    request: Encodable<Req>,
    options?: RpcCallOptions,
  ): Promise<Res>
  stream<Req, Res>(method: Method<Req, Res>, options?: RpcCallOptions): ClientStream<Req, Res>
  close(): void
}

/** A gRPC implementation. grpc-js is the reference for Keelson's own faster engine. */
export interface RpcEngine {
  readonly name: string
  /** Throws RpcError `InvalidArgument` for an invalid certificate or key. */
  createServer(services: RpcServiceTable, options: RpcServerOptions): RpcServer
  /** `url` is as for {@link RpcServer.listen}; throws RpcError for any other. */
  connect(url: string, options?: Partial<RpcConnectOptions>): RpcChannel
}
