import { once } from 'node:events'
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import type { Service } from '../../api/generated/core.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { syncOnDemand } from '../sync-on-demand.ts'
import { isPort, type ProxiedServicePort } from './service-ports.ts'

/** What a node tells a load balancer about a Service with the external traffic policy Local. */
export interface ServiceHealthCheck {
  readonly port: number
  readonly service: { readonly namespace: string; readonly name: string }
  readonly localEndpoints: number
}

/** Terminating endpoints do not count, so that the balancer moves away while they still serve. */
export function healthCheckOf(
  { metadata: { namespace, name }, spec: { healthCheckNodePort: port } }: Service,
  ports: readonly ProxiedServicePort[],
): ServiceHealthCheck | undefined {
  if (!isPort(port) || ports.length === 0) return undefined
  const local = ports.flatMap(({ targets }) => targets).filter((to) => to.isLocal && to.isReady)
  const localEndpoints = new Set(local.map(({ address }) => address)).size
  return { port, service: { namespace, name }, localEndpoints }
}

/** Answers on each Service's `healthCheckNodePort` as kube-proxy does, until the signal aborts. */
export class ServiceHealthCheckServers {
  readonly #checks = new Map<string, ServiceHealthCheck>()
  readonly #servers = new Map<number, Server>()
  readonly #requestSync: () => void
  readonly #host: string

  constructor(deps: KubeClientDeps, family: IpAddressFamily) {
    this.#host = family === 'IPv6' ? '::' : '0.0.0.0'
    this.#requestSync = syncOnDemand(deps, 'the health check ports', () => this.#sync())
    deps.signal.addEventListener('abort', () => this.#closeAllBut(new Set()), { once: true })
  }

  /** Sets or removes the check of the Service with this key. */
  set(key: string, check: ServiceHealthCheck | undefined): void {
    if (this.#checks.get(key)?.port !== check?.port) this.#requestSync()
    if (check === undefined) this.#checks.delete(key)
    else this.#checks.set(key, check)
  }

  async #sync(): Promise<void> {
    const ports = new Set([...this.#checks.values()].map(({ port }) => port))
    this.#closeAllBut(ports)
    const missing = [...ports].filter((port) => !this.#servers.has(port))
    await Promise.all(missing.map((port) => this.#listen(port)))
  }

  async #listen(port: number): Promise<void> {
    const server = createServer((_, response) => this.#answer(port, response))
    this.#servers.set(port, server)
    server.on('error', () => server.listening || this.#servers.delete(port))
    await once(
      server.listen({ port, host: this.#host, ipv6Only: this.#host === '::' }),
      'listening',
    )
  }

  #closeAllBut(ports: ReadonlySet<number>): void {
    for (const [port, server] of this.#servers) {
      if (ports.has(port)) continue
      this.#servers.delete(port)
      server.close().closeAllConnections()
    }
  }

  #answer(port: number, response: ServerResponse): void {
    const check = [...this.#checks.values()].find((each) => each.port === port)
    const { service, localEndpoints = 0 } = check ?? {}
    response.writeHead(localEndpoints > 0 ? 200 : 503, {
      'content-type': 'application/json',
      'x-load-balancing-endpoint-weight': localEndpoints,
    })
    response.end(JSON.stringify({ service, localEndpoints, serviceProxyHealthy: true }))
  }
}
