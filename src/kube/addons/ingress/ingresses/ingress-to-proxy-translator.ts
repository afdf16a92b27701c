import { Secret, Service } from '../../../api/generated/core.ts'
import type {
  HTTPIngressPath,
  Ingress,
  IngressBackend,
  IngressTLS,
} from '../../../api/generated/networking.ts'
import { keyOf, type ObjectName } from '../../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { normal, warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import { quoted } from '../../gateway-api/unsupported.ts'
import type {
  ProxyListener,
  ProxyPathRewrite,
  ProxyServerCertificate,
} from '../../haproxy/model.ts'
import { poolOf, UNAVAILABLE } from '../../haproxy/pools.ts'
import { isHostPattern, isPath, isPattern } from '../../haproxy/syntax.ts'
import { fromEdge } from '../../mesh/calls.ts'
import type { LastGoodProxyObjects } from '../last-good.ts'
import { DEFAULT_CERTIFICATE } from '../names.ts'
import { isGuarded, readAnnotations, type IngressAnnotationSettings } from './annotations.ts'
import { readBackend, type IngressBackendProtocol } from './backend-annotations.ts'
import { NOT_FOUND, routesOf, type IngressRouteEntry, type IngressPathHandling } from './entries.ts'
import { foreignFeaturesOf, idleAnnotationEvents } from './foreign-features.ts'

const UNMATCHED: IngressPathHandling = { action: NOT_FOUND }
const CLOSED: IngressPathHandling = { action: { type: 'respond', status: 503 }, isGuarded: true }

/** The Services that an Ingress sends requests to. */
export function backendsOf({ metadata: { namespace }, spec }: Ingress): readonly ObjectName[] {
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  return [spec.defaultBackend, ...paths.map(({ backend }) => backend)]
    .flatMap((backend) => backend?.service?.name ?? [])
    .map((name) => ({ namespace, name }))
}

/** Turns Ingresses into the listeners of one proxy. Add the oldest first: it wins each conflict. */
export class IngressToProxyTranslator {
  readonly warnings: KubeEventDraft[] = []
  /** Whether a guard needs the addresses of clients. */
  checksSources = false
  /** Whether a host needs the default certificate. It is known after `listeners()`. */
  needsDefaultCertificate = false
  #hasStreams = false
  #servesAuth = false
  readonly #view: InformerCacheReader
  readonly #lastGood: LastGoodProxyObjects
  readonly #sharesHosts: boolean
  readonly #entries: IngressRouteEntry[] = []
  readonly #certificates: ProxyServerCertificate[] = []
  /** The namespace that named each host first. */
  readonly #owners = new Map<string, string>()
  /** The hosts of rules. One that only has a certificate is served by wildcards and defaults. */
  readonly #routed = new Set<string>()
  /** Default backends by host, by `/NAMESPACE`, and for all other hosts under ''. */
  readonly #defaults = new Map<string, IngressPathHandling>()
  /** The hosts that port 80 never serves, each with the Ingress that asks for that. */
  readonly #httpsOnly = new Map<string, Ingress>()
  /** The keys of the Services that have lost a guard, each with the name of its Ingress. */
  readonly #unguarded = new Map<string, string>()

