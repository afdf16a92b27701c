import { Event, Node, Pod } from '../../../kube/api/generated/core.ts'
import { PodDisruptionBudget } from '../../../kube/api/generated/policy.ts'
import { conditionOf } from '../../../kube/api/objects/conditions.ts'
import { DISK_FILLING } from '../../../kube/api/objects/reports/disk-space.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { selectorMatches } from '../../../kube/api/objects/selectors.ts'
import { kubectl, on } from '../commands.ts'
import { oncePerList, timeOf, type Evidence } from '../evidence.ts'
import { nameOf, suspect, via, worstOf, ofNode, type Finding } from '../finding.ts'
import { POD_NETWORK_DEGRADED } from '../../../kube/api/objects/pod-network.ts'

const TROUBLES = [
  'MemoryPressure',
  DISK_FILLING,
  'DiskPressure',
  'PIDPressure',
  'NetworkUnavailable',
  POD_NETWORK_DEGRADED,
]

/** By then a dead node is no longer Ready. */
const SUSPICION_MS = 60_000

/** The peers' last word on each node. */
const PROBED = oncePerList((events: readonly Event[]) => {
  const words = events.filter(({ reason }) => reason === 'NodeSilent' || reason === 'NodeAnswers')
  const versionOf = (event: Event): number => Number(event.metadata.resourceVersion)
  const inOrder = words.toSorted((a, b) => versionOf(a) - versionOf(b))
  return new Map(inOrder.map((event) => [event.involvedObject.name, event]))
})

/** Why a node takes no pods. */
export function nodeFinding(node: Node, evidence: Evidence): Finding | undefined {
  const finding =
    outageOf(node) ?? ownTrouble(node, evidence) ?? silenceOf(node.metadata.name, evidence)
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
    subject: ofNode(name),
    cause: isSilent
      ? `The node ${name} does not report: its agent is down or cannot reach the API server.`
      : `The node ${name} is not ready: ${ready.message ?? ready.reason}`,
    chain: [`${nameOf(node)} has Ready=${ready?.status ?? 'Unknown'}${isSilent ? last : ''}`],
    look: on(node, 'describe'),
    since: ready?.lastTransitionTime,
  }
}

/** Keelson's nodes notice a dead peer at once, while it and its pods still count as ready. */
export function silenceOf(name: string | undefined, evidence: Evidence): Finding | undefined {
  const last = probed(evidence).get(name)
  if (last?.reason !== 'NodeSilent' || evidence.now - timeOf(last) > SUSPICION_MS) return undefined
  return {
    code: 'NodeSilent',
    subject: ofNode(name),
    cause: `The node ${name} does not answer the other nodes: it is down or cut off.`,
    look: kubectl(undefined, 'describe', `node/${name}`),
  }
}

function probed(evidence: Evidence): ReadonlyMap<string | undefined, Event> {
  return PROBED(evidence.ifAllowed(() => evidence.list(Event, 'default')) ?? [])
}

/** The paths to a dead node fail too, which is no fault of this one. */
function ownTrouble(node: Node, evidence: Evidence): Finding | undefined {
  const trouble = troubleOf(node)
  if (trouble?.code !== POD_NETWORK_DEGRADED) return trouble
  const peers = [...probed(evidence).keys()].filter((name) => name !== node.metadata.name)
  const dead = worstOf(peers, (name) => silenceOf(name, evidence))
  return dead ? via(trouble.cause, dead) : trouble
}

/** A shortage or a fault that the node reports. */
export function troubleOf(node: Node): Finding | undefined {
  const found = node.status.conditions?.find(({ type, status }) => {
    return status === 'True' && TROUBLES.includes(type)
  })
  const filling = conditionOf(node.status.conditions, DISK_FILLING)?.message
  const detail = (found?.type === 'DiskPressure' && filling) || (found?.message ?? found?.reason)
  return (
    found && {
      code: found.type,
      subject: ofNode(node.metadata.name),
      cause: `The node ${node.metadata.name} has ${found.type}: ${detail}`,
      look: on(node, 'describe'),
      since: found.lastTransitionTime,
    }
  )
}

/** A node that is closed to new pods on purpose. */
export function cordonOf(node: Node): Finding {
  return {
    code: 'NodeCordoned',
    subject: ofNode(node.metadata.name),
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
