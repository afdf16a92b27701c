import { Agent, type ClientRequestArgs, type RequestOptions } from 'node:http'
import type { Duplex } from 'node:stream'
import { connectTo, type DialableBackend } from './dialer.ts'

/** How long an unused connection stays open, as in Go's HTTP client. */
const IDLE_MS = 90_000
const IDLE_PER_SERVER_MAX = 25

interface PooledConnectionArgs extends ClientRequestArgs {
  readonly backend: DialableBackend
  readonly trust: string
  readonly dialling: AbortSignal
}

/** Keeps connections that a `Dialer` made open for later requests. They keep no process alive. */
export class DialerConnectionPool extends Agent {
  constructor() {
    super({ keepAlive: true, timeout: IDLE_MS, maxFreeSockets: IDLE_PER_SERVER_MAX })
  }

  /**
   * The options that send a request through the pool. Requests share a connection only if their
   * `trust` is equal, so it must hold all that the server's certificate is checked against.
   */
  route(backend: DialableBackend, trust: string, dialling: AbortSignal): RequestOptions {
    const { host, port } = backend
    const route: PooledConnectionArgs = { agent: this, host, port, backend, trust, dialling }
    return route
  }

  override getName({ backend, trust }: PooledConnectionArgs): string {
    return `${backend.host} ${backend.port} ${trust}`
  }

  override createConnection(
    { backend, dialling }: PooledConnectionArgs,
    done?: (error: Error | null, socket: Duplex) => void,
  ): undefined {
    connectTo(backend, dialling).then(
      (socket) => done?.(null, socket),
      (error: Error) => done?.(error, undefined as never),
    )
  }
}
