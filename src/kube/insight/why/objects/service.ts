import { Deployment, StatefulSet } from '../../../api/generated/apps.ts'
import { Pod, Service, type ServicePort } from '../../../api/generated/core.ts'
import { EndpointSlice } from '../../../api/generated/discovery.ts'
import { NetworkPolicy, type NetworkPolicyPort } from '../../../api/generated/networking.ts'
import { isNodeDns } from '../../../api/objects/cluster-dns.ts'
import { isActive, isReady } from '../../../api/objects/pods.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { hasLabels, selectorMatches, type ObjectLabels } from '../../../api/objects/selectors.ts'
import { serviceKeysOf, targetsOf } from '../../../network/proxy/service-ports.ts'
import { kubectl, on } from '../commands.ts'
import { eventsOf, firstOf, oncePerList, type DiagnosisClusterView } from '../evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  labelsText,
  nameOf,
  someOf,
  suspect,
  via,
  worstOf,
  type TracedFinding,
} from '../finding.ts'
import { isTypo } from '../similar.ts'
import { portNumber } from './listening.ts'
import { podFinding } from './pod.ts'
import { targetPortFinding } from './target-port.ts'
import { deploymentFinding, statefulSetFinding } from './workloads.ts'

/** The active pods by each `KEY=VALUE` of their labels. */
const BY_LABEL = oncePerList((all: readonly Pod[]) => {
  const index = new Map<string, Pod[]>()
  for (const pod of all.filter(isActive)) {
    for (const pair of Object.entries(pod.metadata.labels ?? {})) {
      const pods = index.getOrInsert(pair.join('='), [])
      pods.push(pod)
    }
  }
  return index
})

const FAMILIES = ['IPv4', 'IPv6'] as const

/** Why a Service leads nowhere, or has no address outside the cluster. */
export function serviceFinding(
  service: Service,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { type, selector, ports = [] } = service.spec
  if (type === 'ExternalName') return evidence.skip('the target of the ExternalName')
  // An API server on loopback has no endpoint, and it has just answered.
  if (isNodeDns(service) || keyOf(service.metadata) === 'default/kubernetes') return undefined
  evidence.skip('whether NetworkPolicies allow a client (use --from and --to)')
  return firstOf(evidence, [
    () => worstOf(ports, (port) => portFinding(service, port, evidence, false)),
    () =>
      selector && selectedBy(service, evidence).length === 0
        ? unmatched(service, evidence)
        : undefined,
    () => evidence.ifAllowed(() => closedByPolicies(service, evidence)),
    () => balancerFinding(service, evidence),
  ])
}

/** The pods of a Service that are neither finished nor leaving. */
export function selectedBy(
  { metadata, spec: { selector } }: Service,
  evidence: DiagnosisClusterView,
): readonly Pod[] {
  const pairs = Object.entries(selector ?? {})
  if (pairs.length === 0) return []
  const byLabel = BY_LABEL(evidence.list(Pod, metadata.namespace))
  return pairs
    .map((pair) => byLabel.get(pair.join('=')) ?? [])
    .reduce((fewest, pods) => (pods.length < fewest.length ? pods : fewest))
    .filter((pod) => pairs.every(([key, value]) => pod.metadata.labels?.[key] === value))
}

/** The slices that list a Service's endpoints. */
export function slicesOf(
  { metadata }: Service,
  evidence: DiagnosisClusterView,
): readonly EndpointSlice[] {
  return evidence
    .list(EndpointSlice, metadata.namespace)
    .filter((slice) => serviceKeysOf(slice).includes(keyOf(metadata)))
}

/**
 * Why one port of a Service has no endpoint, or leads to a port that its pods do not have.
 * Charts list ports that are switched off, so a closed one among open ones counts only if `isUsed`.
 */
export function portFinding(
  service: Service,
  port: ServicePort,
  evidence: DiagnosisClusterView,
  isUsed = true,
): TracedFinding | undefined {
  if (isNodeDns(service)) return undefined
  const { metadata, spec } = service
  const slices = slicesOf(service, evidence)
  const isServed = FAMILIES.some((family) => targetsOf(port, slices, '', family).length > 0)
  const own = suspect(Service, metadata)
  const leads = `${nameOf(service)} sends port ${port.port} to ${port.targetPort}`
  const lacks = `${nameOf(service)} has no ready endpoint for port ${port.port}`
  if (spec.selector === undefined) return isServed ? undefined : via(lacks, unmanaged(service), own)
  const selected = selectedBy(service, evidence)
  const wrongPort = (): TracedFinding | undefined =>
    targetPortFinding({ service, port, pods: selected, isUsed }, evidence)
  if (isServed) return via(leads, wrongPort(), own)
  const finding =
    selected.length === 0
      ? unmatched(service, evidence)
      : selected.some(isReady)
        ? wrongPort()
        : worstOf(selected, (pod) => podFinding(pod, evidence))
  const waiting: TracedFinding = findingOf(
    IN_PROGRESS,
    "The Service's endpoints have not been published yet.",
  )
  return via(lacks, finding ?? waiting, own)
}

function unmanaged({ metadata }: Service): TracedFinding {
  return findingOf(
    'NoSelector',
    `The Service ${metadata.name} has no selector, and no EndpointSlice serves it.`,
  )
}

