import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { deferred, endpointUrl } from '../../base/index.ts'
import { bindTcp, parseEndpoint } from '../../rpc/index.ts'
import type { ObjectServer } from '../apiserver/index.ts'

/** A port of the Kubernetes API. It holds early connections until the API server is loaded. */
export class ApiListener {
  /** The configured URL, with the port that was bound. */
  readonly url: string
  /** The same with the IP address that was bound, for clients in this process. */
  readonly boundUrl: string
  readonly server: Server
  /** Resolves when the first client connects. */
  readonly firstConnection: Promise<void>
  readonly #waiting: ReadonlySet<Socket>

  private constructor(
    url: string,
    boundUrl: string,
    server: Server,
    waiting: ReadonlySet<Socket>,
    firstConnection: Promise<void>,
  ) {
    this.url = url
    this.boundUrl = boundUrl
    this.server = server
    this.#waiting = waiting
    this.firstConnection = firstConnection
  }

  /** Rejects if the port cannot be bound. */
  static async listen(url: string): Promise<ApiListener> {
    const endpoint = parseEndpoint(url)
    if (endpoint.type !== 'tcp') throw new Error(`${url}: the Kubernetes API needs a TCP address`)
    const { host, port, secure } = endpoint
    const waiting = new Set<Socket>()
    const connected = deferred<void>()
    const server = createServer((socket) => {
      waiting.add(socket)
      socket.on('error', () => {}).once('close', () => waiting.delete(socket))
      connected.resolve()
    })
    await bindTcp(server, host, port)
    const bound = server.address() as AddressInfo
    const urlAt = (name: string): string => endpointUrl(name, bound.port, secure)
    // 0.0.0.0 is bound as `::`, but a host may have no IPv6 route to itself.
    const address = host === '0.0.0.0' ? host : bound.address
    return new ApiListener(urlAt(host), urlAt(address), server, waiting, connected.promise)
  }

  /** Passes the waiting connections to the API server, which has taken over the port. */
  handOver(apiServer: ObjectServer): void {
    for (const socket of this.#waiting) apiServer.accept(socket)
  }

  /** Closes a port that no API server has taken over. */
  close(): void {
    this.server.close()
    for (const socket of this.#waiting) socket.destroy()
  }
}
