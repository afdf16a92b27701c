import { ReplicaSet, StatefulSet } from '../../api/generated/apps.ts'
import {
  ReplicationController,
  type Pod,
  type TopologySpreadConstraint as Constraint,
} from '../../api/generated/core.ts'
import type { LabelSelector } from '../../api/generated/meta.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { fitsNodeAffinity, selectorMatches } from '../../api/objects/selectors.ts'
import { servicesSelecting } from '../../client/cache/indexes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { selectorOf } from './affinity-terms.ts'
import {
  crowded,
  unsuitable,
  type SchedulingAttempt,
  type SchedulerNodeFilter,
  type SchedulerFilterPlugin,
  type SchedulerScorePlugin,
} from './attempt.ts'
import { TopologyDomainCounts, domainOf } from './topology-domain-counts.ts'
import { toleratesNode } from './node-rules.ts'
import type { SchedulerNodeInfo, SchedulerPodQuery } from './node-state.ts'
import { selectorTags } from './tags.ts'

const MISMATCH = "node(s) didn't match pod topology spread constraints"
const SKEWED = crowded(MISMATCH, 'neighbours')
const UNLABELLED = unsuitable(`${MISMATCH} (missing required label)`)
const HOSTNAME = 'kubernetes.io/hostname'
/** How replicas without constraints of their own are spread. */
const DEFAULTS: readonly Constraint[] = [
  { topologyKey: HOSTNAME, maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: 'topology.kubernetes.io/zone', maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
]

/** With the pod, the node's domain is at most `maxSkew` pods ahead of the emptiest. */
export const spreadFilter: SchedulerFilterPlugin = (attempt) => {
  const { pod } = attempt.info
  const constraints = constraintsOf(pod, 'DoNotSchedule')
  if (constraints.length === 0) return undefined
  const nodes = attempt.nodes.filter((node) => hasDomains(node, constraints))
  const filters = constraints.map((constraint): SchedulerNodeFilter => {
    const { topologyKey, maxSkew, minDomains = 1 } = constraint
    const counts = countsOf(constraint, attempt, (node) => hasDomains(node, constraints))
    const eligible = nodes.filter((node) => isEligible(node, constraint, pod))
    const domains = new Set(eligible.map((node) => domainOf(node, topologyKey) ?? ''))
    const emptiest = [...domains]
      .map((domain) => [domain, counts.byDomain.get(domain) ?? 0] as const)
      .sort(([, a], [, b]) => a - b)
      .slice(0, 2)
    const itself = Number(selectorMatches(selectorOf(constraint, pod), pod.metadata.labels))
    return (node) => {
      const count = counts.around(node)
      if (count === undefined) return UNLABELLED
      const [, other = count] = emptiest.find(([one]) => one !== domainOf(node, topologyKey)) ?? []
      const min = domains.size < minDomains ? 0 : Math.min(count, other)
      return count + itself - min > maxSkew ? SKEWED : undefined
    }
  })
  return (node) => filters.map((filter) => filter(node)).find(Boolean)
}

/** Prefers the domains with the fewest matching pods. */
export const spreadScore: SchedulerScorePlugin = (attempt, nodes) => {
  const { pod } = attempt.info
  const hasOwn = pod.spec.topologySpreadConstraints !== undefined
  const constraints = hasOwn ? constraintsOf(pod, 'ScheduleAnyway') : defaultConstraints(attempt)
  if (constraints.length === 0) return undefined
  // The defaults also spread over nodes that have no zone.
  const isRated = (node: SchedulerNodeInfo): boolean => !hasOwn || hasDomains(node, constraints)
  const rated = nodes.filter(isRated)
  const rules = constraints.map((constraint) => {
    const weight = Math.log(domainCount(rated, constraint.topologyKey) + 2)
    return { counts: countsOf(constraint, attempt, isRated), weight, slack: constraint.maxSkew - 1 }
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

/** As in kube-scheduler, each node counts as a host of its own. */
function domainCount(nodes: readonly SchedulerNodeInfo[], topologyKey: string): number {
  if (topologyKey === HOSTNAME) return nodes.length
  return new Set(nodes.map((node) => domainOf(node, topologyKey))).size
}

function constraintsOf(
  { spec }: Pod,
  when: Constraint['whenUnsatisfiable'],
): readonly Constraint[] {
  return (spec.topologySpreadConstraints ?? []).filter((one) => one.whenUnsatisfiable === when)
}

function hasDomains(node: SchedulerNodeInfo, constraints: readonly Constraint[]): boolean {
  return constraints.every(({ topologyKey }) => domainOf(node, topologyKey) !== undefined)
}

function isEligible(state: SchedulerNodeInfo, constraint: Constraint, { spec }: Pod): boolean {
  if (constraint.nodeTaintsPolicy === 'Honor' && !toleratesNode(spec, state)) return false
  return constraint.nodeAffinityPolicy === 'Ignore' || fitsNodeAffinity(spec, state.node)
}

function countsOf(
  constraint: Constraint,
  { info: { pod }, cluster }: SchedulingAttempt,
  isCounted: (node: SchedulerNodeInfo) => boolean,
): TopologyDomainCounts {
  const { namespace } = pod.metadata
  const given = selectorOf(constraint, pod)
  const selector = selectsByLabel(given) ? given : undefined
  const query: SchedulerPodQuery = {
    key: `spread ${namespace} ${JSON.stringify(selector)}`,
    tags: selectorTags(namespace, selector),
    matches: (other) =>
      other.metadata.namespace === namespace &&
      !isDeleting(other) &&
      selectorMatches(selector, other.metadata.labels),
  }
  const nodes = cluster
    .nodesWith(query)
    .filter((node) => isCounted(node) && isEligible(node, constraint, pod))
  return new TopologyDomainCounts(nodes, constraint.topologyKey, (node) => node.count(query))
}

/** The default constraints are about the pods that share the pod's Services and controller. */
function defaultConstraints({ info: { pod }, view }: SchedulingAttempt): readonly Constraint[] {
  const owner = ownerSelector(pod, view)
  const matchLabels = { ...owner?.matchLabels }
  for (const { spec } of servicesSelecting(pod, view)) Object.assign(matchLabels, spec.selector)
  const labelSelector = { ...owner, matchLabels }
  return selectsByLabel(labelSelector) ? DEFAULTS.map((one) => ({ labelSelector, ...one })) : []
}

function ownerSelector(pod: Pod, view: InformerCacheReader): LabelSelector | null | undefined {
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
