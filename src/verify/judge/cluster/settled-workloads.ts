import { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../kube/api/generated/apps.ts'
import { CronJob, Job } from '../../../kube/api/generated/batch.ts'
import { Node, Pod, type PodTemplateSpec } from '../../../kube/api/generated/core.ts'
import { isTrue } from '../../../kube/api/objects/conditions.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import { expectations, type KubeInvariantCheck, type FoundAndWantedValues } from './check.ts'
import { nodeOf } from './daemon-set-rules.ts'
import type { KubeObjectHistory } from './kube-object-history.ts'
import { indexOf, isFinished } from './job-rules.ts'
import { isHealthy } from './pod-facts.ts'
import { ordinalOf } from './stateful-set-rules.ts'

/** Compares each workload's pods and status with its spec. */
export function settledWorkloads(history: KubeObjectHistory): readonly KubeInvariantCheck[] {
  return [
    ...expectations(history, Deployment, deployment),
    ...expectations(history, ReplicaSet, replicaSet),
    ...expectations(history, StatefulSet, statefulSet),
    ...expectations(history, DaemonSet, daemonSet),
    ...expectations(history, Job, job),
    ...expectations(history, CronJob, cronJob),
  ]
}

function deployment(owner: Deployment, history: KubeObjectHistory): FoundAndWantedValues {
  const { metadata, spec, status } = owner
  const sets = history.owned(ReplicaSet, owner)
  const pods = sets.flatMap((set) => history.owned(Pod, set)).filter(isActive)
  const newest = sets.toSorted((a, b) => revisionOf(b) - revisionOf(a))[0]
  return {
    'observed generation': [status.observedGeneration, metadata.generation],
    'active pods': [pods.length, spec.replicas],
    'ready, updated pods': [pods.filter((pod) => runs(pod, spec.template)).length, spec.replicas],
    'status.replicas': [status.replicas ?? 0, spec.replicas],
    'status.updatedReplicas': [status.updatedReplicas ?? 0, spec.replicas],
    'status.availableReplicas': [status.availableReplicas ?? 0, spec.replicas],
    'condition Available': [isTrue(status.conditions, 'Available'), true],
    'image of the last revision': [newest && imageOf(newest.spec.template), imageOf(spec.template)],
    revision: [revisionOf(owner), newest && revisionOf(newest)],
    'revisions beyond the limit': [Math.max(0, sets.length - 1 - spec.revisionHistoryLimit), 0],
  }
}

function replicaSet(set: ReplicaSet, history: KubeObjectHistory): FoundAndWantedValues {
  const pods = history.owned(Pod, set).filter(isActive)
  return {
    'active pods': [pods.length, set.spec.replicas],
    'status.replicas': [set.status.replicas, pods.length],
    'status.readyReplicas': [set.status.readyReplicas ?? 0, pods.filter(isHealthy).length],
  }
}

function statefulSet(set: StatefulSet, history: KubeObjectHistory): FoundAndWantedValues {
  const { metadata, spec, status } = set
  const pods = history.owned(Pod, set)
  const partition = spec.updateStrategy.rollingUpdate?.partition ?? 0
  const ready = pods.filter(isHealthy).map(ordinalOf)
  const outdated = pods.filter((pod) => ordinalOf(pod) >= partition && !runs(pod, spec.template))
  const current = partition > 0 ? status.currentRevision : status.updateRevision
  return {
    'observed generation': [status.observedGeneration, metadata.generation],
    pods: [pods.length, spec.replicas],
    'ready ordinals': [ready.filter((ordinal) => ordinal < spec.replicas).length, spec.replicas],
    'outdated ordinals': [outdated.map(ordinalOf).join(), ''],
    'status.availableReplicas': [status.availableReplicas ?? 0, spec.replicas],
    'status.currentRevision': [status.currentRevision, current],
  }
}

function daemonSet(set: DaemonSet, history: KubeObjectHistory): FoundAndWantedValues {
  const { metadata, spec, status } = set
  const pods = history.owned(Pod, set)
  const nodes = history.list(Node).length
  const served = new Set(pods.filter((pod) => runs(pod, spec.template)).map(nodeOf))
  return {
    'observed generation': [status.observedGeneration, metadata.generation],
    pods: [pods.length, nodes],
    'nodes with a ready, updated pod': [served.size, nodes],
    'status.numberAvailable': [status.numberAvailable ?? 0, nodes],
    'status.updatedNumberScheduled': [status.updatedNumberScheduled ?? 0, nodes],
  }
}

function job(owner: Job, history: KubeObjectHistory): FoundAndWantedValues {
  const { spec, status } = owner
  const { succeeded = 0, failed = 0 } = status
  const pods = history.owned(Pod, owner)
  const inPhase = (phase: string): Pod[] => pods.filter((pod) => pod.status.phase === phase)
  const successes = new Set(inPhase('Succeeded').map((pod) => indexOf(pod) ?? pod.metadata.uid))
  const hasResult = isTrue(status.conditions, 'Complete')
    ? succeeded >= (spec.completions ?? 1)
    : failed > (spec.backoffLimit ?? 0) || status.failedIndexes !== undefined
  // Suspending a Job releases its pods without counting them.
  const versions = history.withUid(owner.metadata.uid)?.versions ?? []
  const countsAll = !versions.some(({ object }) => (object as Job).spec.suspend)
  const ignored = (spec.podFailurePolicy?.rules ?? [])
    .filter(({ action }) => action === 'Ignore')
    .flatMap(({ onPodConditions = [] }) => onPodConditions)
  const failures = inPhase('Failed').filter((pod) => {
    return !ignored.some(({ type }) => isTrue(pod.status.conditions, type))
  })
  const uncounted = successes.size + failures.length - succeeded - failed
  return {
    finished: [isFinished(owner), true],
    'result backed by its counters': [hasResult, true],
    'active pods': [pods.filter(isActive).length + (status.active ?? 0), 0],
    'finished pods that were never counted': [countsAll ? Math.max(0, uncounted) : 0, 0],
    'time to live': [spec.ttlSecondsAfterFinished, undefined],
  }
}

function cronJob(owner: CronJob, history: KubeObjectHistory): FoundAndWantedValues {
  const { successfulJobsHistoryLimit, failedJobsHistoryLimit } = owner.spec
  const beyond = (condition: string, limit: number): number => {
    const jobs = history.owned(Job, owner).filter((one) => isTrue(one.status.conditions, condition))
    return Math.max(0, jobs.length - limit)
  }
  return {
    'active Jobs': [owner.status.active?.length ?? 0, 0],
    'complete Jobs beyond the limit': [beyond('Complete', successfulJobsHistoryLimit), 0],
    'failed Jobs beyond the limit': [beyond('Failed', failedJobsHistoryLimit), 0],
  }
}

/** Each version of a template has an image of its own. */
function runs(pod: Pod, template: PodTemplateSpec): boolean {
  return isHealthy(pod) && imageOf(pod) === imageOf(template)
}

function imageOf({ spec }: Pod | PodTemplateSpec): string | undefined {
  return spec.containers[0]?.image
}

function revisionOf({ metadata }: Deployment | ReplicaSet): number {
  return Number(metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0)
}
