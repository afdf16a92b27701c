import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Log } from '../../../base/index.ts'
import { MEMBER_DEFAULTS, type RunningMember } from '../../../store/member/index.ts'
import { http2Engine, serveSocketPair } from '../../../rpc/http2/index.ts'
import { ConnectionAcceptor, type RpcServer, type RpcServiceTable } from '../../../rpc/index.ts'
import type { HttpEndpoints } from '../../../store/server/http/index.ts'
import { bcryptHasher, createServices } from '../../../store/server/index.ts'

/** etcd's defaults. */
const SERVER_LIMITS = {
  receiveBytesMax: MEMBER_DEFAULTS.maxRequestBytes + 512 * 1024,
  concurrentStreamsMax: 2 ** 32 - 1,
  keepaliveMinTimeMs: 5000,
  keepaliveIntervalMs: 7_200_000,
  keepaliveTimeoutMs: 20_000,
}
/** The lowest cost: a test's passwords protect nothing. */
const BCRYPT_COST = 4
/** Web pages of other sites must not reach a developer's test cluster. */
const HTTP_ACCESS = {
  cors: [],
  hostWhitelist: ['127.0.0.1', 'localhost'],
  isLocalOriginsOnly: true,
}

/** The services of a running member, on a port for clients and a socket for the API server. */
export class TestMemberListeners {
  readonly #member: RunningMember
  readonly #log: Log
  readonly #services: RpcServiceTable
  readonly #rpc: RpcServer
  readonly #apiSockets = new Set<Socket>()
  #apiAcceptor: ConnectionAcceptor | undefined
  #site: Promise<HttpEndpoints> | undefined

  constructor(member: RunningMember, log: Log) {
    this.#member = member
    this.#log = log
    this.#services = createServices(member, { passwordHasher: bcryptHasher(BCRYPT_COST) })
    const onHttp1 = (socket: Duplex): void => {
      void (this.#site ??= this.#openSite()).then((site) => site.accept(socket))
    }
    this.#rpc = http2Engine.createServer(this.#services, { ...SERVER_LIMITS, onHttp1 })
  }

  /** Resolves with the URL that was bound. */
  openForClients(url: string): Promise<string> {
    return this.#rpc.listen(url)
  }

  /** Calls on this socket bypass authentication, so a test may turn that on. */
  async openForApi(url: string): Promise<void> {
    this.#apiAcceptor = new ConnectionAcceptor({}, (socket) => {
      this.#apiSockets.add(socket.once('close', () => this.#apiSockets.delete(socket)))
      serveSocketPair(socket, this.#services, { ...SERVER_LIMITS, isTrusted: true })
      socket.resume()
    })
    await this.#apiAcceptor.listen(url)
  }

  closeForApi(): void {
    this.#apiAcceptor?.close()
    for (const socket of this.#apiSockets) socket.destroy()
  }

  /** Cuts all connections, and answers no open call. */
  async close(): Promise<void> {
    this.closeForApi()
    await Promise.all([this.#rpc.close(0), this.#site?.then((site) => site.close())])
  }

  /** Health, metrics and the JSON gateway. Few tests use them, and they would slow every start. */
  async #openSite(): Promise<HttpEndpoints> {
    const { createMetrics, HttpEndpoints } = await import('../../../store/server/http/index.ts')
    const { JsonGateway } = await import('../../../store/server/gateway/index.ts')
    const member = this.#member
    const gateway = new JsonGateway(this.#services, {
      messageBytesMax: SERVER_LIMITS.receiveBytesMax,
    })
    const metrics = createMetrics(member)
    return new HttpEndpoints({
      member,
      metrics,
      gateway,
      access: HTTP_ACCESS,
      log: this.#log,
    })
  }
}
