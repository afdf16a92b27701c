import { preferredTerms, queryOf, requiredTerms, termMatches } from './affinity-terms.ts'
import {
  crowded,
  unsuitable,
  type SchedulerFilterPlugin,
  type SchedulerScorePlugin,
} from './attempt.ts'
import { TopologyDomainCounts, domainOf } from './topology-domain-counts.ts'
import type { SchedulerNodeInfo } from './node-state.ts'
import type { SchedulerPodInfo } from './pod-info.ts'

const NO_PARTNER = unsuitable("node(s) didn't match pod affinity rules", 'neighbours')
const AVOIDS = crowded("node(s) didn't match pod anti-affinity rules", 'neighbours')
const IS_AVOIDED = crowded("node(s) didn't satisfy existing pods anti-affinity rules", 'neighbours')
/** What another pod's required affinity to the new pod adds to a score. */
const REQUIRED_WEIGHT = 1

/** For each required affinity term, the node's domain has a pod that matches all of them. */
export const affinityFilter: SchedulerFilterPlugin = ({ info: { pod }, cluster, view }) => {
  const terms = requiredTerms(pod.spec.affinity?.podAffinity)
  if (terms.length === 0) return undefined
  const query = queryOf(terms, pod, view)
  const counts = terms.map(({ topologyKey }) => {
    return new TopologyDomainCounts(cluster.nodesWith(query), topologyKey, (node) =>
      node.count(query),
    )
  })
  const matchesItself = query.matches(pod)
  return (node) => {
    const around = counts.map((one) => one.around(node))
    if (around.includes(undefined)) return NO_PARTNER
    // The first of a group of pods that want each other may go anywhere.
    const isFirst = matchesItself && counts.every((one) => one.total(node) === 0)
    return isFirst || !around.includes(0) ? undefined : NO_PARTNER
  }
}

/** The node's domains have no pod that the new pod's required anti-affinity means. */
export const antiAffinityFilter: SchedulerFilterPlugin = ({ info: { pod }, cluster, view }) => {
  const counts = requiredTerms(pod.spec.affinity?.podAntiAffinity).map((term) => {
    const query = queryOf([term], pod, view)
    return new TopologyDomainCounts(cluster.nodesWith(query), term.topologyKey, (node) =>
      node.count(query),
    )
  })
  if (counts.length === 0) return undefined
  return (node) => (counts.some((one) => one.around(node)) ? AVOIDS : undefined)
}

/** The node's domains have no pod whose required anti-affinity means the new pod. */
export const existingAntiAffinityFilter: SchedulerFilterPlugin = ({ info, cluster, view }) => {
  const avoidedKeys = ({ pod }: SchedulerPodInfo): readonly string[] =>
    requiredTerms(pod.spec.affinity?.podAntiAffinity)
      .filter((term) => termMatches(term, pod, info.pod, view))
      .map(({ topologyKey }) => topologyKey)
  const nodes = cluster.nodesWithTermsAbout(info.pod)
  const keys = new Set<string>()
  for (const { name, podsWithTerms } of nodes) {
    for (const other of podsWithTerms) for (const key of avoidedKeys(other)) keys.add(key)
    for (const other of cluster.nominatedTo(name))
      for (const key of avoidedKeys(other)) keys.add(key)
  }
  if (keys.size === 0) return undefined
  const counts = [...keys].map((key) => {
    return new TopologyDomainCounts(nodes, key, ({ podsWithTerms }) => {
      return [...podsWithTerms].filter((other) => avoidedKeys(other).includes(key)).length
    })
  })
  return (node) => (counts.some((one) => one.around(node)) ? IS_AVOIDED : undefined)
}

/** Prefers domains by the pod's preferences for other pods, and by theirs for it. */
export const affinityScore: SchedulerScorePlugin = ({ info: { pod }, cluster, view }, nodes) => {
  const points = new Map<string, Map<string | undefined, number>>()
  const add = (node: SchedulerNodeInfo, key: string, weight: number): void => {
    const domain = domainOf(node, key)
    if (domain === undefined || weight === 0) return
    const sums = points.getOrInsertComputed(key, () => new Map<string | undefined, number>())
    sums.set(domain, (sums.get(domain) ?? 0) + weight)
  }
  for (const { term, weight } of preferredTerms(pod)) {
    const query = queryOf([term], pod, view)
    for (const node of cluster.nodesWith(query))
      add(node, term.topologyKey, weight * node.count(query))
  }
  for (const node of cluster.nodesWithTermsAbout(pod)) {
    for (const { pod: other } of node.podsWithTerms) {
      const required = requiredTerms(other.spec.affinity?.podAffinity)
      const weighted = required.map((term) => ({ term, weight: REQUIRED_WEIGHT }))
      for (const { term, weight } of [...weighted, ...preferredTerms(other)]) {
        if (termMatches(term, other, pod, view)) add(node, term.topologyKey, weight)
      }
    }
  }
  if (points.size === 0) return undefined
  const totals = nodes.map((node) => {
    return [...points].reduce((sum, [key, sums]) => sum + (sums.get(domainOf(node, key)) ?? 0), 0)
  })
  const min = Math.min(...totals)
  const range = Math.max(1, Math.max(...totals) - min)
  return totals.map((total) => Math.floor((100 * (total - min)) / range))
}
