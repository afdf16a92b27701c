// Which pods are evicted, and why, in the kubelet's order and words.
import type { Pod } from '../../api/generated/core.ts'
import { amountsOf, podRequests } from '../../api/objects/requests.ts'
import { isSidecar } from '../../api/objects/pods.ts'
import { formatQuantity, NANO } from '../../api/quantity.ts'
import { EVICTED } from '../pods/ending.ts'
import type { Eviction } from '../pods/model.ts'
import type { Shortage } from './thresholds.ts'

const STORAGE = 'ephemeral-storage'

/** What a container or a volume uses. A container's disk is its writable layer and its logs. */
export interface Usage {
  readonly memory: number
  readonly disk: number
  readonly inodes: number
}

/** What a pod uses, by the names of its containers and of its emptyDirs on disk. */
export interface PodUsage {
  readonly pod: Pod
  readonly containers: ReadonlyMap<string, Usage>
  readonly volumes: ReadonlyMap<string, Usage>
}

/** A pod to evict. */
export interface Victim {
  readonly pod: Pod
  readonly cause: Eviction
}

/** The first victim: pods above their request, then the lowest priority, then the most excess. */
export function victimOf(shortage: Shortage, usages: readonly PodUsage[]): Victim | undefined {
  const { signal } = shortage
  const measure =
    signal === 'memory.available' ? 'memory' : signal.endsWith('inodesFree') ? 'inodes' : 'disk'
  const resource = measure === 'disk' ? STORAGE : measure
  const [first] = usages
    .map((usage) => {
      const excess = totalOf(usage, measure) - (podRequests(usage.pod.spec).get(resource) ?? 0)
      return { usage, excess, priority: usage.pod.spec.priority ?? 0 }
    })
    .toSorted((a, b) => {
      const byRequest = Number(b.excess > 0) - Number(a.excess > 0)
      return byRequest || a.priority - b.priority || b.excess - a.excess
    })
  if (first === undefined) return undefined
  const { pod, containers } = first.usage
  const amounts = `Threshold quantity: ${amountText(shortage.least)}, available: ${amountText(shortage.available)}`
  const culprits = pod.spec.containers.flatMap(({ name, resources: { requests } }) => {
    const used = containers.get(name)?.[measure] ?? 0
    if (measure === 'inodes' || used <= (amountsOf(requests).get(resource) ?? 0)) return []
    return `Container ${name} was using ${amountText(used)}, request is ${requests?.[resource] ?? 0}, has larger consumption of ${resource}. `
  })
  const message = `The node was low on resource: ${resource}. ${amounts}. ${culprits.join('')}`
  const { graceSecondsMax } = shortage
  return { pod, cause: { reason: EVICTED, message, ...(graceSecondsMax && { graceSecondsMax }) } }
}

/** Whether a pod limits the size of an emptyDir on disk, or the storage of a container. */
export function hasStorageLimits(pod: Pod): boolean {
  const { volumes = [] } = pod.spec
  const hasSized = volumes.some(({ emptyDir }) => !emptyDir?.medium && emptyDir?.sizeLimit)
  return hasSized || containerLimits(pod).length > 0
}

/** The pod as a victim, if it uses more storage than its own limits allow. */
export function overLimit(usage: PodUsage): Victim | undefined {
  const { pod, containers, volumes } = usage
  const victim = (message: string): Victim => ({ pod, cause: { reason: EVICTED, message } })
  for (const { name, emptyDir } of pod.spec.volumes ?? []) {
    const limit = bytesOf(emptyDir?.sizeLimit)
    if (limit > 0 && (volumes.get(name)?.disk ?? 0) > limit) {
      return victim(
        `Usage of EmptyDir volume "${name}" exceeds the limit "${emptyDir?.sizeLimit}". `,
      )
    }
  }
  const limits = containerLimits(pod)
  const total = limits.reduce((sum, { bytes }) => sum + bytes, 0)
  if (total > 0 && totalOf(usage, 'disk') > total) {
    return victim(
      `Pod ephemeral local storage usage exceeds the total limit of containers ${amountText(total)}. `,
    )
  }
  const over = limits.find(({ name, bytes }) => (containers.get(name)?.disk ?? 0) > bytes)
  return (
    over &&
    victim(
      `Container ${over.name} exceeded its local ephemeral storage limit "${amountText(over.bytes)}". `,
    )
  )
}

function containerLimits({ spec }: Pod): readonly { name: string; bytes: number }[] {
  return [...(spec.initContainers ?? []).filter(isSidecar), ...spec.containers]
    .map(({ name, resources }) => ({ name, bytes: bytesOf(resources.limits?.[STORAGE]) }))
    .filter(({ bytes }) => bytes > 0)
}

function totalOf({ containers, volumes }: PodUsage, measure: keyof Usage): number {
  return [...containers.values(), ...volumes.values()].reduce((sum, one) => sum + one[measure], 0)
}

function bytesOf(quantity: string | null | undefined): number {
  return quantity ? (amountsOf({ bytes: quantity }).get('bytes') ?? 0) : 0
}

function amountText(amount: number): string {
  return formatQuantity({ nano: BigInt(Math.round(amount)) * NANO, form: 'binary' })
}
