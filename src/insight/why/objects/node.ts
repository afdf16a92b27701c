import { Node, Pod } from '../../../kube/api/generated/core.ts'
import { PodDisruptionBudget } from '../../../kube/api/generated/policy.ts'
import { conditionOf } from '../../../kube/api/objects/conditions.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { selectorMatches } from '../../../kube/api/objects/selectors.ts'
import { on } from '../commands.ts'
import type { Evidence } from '../evidence.ts'
import { nameOf, suspect, via, type Finding } from '../finding.ts'
import { POD_NETWORK_DEGRADED } from '../../../kube/api/objects/pod-network.ts'

const TROUBLES = [
  'MemoryPressure',
  'DiskPressure',
  'PIDPressure',
  'NetworkUnavailable',
  POD_NETWORK_DEGRADED,
]

/** Why a node takes no pods. */
export function nodeFinding(node: Node, evidence: Evidence): Finding | undefined {
  const finding = outageOf(node) ?? troubleOf(node)
  if (finding !== undefined || node.spec.unschedulable !== true) return finding
  return evidence.ifReadable(() => drainObstacle(node, evidence)) ?? cordonOf(node)
}

/** Why a node is not ready. */
export function outageOf(node: Node): Finding | undefined {
  const { name } = node.metadata
  const ready = conditionOf(node.status.conditions, 'Ready')
  if (ready?.status === 'True') return undefined
  const isSilent = ready?.status !== 'False'
  const last = ready?.lastHeartbeatTime ? `; its last status is of ${ready.lastHeartbeatTime}` : ''
  return {
    code: isSilent ? 'NodeSilent' : 'NodeNotReady',
    cause: isSilent
      ? `The node ${name} does not report: its agent is down or cannot reach the API server.`
      : `The node ${name} is not ready: ${ready.message ?? ready.reason}`,
    chain: [`${nameOf(node)} has Ready=${ready?.status ?? 'Unknown'}${isSilent ? last : ''}`],
    look: on(node, 'describe'),
    since: ready?.lastTransitionTime,
  }
}

/** A shortage or a fault that the node reports. */
export function troubleOf(node: Node): Finding | undefined {
  const found = node.status.conditions?.find(({ type, status }) => {
    return status === 'True' && TROUBLES.includes(type)
  })
  return (
    found && {
      code: found.type,
      cause: `The node ${node.metadata.name} has ${found.type}: ${found.message ?? found.reason}`,
      look: on(node, 'describe'),
      since: found.lastTransitionTime,
    }
  )
}

/** A node that is closed to new pods on purpose. */
export function cordonOf(node: Node): Finding {
  return {
    code: 'NodeCordoned',
    cause: `The node ${node.metadata.name} is cordoned.`,
    fix: on(node, 'uncordon'),
    suspects: [suspect(Node, node.metadata)],
  }
}

/** The usual reason to ask about a cordoned node is a drain that does not end. */
function drainObstacle(node: Node, evidence: Evidence): Finding | undefined {
  const spent = evidence.list(PodDisruptionBudget).filter((one) => !one.status.disruptionsAllowed)
  for (const budget of spent) {
    const pod = evidence
      .list(Pod, budget.metadata.namespace)
      .filter((one) => one.spec.nodeName === node.metadata.name && isActive(one))
      .find(({ metadata }) => selectorMatches(budget.spec.selector, metadata.labels))
    if (pod === undefined) continue
    const { currentHealthy, desiredHealthy } = budget.status
    return via(`${nameOf(node)} is cordoned, and still has ${nameOf(pod)}`, {
      code: 'DrainBlocked',
      cause: `The PodDisruptionBudget ${keyOf(budget.metadata)} allows no eviction from the node.`,
      chain: [`the budget needs ${desiredHealthy} healthy pod(s), and has ${currentHealthy}`],
      look: on(budget, 'describe'),
      suspects: [suspect(PodDisruptionBudget, budget.metadata)],
    })
  }
  return undefined
}
