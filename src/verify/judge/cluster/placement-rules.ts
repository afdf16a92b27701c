import { Node, Pod, type PodAffinityTerm } from '../../../kube/api/generated/core.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import { selectorMatches } from '../../../kube/api/objects/selectors.ts'
import type { KubeInvariantCheck } from './check.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'

type AffinityTermScope = Pick<PodAffinityTerm, 'labelSelector' | 'topologyKey'>

/**
 * A binding keeps the pod's required affinity, anti-affinity and spread within its namespace. A
 * stale cache may still show pods that are gone, and the bindings of others may be under way, so
 * both count wherever they excuse the binding.
 */
export function* judgePlacement(
  { before, now: pod }: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  if (pod?.spec.nodeName === undefined || !before || before.spec.nodeName !== undefined) return
  const { affinity, nodeSelector, topologySpreadConstraints = [] } = pod.spec
  const domainOf = (
    name: string | undefined,
    { topologyKey }: AffinityTermScope,
  ): string | undefined =>
    history.named(Node, name ?? '').at(-1)?.object.metadata.labels?.[topologyKey]
  const among = (
    pods: readonly Pod[],
    term: AffinityTermScope,
    node = pod.spec.nodeName,
  ): readonly Pod[] =>
    pods.filter(
      ({ metadata, spec }) =>
        metadata.namespace === pod.metadata.namespace &&
        selectorMatches(term.labelSelector, metadata.labels) &&
        domainOf(spec.nodeName ?? node, term) === domainOf(node, term),
    )
  const active = history.list(Pod).filter((one) => isActive(one) && one.spec.nodeName !== undefined)
  const ever = history.ever(Pod).map(({ object }) => object)

  for (const term of affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ??
    []) {
    const others = among(active, term).filter((other) => other !== pod)
    const text = 'a pod was bound beside one that it must avoid'
    yield { rule: 'affinity', holds: others.length === 0, text, objects: [pod, ...others] }
  }
  for (const term of affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []) {
    const text = 'a pod was bound away from those that it must join'
    yield { rule: 'affinity', holds: among(ever, term).length > 0, text, objects: [pod] }
  }
  for (const term of topologySpreadConstraints) {
    const countsAllNodes =
      !nodeSelector && !affinity?.nodeAffinity && term.nodeTaintsPolicy !== 'Honor'
    if (term.whenUnsatisfiable !== 'DoNotSchedule' || !countsAllNodes) continue
    const nodes = history.list(Node).filter(({ metadata }) => domainOf(metadata.name, term))
    const least = Math.min(...nodes.map(({ metadata }) => among(ever, term, metadata.name).length))
    const here = among(active, term)
    const text = `a domain got ${here.length} pods while another had ${least}`
    yield { rule: 'spread', holds: here.length - least <= term.maxSkew, text, objects: here }
  }
}
