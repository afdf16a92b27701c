import { errorText } from '../../../base/index.ts'
import { Service } from '../../../kube/api/generated/core.ts'
import { EndpointSlice } from '../../../kube/api/generated/discovery.ts'
import { LOOPBACK_BALANCER_PREFIX } from '../../../kube/api/objects/cloud.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import type { KubeComponentDeps } from '../../../kube/client/cache/informers.ts'
import { EventRecorder, warning } from '../../../kube/client/event-recorder.ts'
import type { NamespaceLan } from '../lan/namespace-lan.ts'
import { publishTcp, publishUdp, type PublishedPortAddress } from '../lan/published-ports.ts'
import { targetsFor } from '../../../kube/network/proxy/client-targets.ts'
import {
  proxiedPorts,
  serviceKeysOf,
  type ProxiedServicePort,
} from '../../../kube/network/proxy/service-ports.ts'

/** One port of a load balancer. */
interface LoadBalancerFrontend {
  readonly service: Service
  readonly address: string
  readonly port: ProxiedServicePort
}

/**
 * Listens on the host at the loopback addresses of load balancers, until the signal aborts.
 * Connections go straight to the endpoints, so a node that is down or has none delays nobody.
 */
export class UpLoadBalancers {
  readonly #deps: KubeComponentDeps
  readonly #lan: NamespaceLan
  readonly #warn: (text: string) => void
  readonly #events: EventRecorder
  /** Both by keys such as `127.240.0.1:80/tcp`. */
  readonly #frontends = new Map<string, LoadBalancerFrontend>()
  readonly #closers = new Map<string, () => void>()

  constructor(deps: KubeComponentDeps, lan: NamespaceLan, warn: (text: string) => void) {
    this.#deps = deps
    this.#lan = lan
    this.#warn = warn
    this.#events = new EventRecorder(deps, { component: 'keelson-up' })
  }

  async run(): Promise<void> {
    const { informers, signal } = this.#deps
    const services = informers.of(Service)
    const slices = informers.of(EndpointSlice)
    await Promise.all([services.synced, slices.synced])
    const onChange = (...versions: readonly (Service | undefined)[]): void => {
      if (versions.some((service) => service?.spec.type === 'LoadBalancer')) this.#sync()
    }
    services.subscribe(onChange)
    slices.subscribe((now, before) => {
      const keys = [now, before].flatMap((slice) => (slice ? serviceKeysOf(slice) : []))
      onChange(...keys.map((key) => services.cache.get(key)))
    })
    signal.addEventListener('abort', () => this.#sync())
  }

  #sync(): void {
    const { informers, signal } = this.#deps
    this.#frontends.clear()
    for (const service of signal.aborted ? [] : informers.of(Service).cache.list()) {
      if (service.spec.type !== 'LoadBalancer') continue
      const slices = informers.of(EndpointSlice).cache.find(serviceKeysOf, keyOf(service.metadata))
      for (const port of proxiedPorts(service, slices, { name: '' })) {
        for (const address of port.balancerIps) {
          if (!address.startsWith(LOOPBACK_BALANCER_PREFIX)) continue
          const key = `${address}:${port.port}/${port.protocol}`
          this.#frontends.set(key, { service, address, port })
        }
      }
    }
    for (const [key, close] of this.#closers) {
      if (this.#frontends.has(key)) continue
      close()
      this.#closers.delete(key)
    }
    for (const [key, frontend] of this.#frontends) {
      if (!this.#closers.has(key)) this.#open(key, frontend, frontend.port.port)
    }
  }

  /** A port that this user may not open is replaced by the node port, which kubectl shows too. */
  #open(key: string, frontend: LoadBalancerFrontend, at: number): void {
    const { service, address, port } = frontend
    const targets = (client: PublishedPortAddress): readonly PublishedPortAddress[] => {
      const current = this.#frontends.get(key)
      return current === undefined ? [] : targetsFor(current.port, client)
    }
    const onError = (error: unknown): void => {
      const isDenied = (error as NodeJS.ErrnoException).code === 'EACCES' && at === port.port
      const other = isDenied && port.nodePort !== at ? port.nodePort : undefined
      const advice = other === undefined ? '' : `; use ${address}:${other}, or a port above 1023`
      this.#report(service, `${key} cannot be opened on this host: ${errorText(error)}${advice}`)
      if (other === undefined || this.#closers.get(key) !== close) return
      close()
      this.#open(key, frontend, other)
    }
    const publish = port.protocol === 'udp' ? publishUdp : publishTcp
    const isServed = port.protocol !== 'sctp'
    const close = isServed
      ? publish({ address, port: at }, { lan: this.#lan, targets }, onError)
      : (): void => {}
    this.#closers.set(key, close)
    if (!isServed) onError(new Error('only TCP and UDP are forwarded'))
  }

  #report(service: Service, text: string): void {
    this.#events.record(service, warning('HostPortUnavailable', text))
    this.#warn(`Service ${keyOf(service.metadata)}: ${text}`)
  }
}
