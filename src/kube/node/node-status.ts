import type { Node, NodeCondition, NodeStatus } from '../api/generated/core.ts'
import { conditionOf, withCondition } from '../api/objects/conditions.ts'
import type { Draft } from '../api/objects/resource.ts'
import type { Labels } from '../api/objects/selectors.ts'
import { timeText } from '../api/times.ts'

/** What an agent says about its node. */
export interface NodeProfile {
  readonly name: string
  readonly labels: Labels
  /** Quantities by resource, in canonical form. All of it is allocatable. */
  readonly capacity: Readonly<Record<string, string>>
  readonly nodeInfo?: Draft<NodeStatus['nodeInfo']>
}

const HEALTHY: readonly NodeCondition[] = [
  ['MemoryPressure', 'KubeletHasSufficientMemory', 'kubelet has sufficient memory available'],
  ['DiskPressure', 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure'],
  ['PIDPressure', 'KubeletHasSufficientPID', 'kubelet has sufficient PID available'],
  ['Ready', 'KubeletReady', 'kubelet is posting ready status'],
].map(([type = '', reason, message]) => {
  return { type, status: type === 'Ready' ? 'True' : 'False', reason, message }
})

/**
 * The status of a healthy node, with what others have added to `status`, such as extended
 * resources. It has no addresses, so that an API server has nothing to dial.
 */
export function healthyStatus(
  { capacity, nodeInfo }: NodeProfile,
  status: Node['status'] | undefined,
  now: number,
): Draft<NodeStatus> {
  const conditions = HEALTHY.reduce((all, healthy) => {
    if (conditionOf(all, healthy.type)?.status === healthy.status) return all
    return withCondition(all, { ...healthy, lastHeartbeatTime: timeText(now) }, now)
  }, status?.conditions ?? [])
  const all = { ...status?.capacity, ...capacity }
  return {
    ...status,
    capacity: all,
    allocatable: all,
    conditions,
    nodeInfo: { ...status?.nodeInfo, ...nodeInfo },
  }
}
