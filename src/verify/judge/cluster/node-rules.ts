import { Node, Pod, type Taint } from '../../../kube/api/generated/core.ts'
import { isTerminal } from '../../../kube/api/objects/pods.ts'
import { tolerates } from '../../../kube/api/objects/taints.ts'
import { nanoOf } from '../../../kube/api/quantity.ts'
import { beginsDeletion, sumOf, type KubeInvariantCheck } from './check.ts'
import type { ClockSkews } from './clock-skews.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'
import { disruptionOf } from './pod-facts.ts'

/** The pods on a node fit it after each binding. A pod holds its share until it has stopped. */
export function* judgeBinding(
  { before, now }: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const name = now?.spec.nodeName
  if (name === undefined || before === undefined || before.spec.nodeName !== undefined) return
  const node = history.named(Node, name).at(-1)?.object
  if (node === undefined) return
  const pods = history.list(Pod).filter((pod) => pod.spec.nodeName === name && !isTerminal(pod))
  // Not the scheduler's own arithmetic, which would hide its mistakes.
  const containers = pods.flatMap(({ spec }) => spec.containers)
  const requested = sumOf(containers, ({ resources }) => milliOf(resources.requests?.['cpu']))
  const room = milliOf(node.status.allocatable?.['cpu'])
  const text = `the pods on ${name} request ${requested}m of CPU, and it has ${room}m`
  yield { rule: 'overcommit', holds: requested <= room, text, objects: [node, ...pods] }
}

/**
 * A pod is evicted for a taint only after its toleration has run out. A stale cache may miss that a
 * taint was lifted, so the time counts from the node's first `NoExecute` taint. One control
 * plane decides and another may write the time, so the skew of their clocks since then is slack.
 */
export function* judgeTaintEviction(
  step: ObjectTransition<Pod>,
  history: KubeObjectHistory,
  skews: ClockSkews,
): Iterable<KubeInvariantCheck> {
  const pod = step.now
  if (pod === undefined || !beginsDeletion(step)) return
  if (disruptionOf(pod) !== 'DeletionByTaintManager') return
  const node = history.named(Node, pod.spec.nodeName ?? '').at(-1)
  const dueTimes = (node?.versions ?? [])
    .flatMap(({ object }) => object.spec.taints ?? [])
    .filter(isNoExecute)
    .map((taint) => {
      const toleration = pod.spec.tolerations?.find((one) => tolerates(one, taint))
      const seconds = toleration === undefined ? 0 : (toleration.tolerationSeconds ?? Infinity)
      return Date.parse(taint.timeAdded ?? pod.metadata.creationTimestamp) + seconds * 1000
    })
  const { deletionTimestamp = '', deletionGracePeriodSeconds = 0 } = pod.metadata
  const tainted = node?.versions.find(({ object }) => object.spec.taints?.some(isNoExecute))
  const evictedAt = Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1000
  const holds = evictedAt + skews.spreadSince(tainted?.at ?? 0) >= Math.min(...dueTimes)
  const text = 'a pod was evicted for a taint that it still tolerated'
  yield { rule: 'toleration', holds, text, objects: node ? [pod, node.object] : [pod] }
}

/** A pod is preempted only for one of higher priority that was not yet gone when it was created. */
export function* judgePreemption(
  step: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const pod = step.now
  if (pod === undefined || !beginsDeletion(step)) return
  if (disruptionOf(pod) !== 'PreemptionByScheduler') return
  const createdAt = step.lifetime.versions[0]?.at ?? 0
  const holds = history.ever(Pod).some(({ object, goneAt = Infinity }) => {
    return (object.spec.priority ?? 0) > (pod.spec.priority ?? 0) && goneAt >= createdAt
  })
  const text = 'a pod was preempted although none had a higher priority'
  yield { rule: 'preemption', holds, text, objects: [pod] }
}

function isNoExecute({ effect }: Taint): boolean {
  return effect === 'NoExecute'
}

function milliOf(quantity: string | undefined): number {
  return Number(nanoOf(quantity ?? '0') / 1_000_000n)
}
