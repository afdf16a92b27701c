// Mistakes in how requests reach pods that are ready.
import { isIP } from 'node:net'
import { Namespace, Service } from '../../../api/generated/core.ts'
import {
  NetworkPolicy,
  type HTTPIngressPath,
  type Ingress,
} from '../../../api/generated/networking.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { selectorMatches } from '../../../api/objects/selectors.ts'
import { noting, patch } from '../commands.ts'
import { resolveHost } from '../connection/hosts.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, labelsText, someOf, worstOf, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { capturesOf } from '../inside/log-rules.ts'
import { isWithin } from '../objects/mounts.ts'
import { selectedBy } from '../objects/service.ts'

const REWRITE = 'nginx.ingress.kubernetes.io/rewrite-target'
const USE_REGEX = 'nginx.ingress.kubernetes.io/use-regex'
const PODS_MAX = 3

/** A path of an Ingress. */
type IngressPath = HTTPIngressPath & { readonly path: string }

/** A path, rewrite or TLS host that does not fit the rest of an Ingress, or its backend's log. */
export function routingFinding(
  ingress: Ingress,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { rules = [], ingressClassName = 'keelson' } = ingress.spec
  const className =
    ingress.metadata.annotations?.['kubernetes.io/ingress.class'] ?? ingressClassName
  const routes = rules
    .flatMap(({ http }) => http?.paths ?? [])
    .map((one) => ({ ...one, path: one.path ?? '/' }))
  // Other controllers have other annotations and wildcards.
  const known = /keelson|nginx/.test(className) ? routes : []
  return (
    worstOf(known, (route) => pathFinding(ingress, route, routes, evidence)) ?? tlsFinding(ingress)
  )
}

function pathFinding(
  ingress: Ingress,
  route: IngressPath,
  routes: readonly IngressPath[],
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { path, pathType } = route
  const { [REWRITE]: target, [USE_REGEX]: usesRegex } = ingress.metadata.annotations ?? {}
  const wrong = (message: string, isUnproven = false): TracedFinding =>
    findingOf('IngressPathWrong', message, { isUnproven })
  if (!target && !usesRegex && /[*(]/.test(path)) {
    return wrong(`The path ${path} is matched as literal text, and not as a pattern.`)
  }
  const group = Number(/\$(\d)/.exec(target ?? '')?.[1] ?? 0)
  if (group >= path.split('(').length) {
    return wrong(
      `The rewrite-target ${target} uses a capture group that the path ${path} does not have, so the backend gets the wrong path.`,
    )
  }
  if (path === '/' && pathType === 'Exact' && routes.length === 1) {
    return wrong(
      'The only path of the Ingress is / with pathType Exact, so no other URL reaches the backend.',
    )
  }
  if (!target && isUnknownTo(ingress, route, path, evidence)) {
    return wrong(
      `The Ingress forwards requests with the prefix ${path} unchanged, and the backend logs 404 for them.`,
      true,
    )
  }
  const answers = target ? answersOf(ingress, route, evidence) : []
  if (answers.length === 0 || answers.some(([, status]) => status !== 404)) return undefined
  return wrong(
    `The Ingress rewrites requests for ${path} to ${target}, and the backend logs 404 for them.`,
    true,
  )
}

function isUnknownTo(
  ingress: Ingress,
  route: IngressPath,
  prefix: string,
  evidence: DiagnosisClusterView,
): boolean {
  const answers =
    prefix === '/'
      ? []
      : answersOf(ingress, route, evidence).filter(([path]) => isWithin(path, prefix))
  return answers.length > 0 && answers.every(([, status]) => status === 404)
}

/** The requests in the access logs of a route's backend. */
function answersOf(
  { metadata }: Ingress,
  { backend }: IngressPath,
  evidence: DiagnosisClusterView,
): readonly (readonly [path: string, status: number])[] {
  const service = evidence.get(Service, { ...metadata, name: backend.service?.name ?? '' })
  const pods = service ? selectedBy(service, evidence).filter(isReady).slice(0, PODS_MAX) : []
  return pods
    .flatMap((pod) => evidence.logOf(pod, pod.spec.containers[0]?.name ?? '', false))
    .filter((line) => !/kube-probe|favicon/.test(line))
    .flatMap((line) => capturesOf(line, 'requestAnswered'))
    .map(({ path = '', status }) => [path, Number(status)] as const)
}

function tlsFinding(ingress: Ingress): TracedFinding | undefined {
  const { rules = [], tls = [] } = ingress.spec
  const served = [...new Set(rules.map(({ host = '' }) => host))]
  const secured = tls.flatMap(({ hosts = [] }) => hosts)
  const isCovered = (host: string): boolean =>
    host === '' ||
    host.startsWith('*') ||
    secured.includes(host) ||
    secured.includes(host.replace(/^[^.]+/, '*'))
  if (served.length === 0 || secured.length === 0 || served.some(isCovered)) return undefined
  return findingOf(
    'TlsHostWrong',
    `The Ingress has rules for ${someOf(served)}, but spec.tls lists only ${someOf(secured)}.`,
    {
      fix: fixOf(
        'setTlsHosts',
        noting(
          patch(ingress, [{ op: 'add', path: '/spec/tls/0/hosts', value: served }]),
          'The certificate must be valid for those hosts.',
        ),
      ),
    },
  )
}

/** An ExternalName is a CNAME record, which no resolver completes with its search domains. */
export function aliasFinding(
  service: Service,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { externalName = '', type } = service.spec
  if (type !== 'ExternalName') return undefined
  const code = 'ExternalNameWrong'
  if (isIP(externalName))
    return findingOf(
      code,
      `The externalName ${externalName} is an IP address, but DNS treats it as a host name.`,
    )
  const { service: target, finding } = resolveHost(
    externalName,
    service.metadata.namespace,
    evidence,
  )
  if (externalName.includes('.svc.')) return finding
  if (target === undefined || target.metadata.uid === service.metadata.uid) return undefined
  return findingOf(
    code,
    `The externalName ${externalName} is not a full DNS name, so it does not resolve.`,
  )
}

/** A policy that selects a namespace by a label such as `name`, which namespaces do not get. */
export function strayPolicy(
  service: Service,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const [pod] = selectedBy(service, evidence)
  const selectors = evidence
    .list(NetworkPolicy, service.metadata.namespace)
    .filter(({ spec }) => pod && selectorMatches(spec.podSelector, pod.metadata.labels))
    .flatMap(({ spec }) => spec.ingress ?? [])
    .flatMap(({ from = [] }) => from.flatMap((peer) => peer.namespaceSelector ?? []))
  return worstOf(selectors, (selector) => {
    const all = evidence.list(Namespace).map(({ metadata }) => metadata)
    const [value, other] = Object.values(selector.matchLabels ?? {})
    const meant = all.find(({ name }) => name === value)
    if (!meant || other || all.some(({ labels }) => selectorMatches(selector, labels)))
      return undefined
    const label = labelsText(selector.matchLabels)
    return findingOf(
      'IngressDenied',
      `A NetworkPolicy allows clients from namespaces with the label ${label}, but the namespace ${meant.name} does not have that label.`,
    )
  })
}
