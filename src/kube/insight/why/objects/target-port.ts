import type { Pod, Service, ServicePort } from '../../../api/generated/core.ts'
import { MESH_SIDECAR } from '../../../api/objects/mesh.ts'
import { isReady, isSidecar } from '../../../api/objects/pods.ts'
import { patch } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, labelsText, nameOf, type TracedFinding } from '../finding.ts'
import { fixOf, type WhyFixCommand } from '../fixes/kinds.ts'
import { isLoopback, listenersOf, listenFinding, portNumber } from './listening.ts'
import { oneOfEach } from './origin.ts'

/** One port of a Service, with the pods that it selects. */
export interface ServicePortWithPods {
  readonly service: Service
  readonly port: ServicePort
  readonly pods: readonly Pod[]
  /** Whether a client or an Ingress is known to need this port. */
  readonly isUsed: boolean
}

/** Judges a `targetPort` by the pods' sockets where nodes tell them, and else by their specs. */
export function targetPortFinding(
  route: ServicePortWithPods,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { service, port, isUsed } = route
  const { metadata, spec } = service
  const pods = oneOfEach(
    route.pods.filter((pod) => isReady(pod) && portNumber(pod, port.targetPort)),
  ).filter((pod) => port.protocol === 'TCP' && listenersOf(pod, evidence))
  if (pods.length === 0) {
    // A pod that is not ready may already serve its peers, or may open the port later.
    const isStarting =
      typeof port.targetPort === 'number' &&
      spec.publishNotReadyAddresses &&
      !route.pods.some(isReady)
    return isStarting
      ? undefined
      : (wrongProtocol(route, evidence) ?? undeclaredPort(route, evidence))
  }
  const refusal = (pod: Pod, { targetPort }: ServicePort): TracedFinding | undefined => {
    const number = portNumber(pod, targetPort) ?? 0
    const lead = `The Service ${metadata.name} has the targetPort ${number}`
    return listenFinding(pod, number, lead, evidence)
  }
  const closed = pods.filter((pod) => refusal(pod, port))
  const [pod] = closed
  const finding = pod && refusal(pod, port)
  if (pod === undefined || finding === undefined) return undefined
  const servesOther = spec.ports?.some((one) => one.protocol !== 'TCP' || !refusal(pod, one))
  if (!isUsed && servesOther) {
    return evidence.skip(
      `whether port ${port.port} of ${nameOf(service)}, which is closed, is needed`,
    )
  }
  if (closed.length < pods.length) {
    const selects = `The selector ${labelsText(spec.selector)} of the Service ${metadata.name}`
    const message = `${selects} also matches ${nameOf(pod)}, which does not serve ${port.targetPort}.`
    return findingOf('SelectorTooWide', message, { chain: [finding.message] })
  }
  if (finding.code !== 'ListensElsewhere') return finding
  const open = (listenersOf(pod, evidence) ?? [])
    .filter(({ address }) => !isLoopback(address))
    .map((one) => one.port)
  const declared = pod.spec.containers
    .flatMap(({ ports = [] }) => ports)
    .find((one) => open.includes(one.containerPort))
  return findingOf(
    'TargetPortWrong',
    ((declared && undeclaredPort(route, evidence)) ?? finding).message,
    {
      subject: { kind: service.kind, name: metadata.name, part: `${port.targetPort}` },
      fix: retarget(route, pod, evidence),
    },
  )
}

/** A Service with only a UDP port, whose pods declare and serve that port as TCP. */
function wrongProtocol(
  { service, port, pods: [pod] }: ServicePortWithPods,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  if (pod === undefined || port.protocol === 'TCP' || service.spec.ports?.length !== 1)
    return undefined
  const number = portNumber(pod, port.targetPort)
  const declared = pod.spec.containers
    .flatMap(({ ports = [] }) => ports)
    .filter((one) => one.containerPort === number)
  const isTcp =
    declared.length > 0 && declared.every(({ protocol }) => protocol === 'TCP') && number !== 53
  if (!isTcp || !listenersOf(pod, evidence)?.some((one) => one.port === number)) return undefined
  return findingOf(
    'TargetPortWrong',
    `The Service ${service.metadata.name} forwards ${port.protocol}, but its pods declare and serve port ${number} as TCP.`,
  )
}

/**
 * A container may listen on a port that it does not declare. So a number counts as wrong only if
 * the pods declare more than metrics, and no port of the Service leads to a declared or probed one.
 */
function undeclaredPort(
  route: ServicePortWithPods,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { service, port, pods } = route
  const { targetPort, protocol } = port
  const containers = pods
    .flatMap(({ spec }) => [...spec.containers, ...(spec.initContainers ?? []).filter(isSidecar)])
    .filter(({ name }) => name !== MESH_SIDECAR)
  const declared = containers.flatMap(({ ports = [] }) => ports)
  const fitting = declared.filter((one) => one.protocol === protocol)
  const known = new Set([
    ...declared.flatMap(({ name, containerPort }) => [name, containerPort]),
    ...containers
      .flatMap((one) => [one.readinessProbe, one.livenessProbe, one.startupProbe])
      .map((probe) => (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port),
  ])
  const ports = service.spec.ports ?? []
  const isWrong =
    typeof targetPort === 'string'
      ? !fitting.some(({ name }) => name === targetPort)
      : fitting.some(({ name }) => name !== 'metrics') &&
        !ports.some((one) => known.has(one.targetPort))
  if (!isWrong || pods.length === 0) return undefined
  const texts = fitting.map(
    ({ name, containerPort }) => `${containerPort}${name ? ` (${name})` : ''}`,
  )
  return findingOf(
    'TargetPortWrong',
    `The Service ${service.metadata.name} has the targetPort ${targetPort}, ` +
      `but its pods declare ${[...new Set(texts)].join(', ') || `no ${protocol} port`}.`,
    {
      subject: { kind: service.kind, name: service.metadata.name, part: `${targetPort}` },
      fix: pods[0] && retarget(route, pods[0], evidence),
      // A program may listen on a number that it does not declare.
      isUnproven: typeof targetPort === 'number',
    },
  )
}

/** Sets the targetPort to the only declared port that the pod serves, or to its only port. */
function retarget(
  { service, port }: ServicePortWithPods,
  pod: Pod,
  evidence: DiagnosisClusterView,
): WhyFixCommand | undefined {
  const open = (listenersOf(pod, evidence) ?? []).filter(({ address }) => !isLoopback(address))
  const declared = pod.spec.containers.flatMap(({ ports = [] }) =>
    ports.map((one) => one.containerPort),
  )
  const [value, other] = new Set(
    open.map((one) => one.port).filter((one) => declared.length === 0 || declared.includes(one)),
  )
  if (value === undefined || other !== undefined || port.protocol !== 'TCP') return undefined
  const path = `/spec/ports/${service.spec.ports?.indexOf(port)}/targetPort`
  return fixOf('setTargetPort', patch(service, [{ op: 'replace', path, value }]))
}
