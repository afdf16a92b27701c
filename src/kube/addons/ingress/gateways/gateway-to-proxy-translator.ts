import { keyOf } from '../../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import { poolWithPolicy } from '../../gateway-api/backend-tls.ts'
import { resolveServices, translateRoute } from '../../gateway-api/routes.ts'
import { byPrecedence, hostMatchOf } from '../../gateway-api/matches.ts'
import {
  GRPCRoute,
  TLSRoute,
  type AnyGatewayRoute,
  type Gateway,
  type GatewayListener,
} from '../../gateway-api/types.ts'
import type {
  ProxyHttpListener,
  ProxyListener,
  ProxyRoute,
  ProxySniListener,
} from '../../haproxy/model.ts'
import { poolOf, type ServerPoolFinder } from '../../haproxy/pools.ts'
import { fromEdge } from '../../mesh/calls.ts'
import type { LastGoodProxyObjects } from '../last-good.ts'
import { attachmentsOf } from './attachment.ts'
import { certificatesOf } from './certificates.ts'
import { acceptedListeners } from './listeners.ts'
import { settleRivals, type RouteConflictCheck } from './rivals.ts'

/** Turns a Gateway and its routes into a proxy's listeners. Add the oldest route first. */
export class GatewayToProxyTranslator {
  readonly warnings: KubeEventDraft[] = []
  /** The number of routes by the name of their listener. */
  readonly attached = new Map<string, number>()
  readonly #view: InformerCacheReader
  readonly #gateway: Gateway
  readonly #lastGood: LastGoodProxyObjects
  readonly #routes = new Map<GatewayListener, ProxyRoute[]>()
  readonly #grpcPorts = new Set<number>()
  readonly #hasLost: RouteConflictCheck

  constructor(view: InformerCacheReader, gateway: Gateway, lastGood: LastGoodProxyObjects) {
    this.#view = view
    this.#gateway = gateway
    this.#lastGood = lastGood
    this.#hasLost = settleRivals(view, gateway)
    for (const listener of gateway.spec.listeners) this.#routes.set(listener, [])
  }

  add(current: AnyGatewayRoute): void {
    // A namespace that no listener allows must not take room in the proxy's Secret.
    const anyHost = { ...current, spec: { ...current.spec, hostnames: [] } }
    if (attachmentsOf(this.#view, anyHost, this.#gateway).length === 0) return
    const route = this.#inForce(current)
    if (route === undefined) return
    const resolve = resolveServices(this.#view, route, finderOf(route))
    for (const { listener, hostnames } of attachmentsOf(this.#view, route, this.#gateway)) {
      if (this.#hasLost(route, listener.name)) continue
      this.attached.set(listener.name, (this.attached.get(listener.name) ?? 0) + 1)
      if (route.kind === GRPCRoute.kind) this.#grpcPorts.add(listener.port)
      const { routes } = translateRoute(route, resolve, listener.port)
      for (const hostname of hostnames) {
        this.#routes.get(listener)?.push(...routes.map((one) => withHost(one, hostname)))
      }
    }
  }

  /** One for each port. Among a port's listeners, the narrowest host name decides. */
  listeners(): readonly ProxyListener[] {
    const ports = new Map<number, ProxyHttpListener>()
    const accepted = acceptedListeners(this.#gateway)
    for (const listener of accepted.toSorted((a, b) => byPrecedence(endOf(a), endOf(b)))) {
      const { port, protocol } = listener
      const own = certificatesOf(this.#view, this.#gateway, listener, this.#lastGood).certificates
      if (protocol === 'HTTPS' && own.length === 0) continue
      const before = ports.get(port)
      const sorted = this.#routes.get(listener)?.toSorted(byPrecedence) ?? []
      const routes = [...(before?.routes ?? []), ...sorted, endOf(listener)]
      const certificates = [...(before?.tls?.certificates ?? []), ...own]
      const tls = protocol === 'HTTPS' ? { certificates } : undefined
      const hasStreams = this.#grpcPorts.has(port)
      ports.set(port, { protocol: 'http', port, routes, tls, isEdge: true, hasStreams })
    }
    const passing = accepted.filter(({ protocol }) => protocol === 'TLS').map(({ port }) => port)
    return [...ports.values()].map((one) => (passing.includes(one.port) ? passedThrough(one) : one))
  }

  /** The route itself, or with its last good rules if Keelson cannot carry out the present ones. */
  #inForce(route: AnyGatewayRoute): AnyGatewayRoute | undefined {
    const { unsupported } = translateRoute(route, resolveServices(this.#view, route))
    const { parentRefs = [], hostnames = [], rules = [{}] } = route.spec
    const good = this.#lastGood.keep(route, unsupported ? undefined : { hostnames, rules })
    if (good !== undefined && unsupported !== undefined) {
      const message = `the Gateway ${keyOf(this.#gateway.metadata)} keeps the last good rules`
      this.warnings.push({ ...warning('LastGoodRules', message), about: route })
    }
    return good && { ...route, spec: { parentRefs, ...good } }
  }
}

function finderOf({ kind }: AnyGatewayRoute): ServerPoolFinder {
  // A TLSRoute carries the client's own TLS.
  const isHttp = kind !== TLSRoute.kind
  return (view, at, port) => {
    const pool = (isHttp ? poolWithPolicy : poolOf)(view, at, port)
    if (typeof pool === 'string') return pool
    const isHttp2 = kind === GRPCRoute.kind || pool.isHttp2
    return fromEdge(view, at.namespace ?? '', { ...pool, isHttp2 }, isHttp)
  }
}

/** Where HTTP would get an answer of the proxy, a TLS connection is closed. */
function passedThrough({ port, routes }: ProxyHttpListener): ProxySniListener {
  const byName = routes.map(({ match, action }) => ({
    match,
    backends: action.type === 'forward' ? action.backends : [],
  }))
  return { protocol: 'sni', port, routes: byName }
}

function withHost(route: ProxyRoute, hostname: string): ProxyRoute {
  return hostname === ''
    ? route
    : { ...route, match: { ...route.match, host: hostMatchOf(hostname) } }
}

/** Keeps a listener's requests from the routes of wider listeners. */
function endOf({ hostname = '' }: GatewayListener): ProxyRoute {
  return withHost({ match: {}, action: { type: 'respond', status: 404 } }, hostname)
}
