import {
  ReplicaSet,
  type DaemonSet,
  type Deployment,
  type StatefulSet,
} from '../../../api/generated/apps.ts'
import { Node, Pod, type ReplicationController } from '../../../api/generated/core.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isActive, isTerminal } from '../../../api/objects/pods.ts'
import {
  isDeleting,
  oldestFirst,
  type KubeObject,
  type Resource,
} from '../../../api/objects/resource.ts'
import { fitsNodeAffinity } from '../../../api/objects/selectors.ts'
import { kubectl, on } from '../commands.ts'
import { oncePerList, type DiagnosisClusterView } from '../evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  labelsText,
  nameOf,
  via,
  worstOf,
  type TracedFinding,
} from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { creationFinding, refusalFinding } from './creation.ts'
import { originOf } from './origin.ts'
import { podFinding } from './pod.ts'
import { tolerate, unselected } from './rejections.ts'

/** The counts of a workload's pods. */
interface DiagnosedWorkloadPodCounts {
  readonly wanted: number
  readonly ready: number | undefined
  /** Whether a rollout has not ended. */
  readonly isRolling?: boolean
}

const BY_CONTROLLER = oncePerList((all: readonly KubeObject[]) => {
  return Map.groupBy(all, (object) => controllerOf(object)?.uid)
})

/** The objects that `owner` controls, the newest first. */
export function ownedBy<Type extends KubeObject>(
  { metadata }: KubeObject,
  resource: Resource<Type>,
  evidence: DiagnosisClusterView,
): readonly Type[] {
  const owned = BY_CONTROLLER(evidence.list(resource, metadata.namespace)).get(metadata.uid) ?? []
  return owned.toSorted((a, b) => oldestFirst(b, a)) as Type[]
}

/** Why a Deployment lacks ready pods, or its rollout does not end. */
export function deploymentFinding(
  deployment: Deployment,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { spec, status } = deployment
  const isRolling = (status.replicas ?? 0) > (status.updatedReplicas ?? 0)
  const tally = { wanted: spec.replicas ?? 1, ready: status.readyReplicas, isRolling }
  const paused = (): TracedFinding | undefined => {
    if (spec.paused !== true || (status.updatedReplicas ?? 0) >= tally.wanted) return undefined
    const message = `The rollout of the Deployment ${deployment.metadata.name} is paused.`
    return findingOf('RolloutPaused', message, {
      fix: fixOf('resumeRollout', on(deployment, 'rollout resume')),
    })
  }
  const sets = (): readonly ReplicaSet[] => ownedBy(deployment, ReplicaSet, evidence)
  const pods = (): readonly Pod[] => sets().flatMap((set) => ownedBy(set, Pod, evidence))
  const refused = (): TracedFinding | undefined =>
    worstOf(
      sets().filter((set) => set.spec.replicas !== 0),
      (set) => replicaFailure(set, evidence),
    )
  return workloadFinding(deployment, tally, pods, [refused, paused], evidence)
}

/** Why a ReplicaSet or a ReplicationController lacks ready pods. */
export function replicasFinding(
  set: ReplicaSet | ReplicationController,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const tally = { wanted: set.spec.replicas ?? 1, ready: set.status.readyReplicas }
  const pods = (): readonly Pod[] => ownedBy(set, Pod, evidence)
  return workloadFinding(set, tally, pods, [() => replicaFailure(set, evidence)], evidence)
}

/** Why a StatefulSet lacks ready pods. */
export function statefulSetFinding(
  set: StatefulSet,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { spec, status } = set
  const tally = { wanted: spec.replicas ?? 1, ready: status.readyReplicas }
  const pods = (): readonly Pod[] => ownedBy(set, Pod, evidence)
  const refused = (): TracedFinding | undefined =>
    status.replicas < tally.wanted ? creationFinding(set, evidence) : undefined
  const outdated = (): TracedFinding | undefined =>
    worstOf(pods(), (pod) => leftBehind(set, pod, evidence))
  return workloadFinding(set, tally, pods, [refused, outdated], evidence)
}

