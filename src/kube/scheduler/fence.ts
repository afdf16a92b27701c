import { errorText, retryUntilAborted, type BackoffDelays } from '../../base/index.ts'
import { Pod } from '../api/generated/core.ts'
import { conditionOf, withCondition } from '../api/objects/conditions.ts'
import { lackingResources } from '../api/objects/requests.ts'
import { keyOf } from '../api/objects/resource.ts'
import { timeText } from '../api/times.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import { hasStatus, isOutcomeUnknown } from '../client/kube-client.ts'
import type { SchedulerCache } from './core/scheduler-cache.ts'
import { writeStatus } from './pod-writes.ts'
import { CONCURRENCY } from './scheduling-queue.ts'

const RETRY: BackoffDelays = { firstMs: 50, maxMs: 2000 }
/** An API server ends any request after this long, so no older binding can still be stored. */
const REQUEST_MS_MAX = 60_000

/**
 * Voids the bindings that an earlier leader may still have in flight, which could otherwise take
 * room that this leader gives away. A binding names the pod's version, so any write of the pod
 * voids it. Resolves when the cache shows each pod as bound or with a later version.
 */
export async function fence(
  deps: KubeComponentDeps,
  cluster: SchedulerCache,
  pending: readonly Pod[],
): Promise<void> {
  const deadline = deps.clock.now() + REQUEST_MS_MAX
  const left = pending.filter((pod) => mayHaveBinding(cluster, pod))
  const work = async (): Promise<void> => {
    for (let pod = left.pop(); pod !== undefined; pod = left.pop()) {
      await outdate(deps, pod, deadline)
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
}

function mayHaveBinding(cluster: SchedulerCache, pod: Pod): boolean {
  try {
    const { requests } = cluster.describe(pod)
    const nodes = cluster.nodes()
    return nodes.some(
      (node) => lackingResources(requests, node.used, node.allocatable).length === 0,
    )
  } catch {
    // The pod's first attempt reports the error.
    return false
  }
}

async function outdate(deps: KubeComponentDeps, pod: Pod, deadline: number): Promise<void> {
  const { clock, informers, log } = deps
  const key = keyOf(pod.metadata)
  const isCurrent = (): boolean => informers.of(Pod).cache.get(key) === pod
  await retryUntilAborted(deps, {
    attempt: async () => {
      if (isCurrent()) await writeStatus(deps, pod, probed(pod, clock.wallTime()))
    },
    pause: RETRY,
    retriesOn: (error) => {
      const isStale = hasStatus(error, 404, 409)
      const mayPass = isOutcomeUnknown(error) || hasStatus(error, 429)
      return isStale || (mayPass && clock.now() < deadline)
    },
  }).catch((error: unknown) => {
    log.warn('cannot fence a pending pod', { pod: key, error: errorText(error) })
  })
}

/** The conditions with a new `lastProbeTime`, which differs even within the same second. */
function probed({ status: { conditions } }: Pod, now: number): Pod['status'] {
  const old = conditionOf(conditions, 'PodScheduled') ?? { type: 'PodScheduled', status: 'False' }
  const lastProbeTime = timeText(old.lastProbeTime === timeText(now) ? now + 1000 : now)
  return { conditions: withCondition(conditions, { ...old, lastProbeTime }, now) }
}
