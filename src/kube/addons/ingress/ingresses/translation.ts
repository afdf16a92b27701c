import type {
  HTTPIngressPath,
  Ingress,
  IngressBackend,
  IngressTLS,
} from '../../../api/generated/networking.ts'
import type { View } from '../../../client/cache/view.ts'
import { warning, type Notice } from '../../../client/events.ts'
import { byPrecedence } from '../../gateway-api/matches.ts'
import { quoted } from '../../gateway-api/unsupported.ts'
import type { Forward, HostMatch, Listener, Route, ServerCertificate } from '../../haproxy/model.ts'
import { poolOf, UNAVAILABLE } from '../../haproxy/pools.ts'
import { isHostPattern, isPath } from '../../haproxy/syntax.ts'
import type { LastGood } from '../last-good.ts'

const NOT_FOUND = { type: 'respond', status: 404 } as const

/** Turns Ingresses into the listeners of one proxy. Add the oldest first: it wins each conflict. */
export class IngressTranslation {
  readonly warnings: Notice[] = []
  readonly #view: View
  readonly #lastGood: LastGood
  readonly #sharesHosts: boolean
  readonly #routes: Route[] = []
  readonly #certificates: ServerCertificate[] = []
  /** The namespace that named each host first. */
  readonly #owners = new Map<string, string>()
  /** The hosts of rules. One that only has a certificate is served by wildcards and defaults. */
  readonly #routed = new Set<string>()
  /** Default backends by host, by `/NAMESPACE`, and for all other hosts under ''. */
  readonly #defaults = new Map<string, Forward>()

  constructor(view: View, lastGood: LastGood, sharesHosts: boolean) {
    this.#view = view
    this.#lastGood = lastGood
    this.#sharesHosts = sharesHosts
  }

  /**
   * Keeps for an Ingress those of its earlier hosts that it still names. Call it for all before
   * adding any, or an older Ingress could be changed to take the host of a newer one.
   */
  reserve({ metadata: { namespace }, spec }: Ingress, earlier: readonly string[]): void {
    const routed = new Set(spec.rules?.map(({ host }) => host))
    const secured = new Set(spec.tls?.flatMap(({ hosts = [] }) => hosts))
    for (const host of earlier.filter((one) => routed.has(one) || secured.has(one))) {
      if (!this.#owners.has(host)) this.#owners.set(host, namespace)
      if (routed.has(host) && this.#owners.get(host) === namespace) this.#routed.add(host)
    }
  }

  /** Returns the hosts that the Ingress was given. */
  add(ingress: Ingress): readonly string[] {
    const { rules = [], tls = [], defaultBackend } = ingress.spec
    const hosts: string[] = []
    for (const { host = '', http } of rules) {
      if (host !== '' && !this.#claim(ingress, host)) continue
      hosts.push(host)
      if (host !== '') this.#routed.add(host)
      for (const path of http?.paths ?? []) this.#addPath(ingress, host, path)
    }
    if (defaultBackend !== undefined) {
      const action = this.#forward(ingress, defaultBackend)
      for (const key of [...hosts, `/${ingress.metadata.namespace}`, '']) {
        if (!this.#defaults.has(key)) this.#defaults.set(key, action)
      }
    }
    const secured = tls.flatMap((one) =>
      this.#addTls(ingress, one, rules.length > 0 ? hosts : ['']),
    )
    return [...new Set([...hosts, ...secured])].filter((host) => host !== '')
  }

  listeners(): readonly Listener[] {
    // A named host never falls through to rules without a host, which any namespace may write.
    const ends = [...this.#routed].map((host): Route => {
      const namespace = this.#owners.get(host)
      const action = this.#defaults.get(host) ?? this.#defaults.get(`/${namespace}`) ?? NOT_FOUND
      return { match: { host: hostMatchOf(host) }, action }
    })
    const last = { match: {}, action: this.#defaults.get('') ?? NOT_FOUND }
    const routes = [...this.#routes, ...ends, last].toSorted(byPrecedence)
    const plain = { protocol: 'http', port: 80, routes, isEdge: true } as const
    const certificates = this.#certificates
    return certificates.length > 0
      ? [plain, { ...plain, port: 443, tls: { certificates } }]
      : [plain]
  }

  #claim(ingress: Ingress, host: string): boolean {
    if (!isHostPattern(host)) {
      this.#warn(ingress, 'InvalidHost', `${quoted(host)} is not a host name`)
      return false
    }
    const { namespace } = ingress.metadata
    // An exact host would take requests from a wildcard's rules.
    const wildcard = host.replace(/^[^.]+/, '*')
    const isCovered = !this.#sharesHosts && this.#routed.has(wildcard)
    const owner =
      this.#owners.get(host) ?? (isCovered ? this.#owners.get(wildcard) : undefined) ?? namespace
    this.#owners.set(host, owner)
    if (owner === namespace || this.#sharesHosts) return true
    this.#warn(ingress, 'HostTaken', `an Ingress of another namespace has the host ${host}`)
    return false
  }

  #addPath(ingress: Ingress, host: string, { path, pathType, backend }: HTTPIngressPath): void {
    const value = path || '/'
    if (!isPath(value)) {
      const advice = 'percent-encode spaces, ?, # and other than ASCII'
      return this.#warn(ingress, 'InvalidPath', `${quoted(value)} is not a path: ${advice}`)
    }
    const type = pathType === 'Exact' ? 'exact' : 'prefix'
    const match = {
      host: host === '' ? undefined : hostMatchOf(host),
      path: { type, value },
    } as const
    this.#routes.push({ match, action: this.#forward(ingress, backend) })
  }

  /** A backend that cannot be found answers 503, as one without pods does. */
  #forward(ingress: Ingress, { service }: IngressBackend): Forward {
    const { namespace } = ingress.metadata
    const found =
      service === undefined
        ? 'a backend must be a Service'
        : poolOf(
            this.#view,
            { namespace, name: service.name },
            service.port.name || (service.port.number ?? 0),
          )
    if (typeof found === 'string') this.#warn(ingress, 'BackendNotFound', found)
    const pool = typeof found === 'string' ? UNAVAILABLE : found
    return { type: 'forward', backends: [{ weight: 1, pool }] }
  }

  /** Without hosts of its own, a certificate serves those of the rules, where '' is any other. */
  #addTls(ingress: Ingress, { hosts: own, secretName }: IngressTLS, ruleHosts: string[]): string[] {
    const { namespace } = ingress.metadata
    const { pair, problem } = secretName
      ? this.#lastGood.keyPair(this.#view, { namespace, name: secretName })
      : { problem: 'spec.tls lacks a secretName' }
    if (problem !== undefined) this.#warn(ingress, 'InvalidCertificate', problem)
    if (pair === undefined) return []
    const hosts = own?.length ? own.filter((host) => this.#claim(ingress, host)) : ruleHosts
    const named = hosts.filter((host) => host !== '')
    if (named.length > 0) this.#certificates.push({ ...pair, hosts: named })
    if (hosts.includes('')) this.#certificates.push(pair)
    return named
  }

  #warn(about: Ingress, reason: string, message: string): void {
    this.warnings.push({ ...warning(reason, message), about })
  }
}

/** The wildcard of an Ingress stands for exactly one label. */
function hostMatchOf(host: string): HostMatch {
  return host.startsWith('*.')
    ? { type: 'child', name: host.slice(2) }
    : { type: 'exact', name: host }
}
