// Follows a connection: name, Service, endpoints, ports, policies and the mesh.
import { HTTPRoute } from '../../../addons/gateway-api/types.ts'
import { isMember } from '../../../addons/mesh/members.ts'
import { serviceParents } from '../../../addons/mesh/routes.ts'
import { familyOf, type IpAddressFamily } from '../../../../base/net/addresses.ts'
import { Node, Pod, Service, type ServicePort } from '../../../api/generated/core.ts'
import { isNodeDns } from '../../../api/objects/cluster-dns.ts'
import { pathProblemOf, POD_NETWORK_DEGRADED } from '../../../api/objects/pod-network.ts'
import { isTerminal, podIpsOf } from '../../../api/objects/pods.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { clusterIpsOf, targetsOf } from '../../../network/proxy/service-ports.ts'
import { kubectl, on } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, suspect, via, type TracedFinding } from '../finding.ts'
import { isLoopback, listenFinding } from '../objects/listening.ts'
import { podFinding } from '../objects/pod.ts'
import { portFinding, slicesOf } from '../objects/service.ts'
import type { PodConnectionDestination } from './destination.ts'
import { isStop, type PodConnectionAfterNat, type ConnectionStageResult } from './flow.ts'
import { resolveHost, unknownName } from './hosts.ts'
import { meshPassage } from './mesh.ts'
import { namePassage } from './names.ts'
import { outside, ownLoopback } from './other-ends.ts'
import { NODE_DNS_ADDRESS, policyPassage, sourceOf } from './policies.ts'

/** The stages that a connection passes, and what stops it after them, if anything does. */
export interface PodConnectionTrace {
  readonly steps: readonly string[]
  readonly finding?: TracedFinding | undefined
}

/** Lazy, so that nothing behind the first stop is read. */
type ConnectionStages = Iterable<ConnectionStageResult>

/** Follows a connection from a pod to the first stage that stops it. */
export function pathOf(
  from: Pod,
  to: PodConnectionDestination,
  evidence: DiagnosisClusterView,
): PodConnectionTrace {
  const steps: string[] = []
  // The stages before a refused read are still worth telling.
  return evidence.ifReadable(() => walk(stagesTo(from, to, evidence), steps)) ?? { steps }
}

function walk(stages: ConnectionStages, steps: string[] = []): PodConnectionTrace {
  for (const passage of stages) {
    if (isStop(passage)) return { steps, finding: passage }
    steps.push(passage)
  }
  return { steps }
}

function* stagesTo(
  from: Pod,
  destination: PodConnectionDestination,
  evidence: DiagnosisClusterView,
): ConnectionStages {
  if (!hasAddress(from)) return yield offline(from, evidence)
  const { port, protocol } = destination
  if (destination.type === 'address') {
    const { address } = destination
    if (isLoopback(address)) return yield ownLoopback(from, port, evidence)
    const service = evidence.list(Service).find((one) => clusterIpsOf(one).includes(address))
    if (service)
      return yield* throughService(from, service, destination, familyOf(address), evidence)
    const to = podAt(address, evidence.list(Pod))
    return yield* betweenEnds({ from, to, address, port, protocol }, evidence)
  }
  if (destination.type === 'service') {
    const service = evidence.get(Service, destination)
    if (service === undefined) return yield unknownName(destination, evidence, { pod: from, port })
    yield namePassage(from, service, evidence)
    const family = service.spec.ipFamilies?.[0] || 'IPv4'
    return yield* throughService(from, service, destination, family, evidence)
  }
  if (destination.type === 'host') return yield* stagesToHost(from, destination, evidence)
  const to = evidence.get(Pod, destination)
  if (to === undefined) {
    const { namespace, name } = destination
    const message = `The pod ${name} does not exist in the namespace ${namespace}.`
    return yield findingOf('PodMissing', message, { look: kubectl(namespace, 'get', 'pods') })
  }
  if (!hasAddress(to)) return yield offline(to, evidence)
  yield* betweenEnds({ from, to, address: to.status.podIP ?? '', port, protocol }, evidence)
  const closed =
    protocol === 'TCP' && listenFinding(to, port, `The client calls port ${port}`, evidence)
  if (closed) yield closed
}

