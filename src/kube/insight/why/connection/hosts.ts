// What a host name stands for, as a pod's resolver and the cluster's DNS would find.
import { Namespace, Pod, Service } from '../../../api/generated/core.ts'
import { isReady } from '../../../api/objects/pods.ts'
import type { ObjectName } from '../../../api/objects/resource.ts'
import { hasLabels } from '../../../api/objects/selectors.ts'
import { kubectl, on } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, someOf, suspect, type TracedFinding } from '../finding.ts'
import { podFinding } from '../objects/pod.ts'
import { selectedBy } from '../objects/service.ts'
import { similarService } from '../similar.ts'

/** A name of the cluster's that is wrong has a finding. One outside the cluster has nothing. */
export interface ClusterDnsDiagnosis {
  readonly service?: Service
  readonly pod?: Pod
  readonly finding?: TracedFinding | undefined
}

/** The pod that looks a name up, and the port to which it then connects. */
export interface DnsLookupPodAndPort {
  readonly pod: Pod
  readonly port: number | undefined
}

const PUBLIC = /\.(com|org|net|io|edu|gov|info|cloud|internal|[a-z]{2})$/

/** Looks a name up from a namespace. */
export function resolveHost(
  host: string,
  own: string,
  evidence: DiagnosisClusterView,
  caller?: DnsLookupPodAndPort,
): ClusterDnsDiagnosis {
  const name = host.replace(/\.$/, '')
  const short = name.replace(/\.svc(\.cluster\.local)?$/, '')
  const isQualified = short !== name
  const [first = '', second, third, more] = short.split('.')
  const serviceAt = (at: ObjectName): Service | undefined =>
    PUBLIC.test(name)
      ? evidence.ifAllowed(() => evidence.get(Service, at))
      : evidence.get(Service, at)
  const namespace = second ?? (isQualified ? undefined : own)
  const service = namespace && !third ? serviceAt({ namespace, name: first }) : undefined
  if (service !== undefined) return { service }
  const parent = { namespace: third ?? own, name: second ?? '' }
  const headless = !more && (third || !isQualified) ? serviceAt(parent) : undefined
  if (headless !== undefined) return memberOf(headless, first, evidence)
  // Another domain may be the cluster's, and the names of pods' addresses always resolve.
  if (/\.pod(\.|$)/.test(name) || (!isQualified && name.includes('.svc.'))) return {}
  const isInside =
    isQualified ||
    second === undefined ||
    name.endsWith('.cluster.local') ||
    (!more && !PUBLIC.test(name) && hasPart(first, third ?? second, own, evidence))
  if (!isInside) return {}
  if (third && !more && third !== 'local') return { finding: unknownName(parent, evidence) }
  if (namespace && !third)
    return { finding: unknownName({ namespace, name: first }, evidence, caller) }
  const message = `The name ${name} cannot resolve: the name of a Service is NAME, NAME.NAMESPACE or NAME.NAMESPACE.svc.cluster.local.`
  return { finding: findingOf('NameMalformed', message) }
}

/** A Service that does not exist, with the similar names that do. */
export function unknownName(
  { namespace, name }: ObjectName,
  evidence: DiagnosisClusterView,
  caller?: DnsLookupPodAndPort,
): TracedFinding {
  const listed = (scope?: string) => evidence.ifAllowed(() => evidence.list(Service, scope))
  const others = (listed() ?? [])
    .filter(({ metadata }) => metadata.name === name)
    .map(({ metadata }) => `${name}.${metadata.namespace}`)
  const neighbours = (listed(namespace) ?? []).map(({ metadata }) => metadata.name)
  const near = similarService(
    name,
    caller ? fittingServices(listed(namespace) ?? [], caller) : neighbours,
  )
  const elsewhere =
    others.length > 0 && `. A Service in another namespace must be called as ${someOf(others)}`
  const hint = near
    ? `, but ${near} does`
    : elsewhere || `, which has ${someOf(neighbours) || 'no Services'}`
  return findingOf(
    'ServiceMissing',
    `The Service ${name} does not exist in the namespace ${namespace}${hint}.`,
    {
      subject: { kind: Service.kind, name },
      look: kubectl(undefined, 'get', 'services', '--all-namespaces'),
      suspects: [suspect(Service, { namespace, name })],
    },
  )
}

/** The names of the Services that have the caller's port, and do not lead back to the caller. */
function fittingServices(
  all: readonly Service[],
  { pod, port }: DnsLookupPodAndPort,
): readonly string[] {
  return all
    .filter(({ spec }) => !port || spec.ports?.some((one) => one.port === port))
    .filter((service) => !selects(service, pod))
    .map(({ metadata }) => metadata.name)
}

function selects({ metadata, spec: { selector } }: Service, pod: Pod): boolean {
  const { namespace, labels } = pod.metadata
  return metadata.namespace === namespace && selector !== undefined && hasLabels(labels, selector)
}

/** A pod that waits for the records of its own headless Service never becomes ready. */
export function unpublishedPeers(
  service: Service,
  pod: Pod,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { clusterIP, publishNotReadyAddresses } = service.spec
  if (clusterIP !== 'None' || publishNotReadyAddresses || !selects(service, pod)) return undefined
  if (selectedBy(service, evidence).some(isReady)) return undefined
  return findingOf(
    'PodNameMissing',
    `The pod looks up its own headless Service ${service.metadata.name} before it is ready, but without publishNotReadyAddresses the Service has DNS records only for ready pods.`,
    { isUnproven: true },
  )
}

/** Whether a name with dots begins with a Service or a pod, or ends with a namespace. */
function hasPart(
  name: string,
  last: string,
  namespace: string,
  evidence: DiagnosisClusterView,
): boolean {
  const find = () =>
    evidence.get(Service, { namespace, name }) ??
    evidence.get(Pod, { namespace, name }) ??
    evidence.get(Namespace, { name: last })
  return evidence.ifAllowed(find) !== undefined
}

function memberOf(
  service: Service,
  hostname: string,
  evidence: DiagnosisClusterView,
): ClusterDnsDiagnosis {
  const { metadata, spec } = service
  const pod = selectedBy(service, evidence).find((one) => {
    return (one.spec.hostname ?? one.metadata.name) === hostname
  })
  const unnamed = (why: string): ClusterDnsDiagnosis => {
    const message = `The name ${hostname}.${metadata.name} does not resolve: ${why}.`
    return { finding: findingOf('PodNameMissing', message, { look: on(service, 'describe') }) }
  }
  if (spec.selector === undefined || /^\d+-/.test(hostname)) return { service }
  if (pod === undefined) return unnamed(`${nameOf(service)} selects no pod with that host name`)
  if (pod.spec.subdomain !== metadata.name) {
    return unnamed(
      `the serviceName or subdomain of ${nameOf(pod)} is ${pod.spec.subdomain ?? 'not set'}, and must be ${metadata.name}`,
    )
  }
  if (isReady(pod) || spec.publishNotReadyAddresses) return { service, pod }
  // The members of a cluster may wait for each other's names. Any other failure comes first.
  const own = podFinding(pod, evidence)
  const waitsForPeers = own?.lead?.log.some((line) => line.includes(`.${metadata.name}`))
  if (!waitsForPeers) return { finding: own }
  return unnamed(
    `${nameOf(pod)} is not ready, and ${nameOf(service)} lacks publishNotReadyAddresses`,
  )
}
