import { Node, Pod } from '../../api/generated/core.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { isDeleting, keysOf, oldestFirst } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import { PODS_BY_NODE } from '../../client/cache/indexes.ts'
import { isFenced } from '../../client/node-liveness.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { patch, remove, task, type Write } from '../../client/runner/writes.ts'
import { withDisruptionTarget } from './disruption-mark.ts'

/** How long a node must be missing, since a pod may be seen before its node is. */
const QUARANTINE_MS = 40_000
/** Upstream's `--terminated-pod-gc-threshold`. */
const TERMINATED_MAX = 12_500
/** The key for the surplus of terminated pods. No pod can have this name. */
const SURPLUS = '*'

const TERMINATED: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: (pod) => (isTerminal(pod) && !isDeleting(pod) ? [SURPLUS] : []),
}

/** Since when a pod's node is missing. */
interface OrphanPodQuarantine {
  readonly uid: string
  readonly since: number
}

/** Deletes pods that no node agent will finish, and the oldest of too many terminated pods. */
export const podGarbage: Controller = defineController<Pod, OrphanPodQuarantine>({
  name: 'pod-garbage-collector-controller',
  for: Pod,
  wakesOn: (pod, before, { get }) => {
    const name = pod.spec.nodeName
    const isNewOnNode = name !== undefined && name !== before?.spec.nodeName
    return isDeleting(pod) || (isNewOnNode && get(Node, { name }) === undefined)
  },
  watches: [
    watch(Pod, (now, before) =>
      now && isTerminal(now) && !(before && isTerminal(before)) ? [SURPLUS] : [],
    ),
    watch(Node, (now, before, view) => {
      if (now && before && isFenced(now) === isFenced(before)) return []
      return keysOf(view.find(PODS_BY_NODE, (now ?? before)?.metadata.name ?? ''))
    }),
  ],
  plan(pod, { get, memory, now }) {
    const { uid, deletionGracePeriodSeconds, finalizers = [] } = pod.metadata
    if (isTerminal(pod) && deletionGracePeriodSeconds === 0 && finalizers.length > 0) return {}
    const name = pod.spec.nodeName
    const node = name === undefined ? undefined : get(Node, { name })
    if (name === undefined || node !== undefined) {
      const isStuck = isDeleting(pod) && (node === undefined || isFenced(node))
      return isStuck ? { writes: discard(pod) } : {}
    }
    const quarantine = memory?.uid === uid ? memory : { uid, since: now }
    const dueAt = quarantine.since + QUARANTINE_MS
    if (now < dueAt) return { memory: quarantine, wakeAt: dueAt }
    const marked = withDisruptionTarget(pod, 'DeletionByPodGC', 'PodGC: node no longer exists', now)
    return { memory: quarantine, writes: [confirmMissing(name), ...discard(marked)] }
  },
  planAbsent({ name }, { find }) {
    const pods = name === SURPLUS ? find(TERMINATED, SURPLUS) : []
    if (pods.length <= TERMINATED_MAX) return {}
    const rank = ({ status }: Pod): number => Number(status.reason !== 'Evicted')
    const ordered = pods.toSorted((a, b) => rank(a) - rank(b) || oldestFirst(a, b))
    return { writes: [ordered.slice(0, -TERMINATED_MAX).flatMap(discard)] }
  },
})

/** Ends the plan if only the cache lacks the node. */
function confirmMissing(name: string): Write {
  return task(`confirm that the node ${name} is gone`, async (client) => {
    if ((await client.get(Node, { name })) !== undefined) throw new Error('the node exists')
  })
}

/** The pod fails first, so that an owner whose finalizer keeps it sees that it has ended. */
function discard(pod: Pod): readonly Write[] {
  const removal = remove(Pod, pod, { gracePeriodSeconds: 0 })
  if (isTerminal(pod)) return [removal]
  const { generation: observedGeneration, resourceVersion } = pod.metadata
  const status = { conditions: pod.status.conditions, phase: 'Failed', observedGeneration }
  const changes = { metadata: { resourceVersion }, status }
  return [patch(Pod, pod, changes, { subresource: 'status' }), removal]
}
