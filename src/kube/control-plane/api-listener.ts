import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { endpointUrl } from '../../base/index.ts'
import { bindTcp, parseEndpoint } from '../../rpc/index.ts'

/** How many connections may wait for the API server. A further one closes the oldest. */
export const WAITING_CONNECTIONS_MAX = 1024

/** The addresses of a port of the Kubernetes API. */
export interface ApiListenerUrls {
  /** The configured URL, with the port that was bound. */
  readonly url: string
  /** The same with the IP address that was bound. */
  readonly boundUrl: string
}

/** A source of connections for the API server. */
export interface ApiConnectionSource extends ApiListenerUrls {
  /** Passes all waiting and later connections to `accept`, before any byte is read. */
  handOver(accept: (socket: Socket) => void): void
}

/** A bound port of the Kubernetes API. Connections wait in it while no API server runs. */
export class ApiListener implements ApiConnectionSource {
  readonly url: string
  readonly boundUrl: string
  /** Resolves when the first client connects. */
  readonly firstConnection: Promise<void>
  readonly #server: Server
  readonly #waiting: Socket[] = []
  #accept: ((socket: Socket) => void) | undefined

  private constructor(server: Server, { url, boundUrl }: ApiListenerUrls) {
    this.url = url
    this.boundUrl = boundUrl
    this.#server = server
    const connected = Promise.withResolvers<void>()
    this.firstConnection = connected.promise
    server.on('connection', (socket) => {
      socket.on('error', () => {})
      connected.resolve()
      if (this.#accept !== undefined) this.#accept(socket)
      else if (this.#waiting.push(socket) > WAITING_CONNECTIONS_MAX)
        this.#waiting.shift()?.destroy()
    })
  }

  /** Rejects if the port cannot be bound. */
  static async listen(url: string): Promise<ApiListener> {
    const endpoint = parseEndpoint(url)
    if (endpoint.type !== 'tcp') throw new Error(`${url}: the Kubernetes API needs a TCP address`)
    const { host, port, secure } = endpoint
    // Bytes that this process has read would be lost to another process that gets the socket.
    const server = createServer({ pauseOnConnect: true, noDelay: true })
    await bindTcp(server, host, port)
    const bound = server.address() as AddressInfo
    const urlAt = (name: string): string => endpointUrl(name, bound.port, secure)
    // 0.0.0.0 is bound as `::`, but a host may have no IPv6 route to itself.
    const address = host === '0.0.0.0' ? host : bound.address
    return new ApiListener(server, { url: urlAt(host), boundUrl: urlAt(address) })
  }

  handOver(accept: (socket: Socket) => void): void {
    this.#accept = accept
    for (const socket of this.#waiting.splice(0)) accept(socket)
  }

  /** Makes new connections wait for the next `handOver`. */
  hold(): void {
    this.#accept = undefined
  }

  /** Closes the port. Connections that were handed over stay open. */
  close(): void {
    this.#server.close()
    for (const socket of this.#waiting.splice(0)) socket.destroy()
  }
}
