import { assert } from '../../base/index.ts'
import type { RpcServer, ServerOptions, Traffic } from '../engine.ts'
import type { ServiceTable } from '../handler.ts'
import { listenAt } from '../listener/listener.ts'
import { routesOf } from '../route.ts'
import { checkTls } from '../tls/tls-acceptor.ts'
import { servedEndpoint } from '../tls/options.ts'
import { http1Tunnel } from './http1-tunnel.ts'
import type { ThreadSetup } from './setup.ts'
import type { ConnectionThread } from './thread.ts'

/** A gRPC server with its connections in worker threads and its handlers in this thread. */
export class ThreadedServer implements RpcServer {
  readonly #threads: readonly ConnectionThread[]
  readonly #tls: ServerOptions['tls']
  readonly #claimed = new Set<string>()
  #closing: Promise<void> | undefined

  constructor(
    threads: readonly ConnectionThread[],
    services: ServiceTable,
    options: ServerOptions,
  ) {
    const { onHttp1, onAcceptorEvent, ...others } = options
    // Checked here, because invalid TLS options would otherwise surface as a thread's death.
    if (options.tls !== undefined) checkTls(options.tls)
    const byPath = routesOf(services)
    const routes = [...byPath.values()]
    if (onHttp1 !== undefined) routes.push(http1Tunnel(onHttp1))
    const setup: ThreadSetup = {
      paths: [...byPath.keys()],
      services: Object.keys(services),
      options: { ...others, sharesPorts: threads.length > 1 || options.sharesPorts === true },
      http1: onHttp1 !== undefined,
    }
    this.#threads = threads
    this.#tls = options.tls
    for (const thread of threads) thread.serve(setup, routes, onAcceptorEvent)
  }

  async listen(url: string): Promise<string> {
    // Validated here, because the error would lose detail on its way between threads.
    const { secure: _, ...place } = servedEndpoint(url, this.#tls)
    const [first] = this.#threads
    assert(first !== undefined, 'there is a thread')
    // Only one thread can bind a unix socket.
    if (place.type === 'unix' || this.#threads.length === 1) return first.listen(url)
    // Plain and TLS may share an address, which this server has then already bound.
    const key = JSON.stringify(place)
    const bound = this.#claimed.has(key) ? url : await claimed(url)
    this.#claimed.add(key)
    await Promise.all(this.#threads.map((thread) => thread.listen(bound)))
    return bound
  }

  async traffic(): Promise<Traffic> {
    const all = await Promise.all(this.#threads.map((thread) => thread.traffic()))
    const sum = (bytes: readonly number[]): number => bytes.reduce((a, b) => a + b, 0)
    return { sent: sum(all.map(({ sent }) => sent)), received: sum(all.map((of) => of.received)) }
  }

  close(graceMs: number): Promise<void> {
    this.#closing ??= this.#close(graceMs)
    return this.#closing
  }

  async #close(graceMs: number): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close(graceMs)))
  }
}

/**
 * Binds a port exclusively for a moment. SO_REUSEPORT alone could share it with another process.
 */
async function claimed(url: string): Promise<string> {
  const listener = await listenAt(url, (socket) => socket.destroy())
  listener.close()
  return listener.url
}
