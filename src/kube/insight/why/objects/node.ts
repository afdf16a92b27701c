import { Lease } from '../../../api/generated/coordination.ts'
import { Event, Node, Pod } from '../../../api/generated/core.ts'
import { PodDisruptionBudget } from '../../../api/generated/policy.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { POD_NETWORK_DEGRADED } from '../../../api/objects/pod-network.ts'
import { isActive } from '../../../api/objects/pods.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { selectorMatches } from '../../../api/objects/selectors.ts'
import { NODE_LEASES } from '../../../health/cluster.ts'
import { kubectl, noting, on, patch, type SuggestedShellCommand } from '../commands.ts'
import { oncePerList, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, ofNode, suspect, via, worstOf, type TracedFinding } from '../finding.ts'
import * as health from '../../../health/nodes.ts'
import { fixOf } from '../fixes/kinds.ts'

const PROBES = oncePerList(health.lastProbes)
const LEASES = oncePerList((leases: readonly Lease[]) => {
  return new Map(leases.map((lease) => [lease.metadata.name, lease]))
})

/** Why a node takes no pods. */
export function nodeFinding(node: Node, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const finding =
    outageOf(node) ?? ownTrouble(node, evidence) ?? silenceOf(node.metadata.name, evidence)
  if (finding !== undefined || node.spec.unschedulable !== true) return finding
  return evidence.ifReadable(() => drainObstacle(node, evidence)) ?? cordonOf(node)
}

/** Why a node is not ready. */
export function outageOf(node: Node): TracedFinding | undefined {
  const finding = health.outageOf(node)
  if (finding === undefined) return undefined
  const { status, lastTransitionTime } = conditionOf(node.status.conditions, 'Ready') ?? {}
  // A live node writes lastHeartbeatTime only every few minutes, so it does not date an outage.
  const since = lastTransitionTime ? ` since ${lastTransitionTime}` : ''
  return {
    ...finding,
    chain: [`${nameOf(node)} has Ready=${status ?? 'Unknown'}${since}`],
    look: on(node, 'describe'),
    since: lastTransitionTime,
  }
}

/** A node that has died, while it and its pods still count as ready. */
export function silenceOf(
  name: string | undefined,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const finding = name === undefined ? undefined : health.suspicionOf(name, signsIn(evidence))
  return finding && { ...finding, look: kubectl(undefined, 'describe', `node/${name}`) }
}

function signsIn(evidence: DiagnosisClusterView): health.NodeLivenessEvidence {
  return {
    probes: PROBES(evidence.ifAllowed(() => evidence.list(Event, 'default')) ?? []),
    leases: LEASES(evidence.ifAllowed(() => evidence.list(Lease, NODE_LEASES)) ?? []),
    now: evidence.now,
    isClusterTime: false,
  }
}

/** The paths to a dead node fail too, which is no fault of this one. */
function ownTrouble(node: Node, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const trouble = troubleOf(node)
  if (trouble?.code !== POD_NETWORK_DEGRADED) return trouble
  const peers = [...signsIn(evidence).probes.keys()].filter((name) => name !== node.metadata.name)
  const dead = worstOf(peers, (name) => silenceOf(name, evidence))
  return dead ? via(trouble.message, dead) : trouble
}

/** A shortage or a fault that the node reports. */
export function troubleOf(node: Node): TracedFinding | undefined {
  const [finding] = health.troublesOf(node)
  if (finding === undefined) return undefined
  const since = conditionOf(node.status.conditions, finding.code)?.lastTransitionTime
  return { ...finding, look: on(node, 'describe'), since }
}

/** A node that is closed to new pods on purpose. */
export function cordonOf(node: Node): TracedFinding {
  return findingOf('NodeCordoned', `The node ${node.metadata.name} is cordoned.`, {
    subject: ofNode(node.metadata.name),
    fix: fixOf('uncordonNode', on(node, 'uncordon')),
    suspects: [suspect(Node, node.metadata)],
  })
}

/** The usual reason to ask about a cordoned node is a drain that does not end. */
function drainObstacle(node: Node, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const spent = evidence.list(PodDisruptionBudget).filter((one) => !one.status.disruptionsAllowed)
  for (const budget of spent) {
    const pod = evidence
      .list(Pod, budget.metadata.namespace)
      .filter((one) => one.spec.nodeName === node.metadata.name && isActive(one))
      .find(({ metadata }) => selectorMatches(budget.spec.selector, metadata.labels))
    if (pod === undefined) continue
    const { currentHealthy, desiredHealthy } = budget.status
    return via(
      `${nameOf(node)} is cordoned, and still has ${nameOf(pod)}`,
      findingOf(
        'DrainBlocked',
        `The PodDisruptionBudget ${keyOf(budget.metadata)} allows no eviction from the node.`,
        {
          chain: [`the budget needs ${desiredHealthy} healthy pod(s), and has ${currentHealthy}`],
          fix: fixOf('allowEviction', allowEviction(budget)),
          look: on(budget, 'describe'),
          suspects: [suspect(PodDisruptionBudget, budget.metadata)],
        },
      ),
    )
  }
  return undefined
}

/** Relaxes a budget that allows no eviction even while all its pods are healthy. */
export function allowEviction(budget: PodDisruptionBudget): SuggestedShellCommand | undefined {
  if (budget.status.currentHealthy < budget.status.expectedPods) return undefined
  return noting(
    patch(budget, { spec: { minAvailable: null, maxUnavailable: 1 } }),
    'A drain can then stop one pod at a time. With a single replica, that is an outage.',
  )
}