  constructor(view: InformerCacheReader, lastGood: LastGoodProxyObjects, sharesHosts: boolean) {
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

  /**
   * Notes an Ingress that has no room, before any is added. If it has a guard, its Services get no
   * requests, because those for its paths would reach them through a shorter path without one.
   */
  leaveOut(ingress: Ingress): void {
    if (!isGuarded(readAnnotations(this.#view, ingress))) return
    for (const at of backendsOf(ingress)) this.#unguarded.set(keyOf(at), ingress.metadata.name)
  }

  /** Returns the hosts that the Ingress was given. */
  add(ingress: Ingress): readonly string[] {
    const { rules = [], tls = [], defaultBackend } = ingress.spec
    const annotated = readAnnotations(this.#view, ingress)
    const { problems, appRoot, usesPatterns, rewriteTarget, pathType, schemes } = annotated
    for (const problem of problems) this.#warn(ingress, 'InvalidAnnotation', problem)
    const hasPatterns = usesPatterns || rewriteTarget !== undefined || pathType === 'pattern'
    this.#report(ingress, [...annotated.notes, ...foreignFeaturesOf(ingress, hasPatterns)])
    if (annotated.isCanary) return []
    const hosts: string[] = []
    for (const { host = '', http } of rules) {
      if (host !== '' && !this.#claim(ingress, host)) continue
      hosts.push(host)
      if (host !== '') this.#routed.add(host)
      if (appRoot !== undefined) {
        const action = { type: 'relocate', status: 302, url: appRoot, addsRequest: false } as const
        this.#entries.push({
          host,
          path: { type: 'exact', value: '/' },
          action,
          only: schemes.only,
        })
      }
      for (const path of http?.paths ?? []) this.#addPath(ingress, annotated, host, path)
    }
    if (defaultBackend !== undefined) {
      const handling = this.#handling(ingress, annotated, defaultBackend)
      for (const key of [...hosts, `/${ingress.metadata.namespace}`, '']) {
        if (!this.#defaults.has(key)) this.#defaults.set(key, handling)
      }
    }
    if (schemes.only === 'https' || schemes.toHttps === 'always') {
      for (const host of rules.length > 0 ? hosts : ['']) this.#httpsOnly.set(host, ingress)
    }
    const secured = tls.flatMap((one) =>
      this.#addTls(ingress, one, rules.length > 0 ? hosts : ['']),
    )
    return [...new Set([...hosts, ...secured])].filter((host) => host !== '')
  }

  listeners(): readonly ProxyListener[] {
    // A named host never falls through to rules without a host, which any namespace may write.
    const ends = [...this.#routed].map((host): IngressRouteEntry => {
      const namespace = this.#owners.get(host)
      const handling = this.#defaults.get(host) ?? this.#defaults.get(`/${namespace}`) ?? UNMATCHED
      return { host, ...handling }
    })
    const entries = [
      ...this.#entries,
      ...ends,
      { host: '', ...(this.#defaults.get('') ?? UNMATCHED) },
    ]
    const secured = new Set(this.#certificates.flatMap(({ hosts = [''] }) => hosts))
    const hasCertificate = (host: string): boolean =>
      [host, host.replace(/^[^.]+/, '*'), ''].some((name) => secured.has(name))
    const certificates = [...this.#certificates, ...this.#defaultCertificates(hasCertificate)]
    const edge = { protocol: 'http', isEdge: true, hasStreams: this.#hasStreams } as const
    const plain = { ...edge, port: 80, routes: routesOf(entries, hasCertificate) }
    // The listener with TLS has the same routes, but redirects none of them to HTTPS.
    const servesAuth = this.#servesAuth
    if (certificates.length === 0) return [{ ...plain, servesAuth }]
    const secure = { ...edge, port: 443, routes: routesOf(entries), tls: { certificates } }
    return [plain, { ...secure, servesAuth }]
  }

  /** Without a certificate, a host that port 80 does not serve could not be reached at all. */
  #defaultCertificates(
    hasCertificate: (host: string) => boolean,
  ): readonly ProxyServerCertificate[] {
    const bare = [...this.#httpsOnly].filter(([host]) => !hasCertificate(host))
    this.needsDefaultCertificate = bare.length > 0
    if (bare.length === 0 || this.#view.get(Secret, DEFAULT_CERTIFICATE) === undefined) return []
    const { pair, problem } = this.#lastGood.keyPair(this.#view, DEFAULT_CERTIFICATE)
    return bare.flatMap(([host, ingress]) => {
      if (problem !== undefined) this.#warn(ingress, 'InvalidCertificate', problem)
      if (pair === undefined) return []
      const message =
        `spec.tls gives no certificate for ${host || 'rules without a host'}, so clients get ` +
        `that of the Secret ${keyOf(DEFAULT_CERTIFICATE)}, which is self-signed by default`
      this.#report(ingress, [normal('DefaultCertificate', message)])
      return { ...pair, hosts: host === '' ? undefined : [host] }
    })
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
    this.#warn(
      ingress,
      'HostTaken',
      `an Ingress of another namespace already uses the host ${host}`,
    )
    return false
  }

  #addPath(
    ingress: Ingress,
    annotated: IngressAnnotationSettings,
    host: string,
    rule: HTTPIngressPath,
  ): void {
    const value = rule.path || '/'
    const { usesPatterns, rewriteTarget: target = value } = annotated
    const isRewritten = target !== value
    const chosen = rule.pathType === 'ImplementationSpecific' ? annotated.pathType : undefined
    const isExact = rule.pathType === 'Exact' || chosen === 'exact'
    const type = isExact ? 'exact' : usesPatterns || isRewritten ? 'pattern' : (chosen ?? 'prefix')
    const pattern = isExact ? '/' : value
    const rewrite = isRewritten ? { pattern, target } : undefined
    const handling = this.#handling(ingress, annotated, rule.backend, rewrite)
    if (type === 'pattern' ? isPattern(value) : isPath(value)) {
      this.#entries.push({ host, path: { type, value }, ...handling })
      return
    }
    const problem =
      type === 'pattern'
        ? 'is not a regular expression of the supported kind'
        : 'is not a path: percent-encode spaces, ?, # and non-ASCII characters'
    this.#warn(ingress, 'InvalidPath', `${quoted(value)} ${problem}`)
    if (handling.isGuarded !== true) return
    // Its requests must not fall to a shorter path that has no guard.
    const start = /^\/[\w/~-]{0,300}/.exec(value)?.[0] ?? '/'
    this.#entries.push({ host, path: { type: 'pattern', value: start }, ranksAs: value, ...CLOSED })
  }

  /** A backend that cannot be found answers 503, as one without pods does. */
  #handling(
    ingress: Ingress,
    annotated: IngressAnnotationSettings,
    { service }: IngressBackend,
    rewrite?: ProxyPathRewrite,
  ): IngressPathHandling {
    const { isClosed, redirect, schemes, forward } = annotated
    const closed = { ...CLOSED, only: schemes.only }
    if (isClosed) return closed
    if (redirect !== undefined) return { action: redirect, only: schemes.only }
    const { namespace } = ingress.metadata
    const asked = service ? this.#askedBy(ingress, service.name) : {}
    if (asked === 'closed') return closed
    const protocol = annotated.protocol ?? asked
    const found =
      service === undefined
        ? 'a backend must be a Service'
        : poolOf(
            this.#view,
            { namespace, name: service.name },
            service.port.name || (service.port.number ?? 0),
          )
    if (typeof found === 'string') this.#warn(ingress, 'BackendNotFound', found)
    const pool =
      typeof found === 'string'
        ? UNAVAILABLE
        : fromEdge(this.#view, namespace, { ...found, ...protocol }, true)
    const { allowedRanges, deniedRanges, limits, externalAuth } = forward.guard ?? {}
    this.checksSources ||= (allowedRanges ?? deniedRanges ?? limits) !== undefined
    this.#servesAuth ||= externalAuth?.server.type === 'proxy'
    this.#hasStreams ||= protocol.isHttp2 === true
    return {
      action: { type: 'forward', backends: [{ weight: 1, pool }], rewrite, ...forward },
      ...schemes,
      isGuarded: isGuarded(annotated),
    }
  }

  /** The protocol that a backend's Service asks for, unless it must get no requests. */
  #askedBy(ingress: Ingress, name: string): IngressBackendProtocol | 'closed' {
    const service = this.#view.get(Service, { namespace: ingress.metadata.namespace, name })
    if (service === undefined) return {}
    const guard = this.#unguarded.get(keyOf(service.metadata))
    if (guard !== undefined) {
      const message =
        `the Ingress ${guard}, which restricts access to the Service ${name}, ` +
        "does not fit into the proxy's configuration"
      this.#warn(ingress, 'ConfigurationTooLarge', `${message}; requests for that Service get 503`)
      return 'closed'
    }
    const { protocol = {}, problems, ofTraefik } = readBackend(service)
    for (const problem of problems) this.#warn(ingress, 'InvalidAnnotation', problem)
    this.#report(ingress, idleAnnotationEvents(ofTraefik, `of the Service ${name}`))
    return problems.length > 0 ? 'closed' : protocol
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
    this.#report(about, [warning(reason, message)])
  }

  #report(about: Ingress, events: readonly KubeEventDraft[]): void {
    this.warnings.push(...events.map((event) => ({ ...event, about })))
  }
}
