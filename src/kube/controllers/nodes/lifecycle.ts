import { Lease } from '../../api/generated/coordination.ts'
import { ConfigMap, Node, Pod } from '../../api/generated/core.ts'
import { conditionOf, withCondition } from '../../api/objects/conditions.ts'
import { NODE_FAILOVER_AT, nodeFailoverOf } from '../../api/objects/settings/node-failover.ts'
import { isReady } from '../../api/objects/pods.ts'
import { isSame } from '../../api/objects/same.ts'
import { PODS_BY_NODE } from '../../client/cache/indexes.ts'
import { narrowed } from '../../client/cache/informers.ts'
import { normal, warning } from '../../client/event-recorder.ts'
import { isMarkedSuspected } from '../../client/node-liveness.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { update, type Write } from '../../client/runner/writes.ts'
import { setTaints, taintsFor, unreadyKey } from './condition-taints.ts'
import { planEvictionTaints } from './eviction-pace.ts'
import { silenceOf, withUnknownConditions, type NodeHeartbeatSilence } from './heartbeat.ts'

const LEASES = 'kube-node-lease'
/** The key for decisions about all nodes. No node can have this name. */
const ALL_NODES = '*'
const FAILOVER = narrowed(ConfigMap, {
  namespace: NODE_FAILOVER_AT.namespace,
  fieldSelector: `metadata.name=${NODE_FAILOVER_AT.name}`,
})

/** Marks a silent node and its pods as not ready, and keeps the taints that mirror conditions. */
export const nodeLifecycle: Controller = defineController<Node, NodeHeartbeatSilence>({
  name: 'node-lifecycle-controller',
  component: 'node-controller',
  for: Node,
  watches: [
    watch(Node, (now, before) => {
      const matters = (node: Node | undefined): boolean => !node || unreadyKey(node) !== undefined
      return matters(now) || matters(before) ? [ALL_NODES] : []
    }),
    watch(Lease, (lease) => (lease?.metadata.namespace === LEASES ? [lease.metadata.name] : [])),
    watch(FAILOVER, (_, __, view) => view.list(Node).map(({ metadata }) => metadata.name)),
    watch(Pod, (pod, _, view) => {
      const node = pod && view.get(Node, { name: pod.spec.nodeName ?? '' })
      return pod && node && isWronglyReady(pod, node) ? [node.metadata.name] : []
    }),
  ],
  plan(node, { get, find, memory, now }) {
    const { name } = node.metadata
    const isUnknown = isMarkedSuspected(node)
    const lease = get(Lease, { namespace: LEASES, name })
    const { graceSeconds } = nodeFailoverOf(get(FAILOVER, NODE_FAILOVER_AT)?.data?.['seconds'])
    const silence = isUnknown ? undefined : silenceOf(node, lease, memory, now, graceSeconds * 1000)
    const watching = { memory: silence, wakeAt: silence?.checkAt }
    if (silence?.isTooLong === true) return { ...watching, writes: [markUnknown(node, now)] }
    const taints = taintsFor(node, now)
    const pods = unreadyKey(node) === undefined ? [] : find(PODS_BY_NODE, name)
    const writes = [
      ...(isSame(taints, node.spec.taints) ? [] : [setTaints(node, taints)]),
      ...pods.filter((pod) => isWronglyReady(pod, node)).map((pod) => markUnready(pod, now)),
    ]
    return { ...watching, writes: [writes] }
  },
  planAbsent: ({ name }, { list, now }) => {
    return name === ALL_NODES ? planEvictionTaints(list(Node), now) : {}
  },
})

/** An agent that reports its node as not ready is alive, so its later word on a pod stands. */
function isWronglyReady(pod: Pod, node: Node): boolean {
  if (unreadyKey(node) === undefined || !isReady(pod)) return false
  const ready = conditionOf(node.status.conditions, 'Ready')
  const podSince = conditionOf(pod.status.conditions, 'Ready')?.lastTransitionTime ?? ''
  return ready?.status === 'Unknown' || podSince < (ready?.lastTransitionTime ?? '')
}

function markUnknown(node: Node, now: number): Write {
  return update(Node, withUnknownConditions(node, now), {
    subresource: 'status',
    onSuccess: (name) => normal('NodeNotReady', `Node ${name} status is now: NodeNotReady`),
  })
}

function markUnready(pod: Pod, now: number): Write {
  const unready = { type: 'Ready', status: 'False', observedGeneration: pod.metadata.generation }
  const conditions = withCondition(pod.status.conditions, unready, now)
  const changed = { ...pod, status: { ...pod.status, conditions } }
  return update(Pod, changed, {
    subresource: 'status',
    onSuccess: () => ({ ...warning('NodeNotReady', 'Node is not ready'), about: pod }),
  })
}