function* stagesToHost(
  from: Pod,
  to: PodConnectionDestination & { readonly name: string },
  evidence: DiagnosisClusterView,
): ConnectionStages {
  const alias = from.spec.hostAliases?.find(({ hostnames }) => hostnames?.includes(to.name))
  const address = to.name === 'localhost' ? '127.0.0.1' : alias?.ip
  if (address) return yield* stagesTo(from, { ...to, type: 'address', address }, evidence)
  const { service, pod, finding } = resolveHost(to.name, from.metadata.namespace, evidence, {
    pod: from,
    port: to.port,
  })
  if (finding !== undefined) return yield finding
  if (service === undefined) return yield* outside(from, to, evidence)
  if (pod !== undefined) yield namePassage(from, service, evidence)
  const { namespace, name } = (pod ?? service).metadata
  yield* stagesTo(from, { ...to, type: pod ? 'pod' : 'service', namespace, name }, evidence)
}

function* throughService(
  from: Pod,
  service: Service,
  { port, protocol }: PodConnectionDestination,
  family: IpAddressFamily,
  evidence: DiagnosisClusterView,
): ConnectionStages {
  const { metadata, spec } = service
  if (spec.type === 'ExternalName') {
    return yield `service: an alias of ${spec.externalName}, which was not checked`
  }
  const found = spec.ports?.find((one) => one.port === port && one.protocol === protocol)
  // A headless Service translates nothing: the client connects to a pod, on the port that it names.
  const isHeadless = spec.clusterIP === 'None'
  const listed = found ?? (isHeadless ? spec.ports?.[0] : undefined)
  if (listed === undefined && isHeadless) {
    return yield 'service: headless and without ports; name one of its pods to follow it further'
  }
  if (listed === undefined) return yield missingPort(service, port, protocol)
  if (isNodeDns(service)) {
    const flow = { from, to: undefined, address: NODE_DNS_ADDRESS, port, protocol }
    return yield policyPassage(flow, 'egress', evidence)
  }
  const broken = portFinding(service, listed, evidence)
  if (broken !== undefined) return yield broken
  const all = targetsOf(listed, slicesOf(service, evidence), from.spec.nodeName ?? '', family)
  const near = all.filter(({ isLocal }) => isLocal || spec.internalTrafficPolicy !== 'Local')
  const ready = near.filter(({ isReady }) => isReady)
  const targets = ready.length > 0 ? ready : near
  const [first] = targets
  if (first === undefined) return yield outOfReach(from, service, family, all.length > 0)
  if (isHeadless && found && first.port !== port)
    return yield untranslated(service, found, first.port)
  yield `service: ${nameOf(service)} forwards to port ${isHeadless ? port : first.port} of ${targets.length} endpoint(s)`
  yield* routeNotes(from, service, evidence)
  // Endpoints that a user has written may be pods of any namespace.
  const pods = evidence.list(Pod, spec.selector && metadata.namespace)
  const paths = targets.map(({ address, port: targetPort }) => {
    const flow = { from, to: podAt(address, pods), address, protocol, isTranslated: !isHeadless }
    return walk(betweenEnds({ ...flow, port: isHeadless ? port : targetPort }, evidence))
  })
  const stopped = paths.filter(({ finding }) => finding !== undefined)
  if (stopped.length > 0 && stopped.length < paths.length) {
    yield `endpoints: ${stopped.length} of ${paths.length} fail, so some connections pass`
  }
  const [shown] = [...stopped, ...paths]
  yield* shown?.steps ?? []
  if (shown?.finding) yield shown.finding
}

