// Why a pod has no node. The scheduler's own filters judge the nodes as they are now.
import { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/generated/core.ts'
import { CSINode } from '../../../api/generated/storage.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { isTerminal } from '../../../api/objects/pods.ts'
import { fitsNodeAffinity, nodeSelectorMatches } from '../../../api/objects/selectors.ts'
import { claimNamesOf } from '../../../api/objects/volumes.ts'
import { SchedulerCache } from '../../../scheduler/core/scheduler-cache.ts'
import { filterOf } from '../../../scheduler/core/decide.ts'
import { unavailableText } from '../../../scheduler/core/explain.ts'
import { kubectl, on } from '../commands.ts'
import { firstOf, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, IN_PROGRESS, someOf, via, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { claimsFinding } from './claim.ts'
import { changeSpec, type PodOwningWorkload } from './origin.ts'
import { closestRejection, unselected } from './rejections.ts'

const DEFAULT_SCHEDULER = 'default-scheduler'
/** A scheduler that runs has judged a new pod by then. */
const SCHEDULER_PATIENCE_MS = 5000

/** Why a pod is not bound to a node. */
export function schedulingFinding(
  pod: Pod,
  origin: PodOwningWorkload,
  evidence: DiagnosisClusterView,
): TracedFinding {
  return (
    firstOf(evidence, [
      () => gated(pod),
      () => claimsFinding(pod, evidence),
      () => preempting(pod),
      () => (isForeign(pod) ? undefined : misfit(pod, origin, evidence)),
    ]) ?? schedulersVerdict(pod, origin, evidence.now)
  )
}

/** Another scheduler may have other rules. */
function isForeign({ spec }: Pod): boolean {
  return (spec.schedulerName ?? DEFAULT_SCHEDULER) !== DEFAULT_SCHEDULER
}

function gated(pod: Pod): TracedFinding | undefined {
  const names = (pod.spec.schedulingGates ?? []).map(({ name }) => name)
  if (names.length === 0) return undefined
  return findingOf('SchedulingGated', `The scheduling gate ${names.join(', ')} holds the pod back.`)
}

function preempting({ status: { nominatedNodeName } }: Pod): TracedFinding | undefined {
  if (!nominatedNodeName) return undefined
  const message = `The pod waits for preempted pods to leave the node ${nominatedNodeName}.`
  return findingOf(IN_PROGRESS, message)
}

/** Undefined if some node would take the pod. */
function misfit(
  pod: Pod,
  origin: PodOwningWorkload,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const all = evidence.list(Node)
  if (all.length === 0) return findingOf('NoNodes', 'The cluster has no nodes.')
  if (!all.some((node) => fitsNodeAffinity(pod.spec, node))) return unselected(pod, origin, all)
  const pods = evidence.list(Pod)
  // The volume filter looks these up node by node, and a list answers all of that at once.
  if (claimNamesOf(pod).length > 0) {
    evidence.list(CSINode)
    evidence.list(PersistentVolume)
  }
  const cluster = clusterOf(all, pods)
  const nodes = cluster.nodes()
  const info = cluster.describe(pod)
  const filter = filterOf({
    info,
    nodes,
    cluster,
    expectedNode: undefined,
    reservations: new Map(),
    allocating: new Map(),
    view: evidence,
  })
  if (typeof filter !== 'function') {
    return findingOf('Unschedulable', `No node can take the pod: ${filter.reasons.join()}.`)
  }
  const rejected = nodes.map((state) => ({ state, reasons: filter(state)?.reasons ?? [] }))
  if (rejected.some(({ reasons }) => reasons.length === 0)) return undefined
  const summary = unavailableText(
    nodes.length,
    rejected.flatMap(({ reasons }) => reasons),
  )
  const selected = rejected.filter(({ state }) => fitsNodeAffinity(pod.spec, state.node))
  const pinned = pinnedVolume(pod, all, evidence)
  const home = selected.filter(({ state }) => pinned?.nodes.includes(state.name))
  const finding = closestRejection({ info, origin }, home.length > 0 ? home : selected)
  if (pinned === undefined) return via(summary, finding)
  const place =
    pinned.nodes.length > 0
      ? `is on ${someOf(pinned.nodes)}`
      : 'has a node affinity that matches no node'
  const obstacle = home.length > 0 ? finding.message : 'The pod cannot run there.'
  const message = `The volume of the claim ${pinned.claim} ${place}. ${obstacle}`
  return via(summary, { ...finding, message })
}

/** The other nodes fail only for want of this volume, so the obstacle at its own is the cause. */
function pinnedVolume(
  pod: Pod,
  all: readonly Node[],
  evidence: DiagnosisClusterView,
): { readonly claim: string; readonly nodes: readonly string[] } | undefined {
  const places = claimNamesOf(pod).map((claim) => {
    const at = { namespace: pod.metadata.namespace, name: claim }
    const name = evidence.get(PersistentVolumeClaim, at)?.spec.volumeName ?? ''
    const required = evidence.get(PersistentVolume, { name })?.spec.nodeAffinity?.required
    const fitting = all.filter((node) => !required || nodeSelectorMatches(required, node))
    return { claim, nodes: fitting.map(({ metadata }) => metadata.name) }
  })
  return places.find(({ nodes }) => nodes.length < all.length)
}

function clusterOf(nodes: readonly Node[], pods: readonly Pod[]): SchedulerCache {
  const cluster = new SchedulerCache()
  for (const node of nodes) cluster.setNode(node)
  for (const pod of pods.filter((one) => !isTerminal(one))) {
    const { spec, status } = pod
    if (spec.nodeName) cluster.place(pod, spec.nodeName)
    else if (status.nominatedNodeName) cluster.nominate(pod, status.nominatedNodeName)
  }
  return cluster
}

/** What the cluster's scheduler has said, where the filters cannot run or find no obstacle. */
function schedulersVerdict(pod: Pod, origin: PodOwningWorkload, now: number): TracedFinding {
  const { message } = conditionOf(pod.status.conditions, 'PodScheduled') ?? {}
  if (message !== undefined) {
    const [verdict] = message.split(/ (?:no new claims to deallocate|preemption:)/)
    const cause = `The scheduler finds no node: ${verdict}`
    return findingOf('Unschedulable', cause, { look: on(pod, 'describe') })
  }
  if (now - Date.parse(pod.metadata.creationTimestamp) < SCHEDULER_PATIENCE_MS) {
    return findingOf(IN_PROGRESS, 'The pod waits for the scheduler.')
  }
  return findingOf(
    'SchedulerAbsent',
    `No scheduler named ${pod.spec.schedulerName} has looked at the pod.`,
    {
      ...(isForeign(pod)
        ? {
            fix: fixOf(
              'useDefaultScheduler',
              changeSpec(origin, { schedulerName: DEFAULT_SCHEDULER }),
            ),
          }
        : { look: kubectl('kube-system', 'get', 'leases') }),
    },
  )
}
