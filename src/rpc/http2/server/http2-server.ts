import type { Socket } from 'node:net'
import type { RpcServer, RpcServerOptions, RpcTrafficBytes } from '../../engine.ts'
import { ConnectionAcceptor } from '../../listener/connection-acceptor.ts'
import { handshakeMs, longAnswerMs, serverHeldBytesMax } from '../../limits.ts'
import type { RpcRoute } from '../../route.ts'
import { TrafficCount } from '../../listener/traffic-count.ts'
import { RpcBufferBudget } from '../../held-bytes.ts'
import { InputReadScheduler } from '../../listener/input-read-scheduler.ts'
import { Http2ServerConnection } from './server-connection.ts'
import type { Http2ServerSharedState } from './server-share.ts'

/** A gRPC server on our own HTTP/2. */
export class Http2Server implements RpcServer {
  readonly #share: Http2ServerSharedState
  readonly #acceptor: ConnectionAcceptor
  readonly #connections = new Set<Http2ServerConnection>()
  readonly #traffic = new TrafficCount()
  readonly #sweep: NodeJS.Timeout
  #closing: Promise<void> | undefined
  #onIdle: (() => void) | undefined

  /** Serves `routes`, which belong to `services`. See `Http2ServerSharedState` for `onUnread`. */
  constructor(
    routes: ReadonlyMap<string, RpcRoute>,
    services: ReadonlySet<string>,
    options: RpcServerOptions,
    onUnread?: Http2ServerSharedState['onUnread'],
  ) {
    const reads = new InputReadScheduler(() => options.shares?.isShared() === true)
    const held = new RpcBufferBudget(options.heldBytesMax ?? serverHeldBytesMax)
    this.#share = { routes, services, options, held, heads: { bytes: 0 }, reads, onUnread }
    this.#acceptor = new ConnectionAcceptor(options, (socket) => this.#accept(socket))
    this.#sweep = setInterval(() => {
      for (const connection of this.#connections) connection.sweep()
    }, handshakeMs)
    this.#sweep.unref()
  }

  listen(url: string): Promise<string> {
    return this.#acceptor.listen(url)
  }

  traffic(): RpcTrafficBytes {
    return this.#traffic.read()
  }

  close(graceMs: number): Promise<void> {
    this.#closing ??= this.#close(graceMs)
    return this.#closing
  }

  #accept(socket: Socket): void {
    this.#traffic.add(socket)
    const connection = new Http2ServerConnection(socket, this.#share)
    this.#connections.add(connection)
    // Wait for the socket: a closed connection may still be flushing its last reply.
    socket.once('close', () => {
      this.#connections.delete(connection)
      if (this.#connections.size === 0) this.#onIdle?.()
    })
    socket.resume()
  }

  async #close(graceMs: number): Promise<void> {
    clearInterval(this.#sweep)
    this.#acceptor.close()
    for (const connection of this.#connections) connection.goAway()
    if (this.#connections.size === 0) return
    const cut = this.#cutAfter(graceMs)
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve
    })
    clearInterval(cut)
  }

  /**
   * Closes the connections that still have calls after `graceMs`. One that is making progress on a
   * large reply gets up to `longAnswerMs`. Idle watches get no extra time.
   */
  #cutAfter(graceMs: number): NodeJS.Timeout {
    const sent = new Map<Http2ServerConnection, number>()
    const isStalled = (connection: Http2ServerConnection): boolean => {
      const before = sent.get(connection)
      sent.set(connection, connection.sentBytes)
      return before === connection.sentBytes
    }
    for (const connection of this.#connections) isStalled(connection)
    let leftMs = graceMs === 0 ? 0 : longAnswerMs
    return setInterval(() => {
      leftMs -= graceMs
      for (const connection of this.#connections) {
        if (isStalled(connection) || leftMs <= 0) connection.close()
      }
    }, graceMs)
  }
}