function* betweenEnds(
  flow: PodConnectionAfterNat,
  evidence: DiagnosisClusterView,
): ConnectionStages {
  const { from, address } = flow
  if (sourceOf(flow) === undefined) {
    const message = `The client ${nameOf(from)} has no ${familyOf(address)} address.`
    return yield findingOf('FamilyMissing', message)
  }
  yield policyPassage(flow, 'egress', evidence)
  const cut = evidence.ifReadable(() => brokenPath(flow, evidence))
  if (cut !== undefined) yield cut
  yield policyPassage(flow, 'ingress', evidence)
  const mesh = meshPassage(flow, evidence)
  if (mesh !== undefined) yield mesh
}

/** A node's message names only a few peers. So both ends are asked. */
function brokenPath(
  { from, to }: PodConnectionAfterNat,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const names = new Set([from, to].flatMap((pod) => pod?.spec.nodeName ?? []))
  if (names.size < 2) return undefined
  const [near, far] = [...names].map((name) => evidence.get(Node, { name }))
  if (near === undefined || far === undefined) return undefined
  const problem = problemBetween(near, far) ?? problemBetween(far, near)
  if (problem === undefined) return undefined
  const message = `Probes between ${[...names].join(' and ')} fail. ${problem}`
  return findingOf(POD_NETWORK_DEGRADED, message, {
    remedy: 'Run keelson doctor on both nodes.',
    look: on(near, 'describe'),
  })
}

function problemBetween(node: Node, peer: Node): string | undefined {
  const problem = pathProblemOf(node)
  return problem?.includes(` ${peer.metadata.name} (`) ? problem : undefined
}

/** A route chooses its backends by each request, which a connection does not tell. */
function* routeNotes(
  from: Pod,
  { metadata }: Service,
  evidence: DiagnosisClusterView,
): ConnectionStages {
  if (!isMember(from)) return
  for (const route of evidence.ifReadable(() => evidence.list(HTTPRoute, metadata.namespace)) ??
    []) {
    if (!serviceParents(route).some(({ name }) => name === metadata.name)) continue
    yield `mesh: the HTTPRoute ${keyOf(route.metadata)} may choose other backends, which were not checked`
  }
}

function hasAddress(pod: Pod): boolean {
  return pod.status.podIP !== undefined && !isTerminal(pod)
}

function podAt(address: string, pods: readonly Pod[]): Pod | undefined {
  return pods.find((pod) => {
    return hasAddress(pod) && !pod.spec.hostNetwork && podIpsOf(pod).includes(address)
  })
}

function offline(pod: Pod, evidence: DiagnosisClusterView): TracedFinding {
  const ended: TracedFinding = findingOf('PodEnded', `The pod ${pod.metadata.name} has terminated.`)
  return via(`${nameOf(pod)} has no address`, podFinding(pod, evidence) ?? ended)
}

function missingPort(service: Service, port: number, protocol: string): TracedFinding {
  const wanted = `${protocol} ${port}`
  const { metadata, spec } = service
  const ports = (spec.ports ?? []).map((one) => `${one.protocol} ${one.port}`).join(', ')
  return findingOf(
    'ServicePortMissing',
    `The Service ${metadata.name} has no port ${wanted}, only ${ports}.`,
    {
      subject: { kind: service.kind, name: metadata.name, part: wanted },
      look: on(service, 'describe'),
      suspects: [suspect(Service, metadata)],
    },
  )
}

function outOfReach(
  from: Pod,
  service: Service,
  family: IpAddressFamily,
  isElsewhere: boolean,
): TracedFinding {
  const { name } = service.metadata
  if (!isElsewhere) {
    return findingOf('FamilyMissing', `The Service ${name} has no ${family} endpoint.`)
  }
  return findingOf(
    'NoLocalEndpoint',
    `The Service ${name} has internalTrafficPolicy Local, and no endpoint on ${from.spec.nodeName}.`,
    { suspects: [suspect(Service, service.metadata)] },
  )
}

function untranslated(
  { metadata }: Service,
  { port }: ServicePort,
  targetPort: number,
): TracedFinding {
  return findingOf(
    'HeadlessPort',
    `The Service ${metadata.name} is headless, so clients must use port ${targetPort}, not ${port}.`,
  )
}
