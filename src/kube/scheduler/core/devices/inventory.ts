// The devices that drivers have published, as one node sees them.
import type { Node, NodeSelector } from '../../../api/generated/core.ts'
import type { Device, DeviceTaint, ResourceSlice } from '../../../api/generated/resource.ts'
import { deviceKey, taintsOf, type DraDeviceId } from '../../../api/objects/devices.ts'
import { compareText } from '../../../api/objects/resource.ts'
import { nodeSelectorMatches } from '../../../api/objects/selectors.ts'
import { nanoOf } from '../../../api/quantity.ts'
import type { InformerIndex } from '../../../client/cache/informer-cache.ts'
import { RESOURCE_SLICES, SLICES_BY_POOL, TAINT_RULES } from '../../../client/cache/devices.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'

/** Amounts in billionths, by `DRIVER/POOL/SET/COUNTER`. */
export type DeviceCounterAmounts = ReadonlyMap<string, bigint>

/** A device that a node can reach. */
export interface NodeReachableDraDevice extends DraDeviceId {
  readonly key: string
  readonly spec: Device
  readonly isTaken: boolean
  readonly taints: readonly DeviceTaint[]
  /** What it takes of the counters that it shares with other parts of the same hardware. */
  readonly consumes: DeviceCounterAmounts
  /** Where a pod that has it can run: only on this node, on those of a selector, or anywhere. */
  readonly reach: 'node' | NodeSelector | undefined
}

/** What can be allocated on a node. */
export interface NodeDeviceInventory {
  /** In a fixed order. */
  readonly offers: readonly NodeReachableDraDevice[]
  /** What the devices that are taken leave. */
  readonly counters: DeviceCounterAmounts
  /** Whether a pool is left out, because its driver has not yet published all of its slices. */
  readonly isIncomplete: boolean
}

/** Those that are not of one node have the empty name. */
const SLICES_BY_NODE: InformerIndex<ResourceSlice> = {
  resource: RESOURCE_SLICES,
  termsOf: ({ spec }) => [spec.nodeName ?? ''],
}

/** The devices of the complete pools that a node can reach. */
export function inventoryOf(
  node: Node,
  view: InformerCacheReader,
  isTaken: (key: string) => boolean,
): NodeDeviceInventory {
  const near = [node.metadata.name, ''].flatMap((name) => view.find(SLICES_BY_NODE, name))
  const reachable = near.filter(
    ({ spec }) => spec.perDeviceNodeSelection === true || reaches(node, spec),
  )
  const pools = [...new Set(reachable.flatMap((slice) => [...SLICES_BY_POOL.termsOf(slice)]))]
  const rules = view.list(TAINT_RULES)
  const offers: NodeReachableDraDevice[] = []
  const counters = new Map<string, bigint>()
  const add = (amounts: DeviceCounterAmounts, sign: bigint): void => {
    for (const [name, amount] of amounts)
      counters.set(name, (counters.get(name) ?? 0n) + sign * amount)
  }
  const complete = pools.toSorted().flatMap((pool) => {
    const slices = completeSlices(view.find(SLICES_BY_POOL, pool))
    return slices === undefined ? [] : [slices]
  })
  for (const { spec } of complete.flat()) {
    const pool = `${spec.driver}/${spec.pool.name}`
    for (const set of spec.sharedCounters ?? [])
      add(new Map(countersOf(pool, set.name, set.counters)), 1n)
    for (const device of spec.devices ?? []) {
      const name = { driver: spec.driver, pool: spec.pool.name, device: device.name }
      const key = deviceKey(name)
      const consumes = new Map(
        (device.consumesCounters ?? []).flatMap((one) =>
          countersOf(pool, one.counterSet, one.counters),
        ),
      )
      const isHeld = isTaken(key)
      if (isHeld) add(consumes, -1n)
      const place = spec.perDeviceNodeSelection === true ? device : spec
      // A pod would have to wait for these conditions before it is bound, which none does here.
      if (!reaches(node, place) || device.bindingConditions?.length) continue
      const reach = place.nodeName || device.bindsToNode === true ? 'node' : place.nodeSelector
      offers.push({
        ...name,
        key,
        spec: device,
        isTaken: isHeld,
        taints: taintsOf(name, device, rules),
        consumes,
        reach,
      })
    }
  }
  return { offers, counters, isIncomplete: complete.length < pools.length }
}

/** The slices of a pool's newest generation. Undefined unless all of them are there. */
function completeSlices(slices: readonly ResourceSlice[]): readonly ResourceSlice[] | undefined {
  const generation = Math.max(...slices.map(({ spec }) => spec.pool.generation))
  const current = slices.filter(({ spec }) => spec.pool.generation === generation)
  if (current.length !== current[0]?.spec.pool.resourceSliceCount) return undefined
  return current.toSorted((a, b) => compareText(a.metadata.name, b.metadata.name))
}

function reaches(
  node: Node,
  { nodeName, nodeSelector, allNodes }: Pick<Device, 'nodeName' | 'nodeSelector' | 'allNodes'>,
): boolean {
  if (nodeName) return nodeName === node.metadata.name
  return nodeSelector === undefined ? allNodes === true : nodeSelectorMatches(nodeSelector, node)
}

function countersOf(
  pool: string,
  set: string,
  counters: Readonly<Record<string, { readonly value: string }>> = {},
): (readonly [string, bigint])[] {
  return Object.entries(counters).map(([name, { value }]) => [
    `${pool}/${set}/${name}`,
    nanoOf(value),
  ])
}
