import type { Node } from '../generated/core.ts'
import { conditionOf, isTrue } from './conditions.ts'

/** The condition that a Node has while its probes find no working path to another node's pods. */
export const POD_NETWORK_DEGRADED = 'PodNetworkDegraded'

/** The message of that condition. That of a node which is not Ready may be outdated. */
export function pathProblemOf({ status: { conditions } }: Node): string | undefined {
  const isCurrent = isTrue(conditions, 'Ready') && isTrue(conditions, POD_NETWORK_DEGRADED)
  return isCurrent ? conditionOf(conditions, POD_NETWORK_DEGRADED)?.message : undefined
}