/** A workload that should have the pods explains their absence better than the selector does. */
function unmatched(service: Service, evidence: DiagnosisClusterView): TracedFinding {
  const { namespace, name } = service.metadata
  const { selector = {} } = service.spec
  const provides = ({ spec }: Deployment | StatefulSet): boolean =>
    hasLabels(spec.template.metadata.labels, selector)
  const inWorkload = firstOf(evidence, [
    () =>
      worstOf(evidence.list(Deployment, namespace).filter(provides), (one) => {
        return scaledToZero(one) ?? deploymentFinding(one, evidence)
      }),
    () =>
      worstOf(evidence.list(StatefulSet, namespace).filter(provides), (one) => {
        return scaledToZero(one) ?? statefulSetFinding(one, evidence)
      }),
  ])
  if (inWorkload !== undefined) return inWorkload
  const message = `The selector ${labelsText(selector)} of the Service ${name} matches no pod.`
  const near = nearestLabels(selector, evidence.list(Pod, namespace).filter(isActive))
  const foreign = near
    ? undefined
    : evidence
        .ifAllowed(() => evidence.list(Pod))
        ?.find((pod) => isActive(pod) && hasLabels(pod.metadata.labels, selector))
  if (foreign !== undefined) {
    const home = foreign.metadata.namespace
    return findingOf('SelectorMatchesNothing', message, {
      chain: [
        `pods with those labels run in the namespace ${home}, but a Service selects only pods of its own namespace`,
      ],
    })
  }
  return findingOf('SelectorMatchesNothing', message, {
    chain: near && [
      `the closest match is ${nameOf(near.pod)}, with the labels ${labelsText(near.labels)}`,
    ],
    look: kubectl(namespace, 'get', 'pods', '--show-labels'),
  })
}

/** A workload that has no pods on purpose. */
export function scaledToZero(workload: Deployment | StatefulSet): TracedFinding | undefined {
  const { kind, metadata, spec } = workload
  if (spec.replicas !== 0) return undefined
  return findingOf('ScaledToZero', `The ${kind} ${metadata.name} is scaled to 0.`, {
    suspects: [suspect(kind === Deployment.kind ? Deployment : StatefulSet, metadata)],
  })
}

/** The pod whose labels look most like a selector's, with the labels that would select it. */
function nearestLabels(
  selector: ObjectLabels,
  pods: readonly Pod[],
): { readonly pod: Pod; readonly labels: ObjectLabels } | undefined {
  const candidates = pods.map((pod) => {
    const own = Object.entries(pod.metadata.labels ?? {})
    const pairs = Object.entries(selector).flatMap(([key, value]) => {
      const found =
        own.find(([name, text]) => name === key && isAlike(text, value)) ??
        own.find(([, text]) => text === value)
      return found === undefined ? [] : [found]
    })
    // Without a mistyped value's key, the selector would match more than was meant.
    const corrected = own.filter(([name]) => Object.hasOwn(selector, name))
    const close = pairs.filter(([name, text]) => isTypo(text, selector[name] ?? ''))
    const score = pairs.length + close.length
    return { pod, labels: Object.fromEntries([...corrected, ...pairs]), score }
  })
  return candidates.filter(({ score }) => score > 0).toSorted((a, b) => b.score - a.score)[0]
}

function isAlike(a: string, b: string): boolean {
  const [x = '', y = ''] = [a, b].map((text) => text.toLowerCase().replaceAll(/[-_.]/g, ''))
  return x !== '' && y !== '' && (isTypo(x, y) || x.includes(y) || y.includes(x))
}

/** Without a client, only policies that admit none to any port are known to be in the way. */
function closedByPolicies(
  service: Service,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const pod = selectedBy(service, evidence).find(({ spec }) => !spec.hostNetwork)
  if (pod === undefined) return undefined
  const isolating = evidence.list(NetworkPolicy, pod.metadata.namespace).filter(({ spec }) => {
    return (
      spec.policyTypes?.includes('Ingress') &&
      selectorMatches(spec.podSelector, pod.metadata.labels)
    )
  })
  const targets = (service.spec.ports ?? []).map(({ targetPort }) => portNumber(pod, targetPort))
  const opens = ({ port, endPort }: NetworkPolicyPort): boolean =>
    port === undefined || endPort !== undefined || targets.includes(portNumber(pod, port))
  const isOpen = isolating
    .flatMap(({ spec }) => spec.ingress ?? [])
    .some(({ ports = [] }) => ports.length === 0 || ports.some(opens))
  if (isolating.length === 0 || targets.length === 0 || isOpen) return undefined
  const names = someOf(isolating.map(({ metadata }) => metadata.name))
  return findingOf(
    'IngressDenied',
    `The NetworkPolicy ${names} admits no client to port ${targets.join(', ')} of the pods of ${nameOf(service)}.`,
    { suspects: isolating.map(({ metadata }) => suspect(NetworkPolicy, metadata)) },
  )
}

function balancerFinding(
  service: Service,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { spec, status } = service
  if (spec.type !== 'LoadBalancer' || status.loadBalancer.ingress?.length) return undefined
  const failure = eventsOf(evidence, service).find(({ type }) => type === 'Warning')
  const ofClass = spec.loadBalancerClass ? ` of the class ${spec.loadBalancerClass}` : ''
  return findingOf(
    'NoLoadBalancer',
    failure
      ? `The load balancer cannot be created: ${failure.message}`
      : `No load balancer controller${ofClass} has given the Service an address.`,
    { chain: [`${nameOf(service)} has no external address`], look: on(service, 'describe') },
  )
}
