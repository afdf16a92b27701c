import { ReplicaSet, StatefulSet } from '../../api/generated/apps.ts'
import {
  ReplicationController,
  Service,
  type Pod,
  type TopologySpreadConstraint as Constraint,
} from '../../api/generated/core.ts'
import type { LabelSelector } from '../../api/generated/meta.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { fitsNodeAffinity, hasLabels, selectorMatches } from '../../api/objects/selectors.ts'
import type { View } from '../../client/cache/view.ts'
import { selectorOf } from './affinity-terms.ts'
import {
  crowded,
  unsuitable,
  type Attempt,
  type Filter,
  type FilterRule,
  type ScoreRule,
} from './attempt.ts'
import { DomainCounts, domainOf } from './domains.ts'
import { toleratesNode } from './node-rules.ts'
import type { NodeState, PodQuery } from './node-state.ts'

const MISMATCH = "node(s) didn't match pod topology spread constraints"
const SKEWED = crowded(MISMATCH, 'neighbours')
const UNLABELLED = unsuitable(`${MISMATCH} (missing required label)`)
/** How replicas without constraints of their own are spread. */
const DEFAULTS: readonly Constraint[] = [
  { topologyKey: 'kubernetes.io/hostname', maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: 'topology.kubernetes.io/zone', maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
]

/** With the pod, the node's domain is at most `maxSkew` pods ahead of the emptiest. */
export const spreadFilter: FilterRule = (attempt) => {
  const { pod } = attempt.info
  const constraints = constraintsOf(pod, 'DoNotSchedule')
  if (constraints.length === 0) return undefined
  const nodes = attempt.nodes.filter((node) => hasDomains(node, constraints))
  const filters = constraints.map((constraint): Filter => {
    const { topologyKey, maxSkew, minDomains = 1 } = constraint
    const counts = countsOf(constraint, pod, nodes)
    const emptiest = [...counts.byDomain].sort(([, a], [, b]) => a - b).slice(0, 2)
    const itself = Number(selectorMatches(selectorOf(constraint, pod), pod.metadata.labels))
    return (node) => {
      const count = counts.around(node)
      if (count === undefined) return UNLABELLED
      const [, other = count] = emptiest.find(([one]) => one !== domainOf(node, topologyKey)) ?? []
      const min = counts.byDomain.size < minDomains ? 0 : Math.min(count, other)
      return count + itself - min > maxSkew ? SKEWED : undefined
    }
  })
  return (node) => filters.map((filter) => filter(node)).find(Boolean)
}

/** Prefers the domains with the fewest matching pods. */
export const spreadScore: ScoreRule = (attempt, nodes) => {
  const { pod } = attempt.info
  const hasOwn = pod.spec.topologySpreadConstraints !== undefined
  const constraints = hasOwn ? constraintsOf(pod, 'ScheduleAnyway') : defaultConstraints(attempt)
  if (constraints.length === 0) return undefined
  // The defaults also spread over nodes that have no zone.
  const isRated = (node: NodeState): boolean => !hasOwn || hasDomains(node, constraints)
  const rated = nodes.filter(isRated)
  const rules = constraints.map((constraint) => {
    const domains = new Set(rated.map((node) => domainOf(node, constraint.topologyKey)))
    const counts = countsOf(constraint, pod, attempt.nodes.filter(isRated))
    return { counts, weight: Math.log(domains.size + 2), slack: constraint.maxSkew - 1 }
  })
  const costs = nodes.map((node) => {
    if (!isRated(node)) return undefined
    let cost = 0
    for (const { counts, weight, slack } of rules) {
      const count = counts.around(node)
      if (count !== undefined) cost += count * weight + slack
    }
    return Math.round(cost)
  })
  const known = costs.filter((cost) => cost !== undefined)
  const min = Math.min(...known)
  const max = Math.max(1, ...known)
  return costs.map((cost) =>
    cost === undefined ? 0 : Math.floor((100 * (max + min - cost)) / max),
  )
}

function constraintsOf(
  { spec }: Pod,
  when: Constraint['whenUnsatisfiable'],
): readonly Constraint[] {
  return (spec.topologySpreadConstraints ?? []).filter((one) => one.whenUnsatisfiable === when)
}

function hasDomains(node: NodeState, constraints: readonly Constraint[]): boolean {
  return constraints.every(({ topologyKey }) => domainOf(node, topologyKey) !== undefined)
}

function countsOf(constraint: Constraint, pod: Pod, nodes: readonly NodeState[]): DomainCounts {
  const { topologyKey, nodeAffinityPolicy, nodeTaintsPolicy } = constraint
  const included = nodes.filter((state) => {
    if (nodeTaintsPolicy === 'Honor' && !toleratesNode(pod.spec, state)) return false
    return nodeAffinityPolicy === 'Ignore' || fitsNodeAffinity(pod.spec, state.node)
  })
  const { namespace } = pod.metadata
  const given = selectorOf(constraint, pod)
  const selector = selectsByLabel(given) ? given : undefined
  const query: PodQuery = {
    key: `spread ${namespace} ${JSON.stringify(selector)}`,
    matches: (other) =>
      other.metadata.namespace === namespace &&
      !isDeleting(other) &&
      selectorMatches(selector, other.metadata.labels),
  }
  return new DomainCounts(included, topologyKey, (node) => node.count(query))
}

/** The default constraints are about the pods that share the pod's Services and controller. */
function defaultConstraints({ info: { pod }, view }: Attempt): readonly Constraint[] {
  const { namespace, labels } = pod.metadata
  const owner = ownerSelector(pod, view)
  const matchLabels = { ...owner?.matchLabels }
  for (const { spec } of view.list(Service, namespace)) {
    if (hasLabels(labels, spec.selector)) Object.assign(matchLabels, spec.selector)
  }
  const labelSelector = { ...owner, matchLabels }
  return selectsByLabel(labelSelector) ? DEFAULTS.map((one) => ({ ...one, labelSelector })) : []
}

function ownerSelector(pod: Pod, view: View): LabelSelector | null | undefined {
  const { kind, name = '' } = controllerOf(pod) ?? {}
  const at = { namespace: pod.metadata.namespace, name }
  if (kind === ReplicaSet.kind) return view.get(ReplicaSet, at)?.spec.selector
  if (kind === StatefulSet.kind) return view.get(StatefulSet, at)?.spec.selector
  if (kind !== ReplicationController.kind) return undefined
  return { matchLabels: view.get(ReplicationController, at)?.spec.selector }
}

function selectsByLabel({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean {
  return Object.keys(matchLabels).length + matchExpressions.length > 0
}
