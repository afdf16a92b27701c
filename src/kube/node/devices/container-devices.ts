// What a container gets of its pod's devices, for the runtime and for the pod resources API. Pure.
import type { Container, Pod } from '../../api/generated/core.ts'
import { requestsFor } from '../../api/objects/devices.ts'
import { isSidecar } from '../../api/objects/pods.ts'
import type { ContainerConfig } from '../cri/generated/messages.ts'
import type { ClaimResources, PodResources, Topology } from './generated/messages.ts'
import type { PodDevices } from './pod-device-records.ts'

/** A container's config with its devices. Its own variables and mounts win over a plugin's. */
export function withDevices(
  config: ContainerConfig,
  pod: Pod,
  container: Container,
  record: PodDevices,
): ContainerConfig {
  const edits = record.allocations
    .filter((one) => one.container === container.name)
    .map((one) => one.edits)
  const claimed = claimsOf(pod, container, record).flatMap(({ devices = [] }) => devices)
  if (edits.length + claimed.length === 0) return config
  const envs = edits
    .flatMap((one) => Object.entries(one.envs ?? {}))
    .map(([key, value]) => ({ key, value }))
  const byPath = ({ containerPath }: { readonly containerPath?: string | undefined }) =>
    containerPath
  return {
    ...config,
    envs: distinct([...envs, ...(config.envs ?? [])], ({ key }) => key),
    mounts: distinct(
      [...edits.flatMap(({ mounts = [] }) => mounts), ...(config.mounts ?? [])],
      byPath,
    ),
    devices: distinct(
      [...edits.flatMap(({ devices = [] }) => devices), ...(config.devices ?? [])],
      byPath,
    ),
    annotations: Object.assign(
      {},
      ...edits.map((one) => one.annotations),
      config.annotations,
    ) as Record<string, string>,
    cdiDevices: distinct(
      [...edits, ...claimed].flatMap(({ cdiDevices = [] }) => cdiDevices),
      ({ name }) => name,
    ),
  }
}

/** A pod as the pod resources API shows it: with the containers that run beside each other. */
export function podResourcesOf(
  pod: Pod,
  record: PodDevices,
  topologyOf: (resource: string, id: string) => Topology | undefined,
): PodResources {
  const { initContainers = [], containers: mains } = pod.spec
  const containers = [...initContainers.filter(isSidecar), ...mains].map((container) => {
    const own = record.allocations.filter((one) => one.container === container.name)
    const devices = own.flatMap(({ resource: resourceName, ids }) =>
      ids.map((id) => ({ resourceName, ids: [id], topology: topologyOf(resourceName, id) })),
    )
    return { name: container.name, devices, claims: claimsOf(pod, container, record) }
  })
  return { name: pod.metadata.name, namespace: pod.metadata.namespace, containers }
}

function claimsOf(pod: Pod, container: Container, { claims }: PodDevices): ClaimResources[] {
  return claims.flatMap(({ entry, name, namespace, prepared = [] }) => {
    const asked = requestsFor(pod, container, entry)
    // A driver names a subrequest with its request, and names none for a device of the whole claim.
    const isAsked = (names: readonly string[]): boolean =>
      asked.some(
        (one) =>
          one === undefined || names.length === 0 || names.some((own) => own.split('/')[0] === one),
      )
    const devices = prepared
      .filter(({ requestNames = [] }) => isAsked(requestNames))
      .map(({ driverName, poolName, deviceName, cdiDeviceIds = [] }) => {
        return {
          driverName,
          poolName,
          deviceName,
          cdiDevices: cdiDeviceIds.map((id) => ({ name: id })),
        }
      })
    return asked.length === 0 ? [] : { name, namespace, devices }
  })
}

/** Of items with the same key, the last counts. */
function distinct<Item>(items: readonly Item[], keyOf: (item: Item) => string | undefined): Item[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()]
}