/** A rolling update waits for a broken pod to become ready, even if the template is corrected. */
function leftBehind(
  { spec, status }: StatefulSet,
  pod: Pod,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const isOld = pod.metadata.labels?.['controller-revision-hash'] !== status.updateRevision
  if (!isOld || !isActive(pod) || spec.updateStrategy.rollingUpdate?.partition) return undefined
  const finding = podFinding(pod, evidence)
  if (finding === undefined || !isOfTemplate(finding)) return undefined
  return findingOf(
    'BrokenPodOutdated',
    `The pod ${pod.metadata.name} has an older template, and the StatefulSet does not replace a pod that is not ready.`,
    {
      chain: [...(finding.chain ?? []), finding.message],
      fix: fixOf('deleteOutdatedPod', on(pod, 'delete')),
    },
  )
}

function isOfTemplate({ code }: TracedFinding): boolean {
  return ![IN_PROGRESS, 'NodeSilent', 'NodeNotReady'].includes(code)
}

/** Why a DaemonSet lacks ready pods, or has no node at all. */
export function daemonSetFinding(
  set: DaemonSet,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { desiredNumberScheduled: wanted, numberReady, currentNumberScheduled } = set.status
  const pods = (): readonly Pod[] => ownedBy(set, Pod, evidence)
  const refused = (): TracedFinding | undefined =>
    currentNumberScheduled < wanted ? creationFinding(set, evidence) : undefined
  const homeless = (): TracedFinding | undefined => {
    const { spec } = set.spec.template
    if (wanted > 0 || !set.status.observedGeneration) return undefined

    const origin = originOf(set, evidence)
    const node = evidence.list(Node).find((one) => fitsNodeAffinity(spec, one))
    const unmatched = node ? undefined : unselected({ spec }, origin, evidence.list(Node))
    if (unmatched?.code === 'RoleLabelDiffers') return unmatched
    const selector = spec.nodeSelector
      ? `nodeSelector ${labelsText(spec.nodeSelector)}`
      : 'affinity'
    return findingOf(
      node ? 'TaintNotTolerated' : 'NoNodeSelected',
      node
        ? 'Each node that the DaemonSet selects has a taint that it does not tolerate.'
        : `No node matches the DaemonSet's ${selector}.`,
      {
        fix: node ? fixOf('tolerateTaints', tolerate(origin, node)) : unmatched?.fix,
        look: kubectl(undefined, 'describe', 'nodes'),
      },
    )
  }
  return workloadFinding(set, { wanted, ready: numberReady }, pods, [refused, homeless], evidence)
}

function replicaFailure(
  set: ReplicaSet | ReplicationController,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const failure = conditionOf(set.status.conditions, 'ReplicaFailure')
  if (failure?.status !== 'True' || failure.reason !== 'FailedCreate') return undefined
  return {
    ...refusalFinding(set, failure.message ?? '', evidence),
    since: failure.lastTransitionTime,
  }
}

/** Tries a kind's own checks, then its pods. Pods that are leaving matter only if some lack. */
function workloadFinding(
  workload: KubeObject & { readonly status: { readonly observedGeneration?: number | undefined } },
  { wanted, ready = 0, isRolling = false }: DiagnosedWorkloadPodCounts,
  podsOf: () => readonly Pod[],
  checks: readonly (() => TracedFinding | undefined)[],
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { metadata, status } = workload
  const isObserved = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0)
  const isComplete = isObserved && ready >= wanted && !isRolling
  const inPods = (): TracedFinding | undefined => {
    const pods = podsOf().filter((pod) => (isDeleting(pod) ? !isComplete : !isTerminal(pod)))
    return worstOf(pods, (pod) => podFinding(pod, evidence))
  }
  const waiting = (): TracedFinding | undefined => {
    if (isComplete) return undefined
    const message = isObserved
      ? 'The controller is still creating or replacing pods, and nothing has failed.'
      : `The controller has not seen the latest change of ${metadata.name} yet.`
    return findingOf(IN_PROGRESS, message, { look: on(workload, 'describe') })
  }
  const finding = worstOf([...checks, inPods, waiting], (check) => evidence.ifReadable(check))
  const rollout = isRolling ? ', and its rollout is not complete' : ''
  return via(`${nameOf(workload)} has ${ready} of ${wanted} pods ready${rollout}`, finding)
}
