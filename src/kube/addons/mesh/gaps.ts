// Warnings on the pods and Services that meet a limit of the mesh.
import { Namespace, Pod, Service } from '../../api/generated/core.ts'
import { hasMeshSidecar, MESH_PORTS, MESH_SIDECAR, MESH_USER } from '../../api/objects/mesh.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { keysOf } from '../../api/objects/resource.ts'
import { hasLabels } from '../../api/objects/selectors.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { reportOnce, type ReportedIngressEvents } from '../ingress/events.ts'
import { AccessPolicy } from './access-policy.ts'
import { accountOf, isMember, MEMBERS } from './members.ts'
import { accessTo } from './policies.ts'

const SIDECAR_PORTS: readonly number[] = Object.values(MESH_PORTS)

/** The pods on their nodes' networks, under '' and their node's name. */
const ON_HOST: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: (pod) => (isOnHost(pod) && pod.spec.nodeName ? ['', pod.spec.nodeName] : []),
}

/** Warns of a pod that passes by sidecars, or needs a port of its own sidecar. */
export const podGaps: Controller = defineController<Pod, ReportedIngressEvents>({
  name: 'mesh-pod-controller',
  for: Pod,
  wakesOn: (now, before) =>
    (hasMeshSidecar(now) || isOnHost(now)) &&
    (before === undefined || now.spec.nodeName !== before.spec.nodeName),
  watches: [
    watch(Namespace, (_now, _before, view) => keysOf(view.find(ON_HOST, ''))),
    watch(AccessPolicy, (_now, _before, view) => keysOf(view.find(ON_HOST, ''))),
    watch(Pod, (now, before, view) =>
      isPlacedMember(now) && !isPlacedMember(before)
        ? keysOf(view.find(ON_HOST, now?.spec.nodeName ?? ''))
        : [],
    ),
  ],
  plan: (pod, context) => reportOnce(gapsOfPod(pod, context), context.memory),
})

/** Warns of a Service that asks what the sidecars of its pods do not do. */
export const serviceGaps: Controller = defineController<Service, ReportedIngressEvents>({
  name: 'mesh-service-controller',
  for: Service,
  watches: [
    watch(Namespace, (now, _, view) => servicesIn(now?.metadata.name, view)),
    watch(AccessPolicy, (now, before, view) =>
      servicesIn((now ?? before)?.metadata.namespace, view),
    ),
    watch(Pod, (now, before, view) =>
      isMember(now) && !isMember(before) ? servicesIn(now.metadata.namespace, view) : [],
    ),
  ],
  plan: (service, context) => reportOnce(gapsOfService(service, context), context.memory),
})

function gapsOfPod(pod: Pod, view: InformerCacheReader): readonly KubeEventDraft[] {
  const { nodeName } = pod.spec
  if (hasMeshSidecar(pod)) return isTerminal(pod) ? [] : gapsOfMember(pod)
  if (!isOnHost(pod) || !nodeName) return []
  const isClosedNeighbour = (one: Pod): boolean =>
    one.spec.nodeName === nodeName && refusesPlainText(one, view)
  if (!view.find(MEMBERS, '').some(isClosedNeighbour)) return []
  const message =
    "this pod uses its node's network, so it reaches the mesh's pods on that node in plain text, " +
    'whatever their mode and their AccessPolicies'
  return [warning('MeshBypassed', message)]
}

function gapsOfMember({ spec }: Pod): readonly KubeEventDraft[] {
  const events: KubeEventDraft[] = []
  for (const container of [...(spec.initContainers ?? []), ...spec.containers]) {
    const { name, securityContext, ports = [] } = container
    if (name === MESH_SIDECAR) continue
    if ((securityContext?.runAsUser ?? spec.securityContext?.runAsUser) === MESH_USER) {
      const message = `the container ${name} runs as the sidecar's user ${MESH_USER}`
      events.push(
        warning(
          'MeshBypassed',
          `${message}, so its calls leave in plain text; choose another user`,
        ),
      )
    }
    for (const { containerPort: port, protocol } of ports) {
      if (protocol !== 'TCP' || !SIDECAR_PORTS.includes(port)) continue
      const message = `port ${port} of the container ${name} belongs to the sidecar; choose another`
      events.push(warning('MeshPortTaken', message))
    }
  }
  return events
}

function gapsOfService(
  { metadata, spec }: Service,
  view: InformerCacheReader,
): readonly KubeEventDraft[] {
  const { selector = {}, ports = [], type, ipFamilies = [] } = spec
  if (Object.keys(selector).length === 0) return []
  const pods = view
    .find(MEMBERS, metadata.namespace)
    .filter((pod) => hasLabels(pod.metadata.labels, selector))
  if (pods.length === 0) return []
  const isClosed = pods.some((pod) => refusesPlainText(pod, view))
  const hasTcp = ports.some(({ protocol }) => protocol === 'TCP')
  const unchecked = ports.filter(({ protocol }) => protocol !== 'TCP')
  const messages: string[] = []
  if (isClosed && unchecked.length > 0) {
    const names = unchecked.map(({ port, protocol }) => `${port}/${protocol}`).join(', ')
    messages.push(`the mesh neither encrypts nor checks ${names}; use a NetworkPolicy`)
  }
  if (isClosed && hasTcp && (type === 'NodePort' || type === 'LoadBalancer')) {
    messages.push('its pods refuse clients outside the mesh; use an Ingress or a Gateway')
  }
  if (hasTcp && ipFamilies.includes('IPv6')) {
    messages.push('pods of the mesh refuse TCP over IPv6; give the Service only IPv4')
  }
  if (spec.internalTrafficPolicy === 'Local' || spec.trafficDistribution) {
    messages.push(
      'sidecars ignore internalTrafficPolicy and trafficDistribution, and call all pods',
    )
  }
  return messages.map((message) => warning('MeshLimit', message))
}

function refusesPlainText(pod: Pod, view: InformerCacheReader): boolean {
  return !accessTo(accountOf(pod), view).allowsPlainText
}

/** The cluster's own daemons are trusted with the node anyway. */
function isOnHost(pod: Pod): boolean {
  return (
    pod.spec.hostNetwork === true && pod.metadata.namespace !== 'kube-system' && !isTerminal(pod)
  )
}

function isPlacedMember(pod: Pod | undefined): boolean {
  return isMember(pod) && Boolean(pod.spec.nodeName)
}

function servicesIn(namespace: string | undefined, view: InformerCacheReader): readonly string[] {
  return namespace === undefined ? [] : keysOf(view.list(Service, namespace))
}
