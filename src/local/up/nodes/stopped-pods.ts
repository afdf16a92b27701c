// The pods of real nodes stop with `keelson up`, and no agent is left to report that. After a
// restart, `kubectl rollout status` would therefore succeed before any container runs.
import { sleep } from '../../../base/index.ts'
import { DaemonSet, Deployment, StatefulSet } from '../../../kube/api/generated/apps.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { withCondition } from '../../../kube/api/objects/conditions.ts'
import { isReady } from '../../../kube/api/objects/pods.ts'
import type { KubeComponentDeps } from '../../../kube/client/cache/informers.ts'
import { inTurns } from '../../../kube/client/in-turns.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'

const POLL_MS = 100
/** A cluster may run without controllers, and then no workload's status ever follows. */
const POLLS_MAX = 50

/**
 * Marks the pods that ran on these nodes before `bootedAt` as not ready. Resolves when their
 * workloads no longer count them. Rejects if an agent has written a pod's status meanwhile.
 */
export async function markStoppedPods(
  { client, clock, signal }: KubeComponentDeps,
  nodes: readonly string[],
  bootedAt: number,
): Promise<void> {
  const { items } = await client.list(Pod)
  const stopped = items.filter(
    (pod) => nodes.includes(pod.spec.nodeName ?? '') && isReady(pod) && ranBefore(pod, bootedAt),
  )
  if (stopped.length === 0) return
  const now = clock.wallTime()
  await inTurns(stopped, (pod) => client.update(Pod, asUnready(pod, now), 'status'))
  for (let poll = 0; poll < POLLS_MAX && (await countsTooMany(client)); poll++) {
    await sleep(clock, POLL_MS, signal)
  }
}

function ranBefore({ status: { containerStatuses = [] } }: Pod, time: number): boolean {
  return containerStatuses.some(({ state }) => Date.parse(state.running?.startedAt ?? '') < time)
}

function asUnready(pod: Pod, now: number): Pod {
  const { conditions, containerStatuses } = pod.status
  const unready = { type: 'Ready', status: 'False', observedGeneration: pod.metadata.generation }
  const status = {
    ...pod.status,
    conditions: withCondition(conditions, unready, now),
    containerStatuses: containerStatuses?.map((one) => ({ ...one, ready: false })),
  }
  return { ...pod, status }
}

/** Whether the workloads report more ready pods than there are. */
async function countsTooMany(client: KubeClient): Promise<boolean> {
  const [pods, deployments, statefulSets, daemonSets] = await Promise.all([
    client.list(Pod),
    client.list(Deployment),
    client.list(StatefulSet),
    client.list(DaemonSet),
  ])
  const counts = [
    ...deployments.items.map(({ status }) => status.readyReplicas ?? 0),
    ...statefulSets.items.map(({ status }) => status.readyReplicas ?? 0),
    ...daemonSets.items.map(({ status }) => status.numberReady ?? 0),
  ]
  return counts.reduce((sum, count) => sum + count, 0) > pods.items.filter(isReady).length
}
