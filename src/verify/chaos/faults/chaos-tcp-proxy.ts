import { connect, createServer, type Server, type Socket } from 'node:net'
import { ChaosProxyPipe, type ProxyLinkState } from './chaos-proxy-pipe.ts'

/** `forth` is from the dialling side to the target, and `back` is the reverse. */
export type ProxyDirection = 'forth' | 'back'

interface ProxiedConnection {
  readonly forth: ChaosProxyPipe
  readonly back: ChaosProxyPipe
}

/**
 * A TCP proxy on loopback. Each direction can be delayed, or held so that connections stay open but
 * carry nothing. All connections can also be reset.
 */
export class ChaosTcpProxy {
  readonly url: string
  readonly #server: Server
  readonly #connections = new Set<ProxiedConnection>()
  readonly #links: Readonly<Record<ProxyDirection, ProxyLinkState>> = {
    forth: { held: false, delayMs: 0 },
    back: { held: false, delayMs: 0 },
  }
  #targetPort = 0

  private constructor(server: Server, port: number) {
    this.#server = server
    this.url = `http://127.0.0.1:${port}`
    server.on('connection', (socket) => this.#accept(socket))
  }

  /** Listens on a free port; nothing is forwarded before it has a target. */
  static async open(): Promise<ChaosTcpProxy> {
    const server = createServer({ allowHalfOpen: true })
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(0, '127.0.0.1', resolve)
    })
    const address = server.address()
    if (address === null || typeof address === 'string') throw new Error('a TCP server has a port')
    return new ChaosTcpProxy(server, address.port)
  }

  /** Where to forward to, `http://127.0.0.1:port`. */
  set target(url: string) {
    this.#targetPort = Number(new URL(url).port)
  }

  /** Changes one direction, for current and future connections. */
  set(direction: ProxyDirection, change: Partial<ProxyLinkState>): void {
    Object.assign(this.#links[direction], change)
    for (const connection of this.#connections) connection[direction].flush()
  }

  /** Resets all connections, as a restarting middlebox does. */
  dropConnections(): void {
    for (const { forth, back } of this.#connections) {
      forth.stop()
      back.stop()
    }
  }

  async close(): Promise<void> {
    this.dropConnections()
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve())
    })
  }

  #accept(near: Socket): void {
    const far = connect({ port: this.#targetPort, host: '127.0.0.1', allowHalfOpen: true })
    near.setNoDelay(true)
    far.setNoDelay(true)
    const connection = {
      forth: new ChaosProxyPipe(near, far, this.#links.forth),
      back: new ChaosProxyPipe(far, near, this.#links.back),
    }
    this.#connections.add(connection)
    const closed = (): void => {
      if (near.destroyed && far.destroyed) this.#connections.delete(connection)
    }
    near.once('close', closed)
    far.once('close', closed)
  }
}
