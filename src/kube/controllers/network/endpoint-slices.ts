import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import { Endpoints, Node, Pod, Service } from '../../api/generated/core.ts'
import type { Endpoint, EndpointSlice } from '../../api/generated/discovery.ts'
import { isReady } from '../../api/objects/pods.ts'
import { isDeleting, keyOf } from '../../api/objects/resource.ts'
import { PODS_BY_NODE } from '../../client/cache/indexes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { addressOf, familiesOf, inheritedLabels, portsOf, triggerTime } from './backend.ts'
import {
  componentsOf,
  servicesOfApiServers,
  servicesOfProxy,
  type BuiltInComponentEndpoint,
} from './components.ts'
import { podsOf, selectsPods, servicesOfPod } from './selection.ts'
import { pack, type DesiredSliceEndpoint, type PackedEndpointSlice } from './slice-packing.ts'
import {
  slicesOf,
  sliceWrites,
  watchSlices,
  withoutTriggerTime,
  type EndpointSliceOwner,
} from './slice-writes.ts'

const MANAGER = 'endpointslice-controller.k8s.io'
const ZONE = 'topology.kubernetes.io/zone'
const ENDPOINTS_PER_SLICE = 100

/** Keeps the EndpointSlices of each Service that selects pods. The Service owns them. */
export const endpointSlices: Controller = defineController({
  name: 'endpointslice-controller',
  component: 'endpoint-slice-controller',
  for: Service,
  watches: [
    watch(Pod, servicesOfPod),
    watch(Node, (...change) => [...servicesOnNode(...change), ...servicesOfProxy(...change)]),
    watch(Endpoints, servicesOfApiServers),
    watchSlices(MANAGER),
  ],
  minIntervalMs: 100,
  concurrency: 32,
  plan(service, context) {
    if (!selectsPods(service)) return {}
    const pods = podsOf(service, context)
    const families = familiesOf(service)
    const entries = families.flatMap((family) => [
      ...pods.flatMap((pod) => entryOf(pod, service, family, context) ?? []),
      ...componentsOf(service, family, context).map((one) => componentEntry(one, family)),
    ])
    const stored = slicesOf(service.metadata, MANAGER, context)
    const writes = sliceWrites(sourceOf(service, stored.length === 0, context), stored, (owned) => {
      const packed = pack(entries, owned, ENDPOINTS_PER_SLICE)
      const empty = families.filter((family) => packed.every((one) => one.addressType !== family))
      return [...packed, ...empty.map((family) => placeholder(family, owned))]
    })
    return { writes }
  },
})

function entryOf(
  pod: Pod,
  service: Service,
  family: IpAddressFamily,
  view: InformerCacheReader,
): DesiredSliceEndpoint | undefined {
  const { publishNotReadyAddresses = false, trafficDistribution } = service.spec
  const address = addressOf(pod, service, family)
  const node = view.get(Node, { name: pod.spec.nodeName ?? '' })
  // The pods of a deleted node stay ready until they are collected.
  if (address === undefined || (node === undefined && !publishNotReadyAddresses)) return undefined
  const { ip, ...identity } = address
  const serving = isReady(pod)
  const terminating = isDeleting(pod)
  const ready = publishNotReadyAddresses || (serving && !terminating)
  const endpoint = {
    ...identity,
    addresses: [ip],
    conditions: { ready, serving, terminating },
    zone: node?.metadata.labels?.[ZONE],
  }
  return {
    addressType: family,
    ports: portsOf(pod, service).map((port) => ({ ...port, name: port.name ?? '' })),
    endpoint: { ...endpoint, hints: ready ? hintsOf(endpoint, trafficDistribution) : undefined },
  }
}

function componentEntry(
  { address, ports }: BuiltInComponentEndpoint,
  addressType: IpAddressFamily,
): DesiredSliceEndpoint {
  const { ip, ...identity } = address
  const conditions = { ready: true, serving: true, terminating: false }
  return {
    addressType,
    ports: ports.map((port) => ({ ...port, name: port.name ?? '' })),
    endpoint: { ...identity, addresses: [ip], conditions },
  }
}

function hintsOf({ zone, nodeName }: Endpoint, distribution = ''): Endpoint['hints'] {
  const prefersNode = distribution === 'PreferSameNode'
  if (!prefersNode && !['PreferClose', 'PreferSameZone'].includes(distribution)) return undefined
  const forZones = zone ? [{ name: zone }] : undefined
  const forNodes = prefersNode && nodeName ? [{ name: nodeName }] : undefined
  return (forZones ?? forNodes) && { forZones, forNodes }
}

/** An empty slice tells consumers that there are no endpoints, rather than none known yet. */
function placeholder(
  addressType: IpAddressFamily,
  owned: readonly EndpointSlice[],
): PackedEndpointSlice {
  const slice = owned.find((one) => {
    return one.addressType === addressType && !one.endpoints?.length && !one.ports?.length
  })
  return { addressType, ports: [], endpoints: [], slice, isChanged: slice === undefined }
}

function sourceOf(
  service: Service,
  isFirst: boolean,
  view: InformerCacheReader,
): EndpointSliceOwner {
  const { namespace } = service.metadata
  const changedPods = ({ slice, endpoints }: PackedEndpointSlice): readonly Pod[] => {
    const serving = slice?.endpoints?.filter(({ conditions }) => conditions.serving)
    const wereServing = new Set(serving?.map(({ targetRef }) => targetRef?.uid))
    return endpoints
      .filter(({ conditions, targetRef }) => conditions.serving !== wereServing.has(targetRef?.uid))
      .flatMap(({ targetRef }) => view.get(Pod, { namespace, name: targetRef?.name ?? '' }) ?? [])
  }
  const problem = `Error updating Endpoint Slices for Service ${keyOf(service.metadata)}`
  return {
    owner: service,
    manager: MANAGER,
    labels: inheritedLabels(service),
    annotationsOf: (content) => ({
      ...withoutTriggerTime(content.slice?.metadata.annotations),
      ...triggerTime(service, isFirst, content.isChanged ? changedPods(content) : []),
    }),
    onFailure: (message) => warning('FailedToUpdateEndpointSlices', `${problem}: ${message}`),
  }
}

function servicesOnNode(
  now: Node | undefined,
  before: Node | undefined,
  view: InformerCacheReader,
): string[] {
  if (now && before && now.metadata.labels?.[ZONE] === before.metadata.labels?.[ZONE]) return []
  const pods = view.find(PODS_BY_NODE, (now ?? before)?.metadata.name ?? '')
  return pods.flatMap((pod) => servicesOfPod(pod, undefined, view))
}
