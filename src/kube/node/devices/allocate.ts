// Chooses the devices of a device plugin for the containers of a pod.
import type { Container, Pod } from '../../api/generated/core.ts'
import { isSidecar } from '../../api/objects/pods.ts'
import { amountsOf } from '../../api/objects/requests.ts'
import { isHealthy, type DevicePlugin } from './device-plugins.ts'
import type { DevicePluginAllocation } from './pod-device-records.ts'

/**
 * Has the plugin allocate a resource for each container that asks for it. The scheduler counts on
 * later containers getting the devices of an init container that has ended.
 */
export async function allocate(
  pod: Pod,
  resource: string,
  plugin: DevicePlugin,
  taken: ReadonlySet<string>,
): Promise<readonly DevicePluginAllocation[]> {
  const { initContainers = [], containers } = pod.spec
  const needsPreStart = plugin.options.preStartRequired === true
  const allocations: DevicePluginAllocation[] = []
  let free = plugin.devices.filter(isHealthy).flatMap(({ id = '' }) => (taken.has(id) ? [] : id))
  let reusable: readonly string[] = []
  for (const container of [...initContainers, ...containers]) {
    const size = countOf(container, resource)
    if (size === 0) continue
    const ids = await choose(plugin, reusable.slice(0, size), free, size)
    const response = await plugin.socket.call('Allocate', { containers: [{ ids }] })
    const [edits] = response.containers ?? []
    if (edits === undefined) throw new Error('the plugin has answered for no container')
    allocations.push({ container: container.name, resource, ids, edits, needsPreStart })
    const hasEnded = initContainers.includes(container) && !isSidecar(container)
    free = free.filter((id) => !ids.includes(id))
    reusable = [...(hasEnded ? ids : []), ...reusable.filter((id) => !ids.includes(id))]
  }
  return allocations
}

function countOf({ resources }: Container, resource: string): number {
  return amountsOf(resources.limits).get(resource) ?? 0
}

/** The plugin's preference counts only among the free devices. */
async function choose(
  { socket, options }: DevicePlugin,
  required: readonly string[],
  free: readonly string[],
  size: number,
): Promise<readonly string[]> {
  const available = [...required, ...free]
  if (available.length < size)
    throw new Error(`${size} are requested, and ${available.length} free and healthy`)
  const isOpen = options.getPreferredAllocationAvailable === true && required.length < size
  const reply = isOpen
    ? await socket.call('GetPreferredAllocation', { containers: [{ available, required, size }] })
    : {}
  const preferred = (reply.containers?.[0]?.ids ?? []).filter((id) => free.includes(id))
  return [...new Set([...required, ...preferred, ...free])].slice(0, size)
}
