import { DaemonSet, Deployment, StatefulSet } from '../../../../kube/api/generated/apps.ts'
import type { ReplicaSet } from '../../../../kube/api/generated/apps.ts'
import { CronJob, type Job } from '../../../../kube/api/generated/batch.ts'
import type { Pod } from '../../../../kube/api/generated/core.ts'
import { controllerOf } from '../../../../kube/api/objects/owners.ts'
import { isActive, isReady } from '../../../../kube/api/objects/pods.ts'
import { oldestFirst, type KubeObject } from '../../../../kube/api/objects/resource.ts'
import { memoized } from './collections.ts'
import { imagesOf, isKind, templateOf, type ConsoleWorkload } from './kinds.ts'

/** The objects among which workloads have their own. */
export interface WorkloadDependents {
  readonly pods: readonly Pod[]
  readonly replicaSets: readonly ReplicaSet[]
  readonly jobs: readonly Job[]
  /** The kinds whose list above is empty only because it could not be read. */
  readonly unread?: readonly string[]
}

/** The pods that a workload has made from one template, or in one run of a CronJob. */
export interface WorkloadRevision {
  readonly title: string
  /** The ReplicaSet or Job that stands between the workload and these pods. */
  readonly object?: ReplicaSet | Job
  readonly images: string
  readonly isCurrent: boolean
  readonly pods: readonly Pod[]
  /** The pods that should exist, and those that are ready or, in a Job, have succeeded. */
  readonly wanted: number
  readonly ready: number
}

const REVISION = 'deployment.kubernetes.io/revision'
const DAEMON_GENERATION = 'deprecated.daemonset.template.generation'

const byController = memoized((objects: readonly KubeObject[]) =>
  Map.groupBy(objects, (object) => controllerOf(object)?.uid),
)

/** The revisions that have pods or should have some, and the current one. The newest is first. */
export function revisionsOf(
  workload: ConsoleWorkload,
  dependents: WorkloadDependents,
): readonly WorkloadRevision[] {
  const { pods, replicaSets, jobs } = dependents
  if (isKind(workload, Deployment)) {
    return controlledBy(workload, replicaSets)
      .toSorted((a, b) => numberOf(b) - numberOf(a))
      .map((set, at) => wholeRevision(set, `Revision ${numberOf(set)}`, at === 0, pods))
      .filter((one) => one.isCurrent || one.wanted + one.pods.length > 0)
  }
  if (isKind(workload, CronJob)) {
    return controlledBy(workload, jobs)
      .toSorted((a, b) => oldestFirst(b, a))
      .map((job, at) => wholeRevision(job, job.metadata.name, at === 0, pods))
  }
  const own = controlledBy(workload, pods)
  if (isKind(workload, StatefulSet)) {
    return byLabel(own, 'controller-revision-hash', workload.status.updateRevision)
  }
  if (isKind(workload, DaemonSet)) {
    const generation = workload.metadata.annotations?.[DAEMON_GENERATION]
    return byLabel(own, 'pod-template-generation', generation)
  }
  const images = imagesOf(templateOf(workload))
  return [{ title: 'Pods', images, isCurrent: true, pods: own, ...countsOf(workload) }]
}

function controlledBy<Type extends KubeObject>(
  { metadata }: KubeObject,
  objects: readonly Type[],
): readonly Type[] {
  const owned: readonly KubeObject[] = byController(objects).get(metadata.uid) ?? []
  return owned as readonly Type[]
}

function numberOf({ metadata }: ReplicaSet): number {
  return Number(metadata.annotations?.[REVISION] ?? 0)
}

function wholeRevision(
  object: ReplicaSet | Job,
  title: string,
  isCurrent: boolean,
  allPods: readonly Pod[],
): WorkloadRevision {
  const pods = controlledBy(object, allPods)
  const images = imagesOf(templateOf(object))
  return { title, object, images, isCurrent, pods, ...countsOf(object) }
}

/** The pods that a ReplicaSet or a Job wants, and how many of them it has. */
export function countsOf(object: ReplicaSet | Job): Pick<WorkloadRevision, 'wanted' | 'ready'> {
  if (object.kind === 'Job') {
    const { spec, status } = object as Job
    return { wanted: spec.completions ?? 1, ready: status.succeeded ?? 0 }
  }
  const { spec, status } = object as ReplicaSet
  return { wanted: spec.replicas, ready: status.readyReplicas ?? 0 }
}

function byLabel(
  own: readonly Pod[],
  label: string,
  current: string | undefined,
): WorkloadRevision[] {
  return [...Map.groupBy(own, ({ metadata }) => metadata.labels?.[label])]
    .map(([value, pods]) => ({
      title: value === current ? 'Current' : 'Outdated',
      images: pods[0] === undefined ? '' : imagesOf(pods[0].spec),
      isCurrent: value === current,
      pods,
      wanted: pods.filter(isActive).length,
      ready: pods.filter((pod) => isActive(pod) && isReady(pod)).length,
    }))
    .sort((a, b) => Number(b.isCurrent) - Number(a.isCurrent))
}
