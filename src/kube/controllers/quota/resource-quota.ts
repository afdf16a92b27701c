import { ResourceQuota, type Pod } from '../../api/generated/core.ts'
import type { KubeObject } from '../../api/objects/resource.ts'
import { releasedAt } from '../../api/quota/pod-usage.ts'
import {
  amountIn,
  formatList,
  isSameList,
  only,
  parseList,
  sumOf,
  type ResourceList,
} from '../../api/quota/resource-list.ts'
import { namesLimiting, usageIn } from '../../api/quota/usage.ts'
import { hasStatus, type KubeClient } from '../../client/kube-client.ts'
import { defineController, type Controller } from '../../client/runner/controller.ts'
import { task } from '../../client/runner/writes.ts'
import {
  QuotaObjectTracker,
  limitedResources,
  type QuotaTrackedResource,
} from './quota-object-tracker.ts'

/** A cache that missed both the creation and the deletion of an object reports neither. */
const RECHECK_MS = 2000

/** What the cache says about one resource of a quota. */
interface QuotaResourceUsage extends QuotaTrackedResource {
  readonly name: string
  readonly used: ResourceList
  /** Whether the cache disagrees with the status and may lack an object that was charged. */
  readonly isDoubtful: boolean
}

/**
 * Keeps each quota's status at its true usage. A count is written only if it has seen everything up
 * to the quota's version, and only to that version, so it never takes back a charge by admission.
 */
export const resourceQuotaController: Controller = defineController<
  ResourceQuota,
  never,
  QuotaObjectTracker
>({
  name: 'resourcequota-controller',
  for: ResourceQuota,
  minIntervalMs: 100,
  source: (deps, wake) => new QuotaObjectTracker(deps, wake),
  plan(quota, { observed: counted, now }) {
    const names = limitedResources(quota)
    const tallies = names.flatMap((name) => {
      const tracked = counted.tracked(name)
      return tracked === undefined ? [] : [tallyOf(quota, name, tracked, now)]
    })
    // A first status without some of the counts would refuse writes as "status unknown".
    const isFirst = quota.status.hard === undefined
    if (isFirst && tallies.length < names.length && counted.isDiscovering) return {}
    const isDoubtful = tallies.some((tally) => tally.isDoubtful)
    const wakeAt = Math.min(
      nextRelease(quota, tallies, now),
      isDoubtful ? now + RECHECK_MS : Infinity,
    )
    if (!isDoubtful && recounted(quota, tallies) === undefined) return { wakeAt }
    const write = task('write the usage', (client) => writeUsage(client, quota, tallies, now))
    return { writes: [write], wakeAt }
  },
})

function tallyOf(
  quota: ResourceQuota,
  name: string,
  tracked: QuotaTrackedResource,
  now: number,
): QuotaResourceUsage {
  const { namespace, resourceVersion } = quota.metadata
  const { informer } = tracked
  const used = usedBy(quota, name, informer.cache.list(namespace), now)
  const agrees = isSameList(used, only(parseList(quota.status.used), [...used.keys()]))
  return { ...tracked, name, used, isDoubtful: !agrees && !informer.hasReached(resourceVersion) }
}

function usedBy(
  { spec }: ResourceQuota,
  resource: string,
  objects: readonly KubeObject[],
  now: number,
): ResourceList {
  const total = sumOf(objects.map((object) => usageIn(spec, resource, object, now)))
  return new Map(namesLimiting(spec.hard, resource).map((name) => [name, amountIn(total, name)]))
}

/** The quota with a new status; undefined if it is the same. Unknown resources keep their count. */
function recounted(
  quota: ResourceQuota,
  tallies: readonly QuotaResourceUsage[],
): ResourceQuota | undefined {
  const { spec, status } = quota
  const hard = parseList(spec.hard)
  const before = parseList(status.used)
  const counts = new Map([...before, ...tallies.flatMap((tally) => [...tally.used])])
  const used = only(counts, [...hard.keys()])
  if (isSameList(used, before) && isSameList(hard, parseList(status.hard))) return undefined
  return { ...quota, status: { hard: formatList(hard), used: formatList(used) } }
}

async function writeUsage(
  client: KubeClient,
  quota: ResourceQuota,
  tallies: readonly QuotaResourceUsage[],
  now: number,
): Promise<void> {
  const confirmed = async (tally: QuotaResourceUsage): Promise<QuotaResourceUsage> => {
    if (!tally.isDoubtful) return tally
    const { items } = await client.list(tally.resource, { namespace: quota.metadata.namespace })
    return { ...tally, used: usedBy(quota, tally.name, items, now) }
  }
  const next = recounted(quota, await Promise.all(tallies.map(confirmed)))
  try {
    if (next !== undefined) await client.update(ResourceQuota, next, 'status')
  } catch (error) {
    // The change that came first wakes the quota again.
    if (!hasStatus(error, 404, 409)) throw error
  }
}

function nextRelease(
  { metadata }: ResourceQuota,
  tallies: readonly QuotaResourceUsage[],
  now: number,
): number {
  const pods = tallies.find(({ name }) => name === 'pods')?.informer.cache.list(metadata.namespace)
  return (pods ?? [])
    .map((pod) => releasedAt(pod as Pod))
    .reduce((first, at) => (at > now ? Math.min(first, at) : first), Infinity)
}
