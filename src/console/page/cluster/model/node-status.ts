import type { Node, Pod } from '../../../../kube/api/generated/core.ts'
import { conditionOf } from '../../../../kube/api/objects/conditions.ts'
import { isTerminal } from '../../../../kube/api/objects/pods.ts'
import {
  addAmounts,
  podRequests,
  type ResourceAmounts,
} from '../../../../kube/api/objects/requests.ts'
import { memoized } from './collections.ts'
import { urgentFirst, type DisplayStatus } from './status.ts'

/** A node's readiness, and then each condition that is not as it should be. */
export function nodeStatuses({ spec, status }: Node): readonly DisplayStatus[] {
  const ready = conditionOf(status.conditions, 'Ready')?.status
  const readiness: DisplayStatus =
    ready === 'True'
      ? { text: 'Ready', tone: 'good' }
      : { text: ready === 'Unknown' ? 'Unreachable' : 'Not ready', tone: 'bad' }
  const problems = (status.conditions ?? [])
    .filter((condition) => isProblemCondition(condition.type) && condition.status === 'True')
    .map(({ type }) => type)
  if (spec.unschedulable === true) problems.push('Cordoned')
  return [readiness, ...problems.map((text): DisplayStatus => ({ text, tone: 'warn' }))]
}

/** The most urgent of a node's statuses. */
export function nodeStatus(node: Node): DisplayStatus {
  return nodeStatuses(node).reduce((worst, one) => (urgentFirst(one, worst) < 0 ? one : worst))
}

/** Whether a condition of this type, of any kind, is bad news when it is true. */
export function isProblemCondition(type: string): boolean {
  return /Pressure|Unavailable|Fail|Degraded|Stalled|DisruptionTarget|Problem|Error/.test(type)
}

/** The pods by the name of their node. Those without one have the empty name. */
export const podsByNode: (pods: readonly Pod[]) => ReadonlyMap<string, readonly Pod[]> = memoized(
  (pods) => Map.groupBy(pods, ({ spec }) => spec.nodeName ?? ''),
)

const requestsOfPod = memoized(({ spec }: Pod) => podRequests(spec))

/** What pods request together, as the scheduler counts it. */
export const requestedBy: (pods: readonly Pod[]) => ResourceAmounts = memoized((pods) => {
  const sum = new Map<string, number>()
  for (const pod of pods) if (!isTerminal(pod)) addAmounts(sum, requestsOfPod(pod))
  return sum
})
