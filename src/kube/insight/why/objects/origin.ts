// Where a pod's spec is declared, and the commands that change it there.
import { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../api/generated/apps.ts'
import { CronJob, Job } from '../../../api/generated/batch.ts'
import {
  Pod,
  ReplicationController,
  type Container,
  type PodSpec,
} from '../../../api/generated/core.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { oldestFirst, type KubeObject, type Resource } from '../../../api/objects/resource.ts'
import {
  noting,
  patch,
  recreate,
  type KubectlObjectRef,
  type SuggestedShellCommand,
} from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { suspect, type SuspectObject } from '../finding.ts'

/** The workload that a pod comes from, or the pod itself. */
export interface PodOwningWorkload extends KubectlObjectRef {
  readonly suspects: readonly SuspectObject[]
  /** Undefined for the kind of an operator, and if the user may not read the workload. */
  readonly object?: KubeObject | undefined
  /** The pod spec in `object`, without what admission adds to pods. */
  readonly spec?: PodSpec | undefined
}

/** A container with where it comes from. */
export interface ContainerUnderDiagnosis {
  readonly pod: Pod
  readonly container: Container
  readonly origin: PodOwningWorkload
}

const SAMPLES_MAX = 4
const ROLLING: readonly Resource[] = [Deployment, StatefulSet, DaemonSet]
const KINDS = [...ROLLING, ReplicaSet, ReplicationController, Job, CronJob, Pod]
/** The API server generates these, and refuses a new Job that has those of an old one. */
const JOB_LABELS = ['controller-uid', 'batch.kubernetes.io/controller-uid']

/** Follows the controller of a pod, a ReplicaSet or a Job. Any other object is its own origin. */
export function originOf(object: KubeObject, evidence: DiagnosisClusterView): PodOwningWorkload {
  const owner = /^(Pod|ReplicaSet|Job)$/.test(object.kind) ? controllerOf(object) : undefined
  if (owner === undefined) return { ...addressOf(object), object, spec: podSpecOf(object) }
  const metadata = { namespace: object.metadata.namespace, name: owner.name }
  // Owner references may form a circle, so only a pod may lead to a kind that is followed further.
  const mayFollow =
    object.kind === 'Pod' ? owner.kind !== 'Pod' : /^(Deployment|CronJob)$/.test(owner.kind)
  const resource = mayFollow ? resourceOf(owner) : undefined
  const found = resource && evidence.ifAllowed(() => evidence.get(resource, metadata))
  return found === undefined ? addressOf({ ...owner, metadata }) : originOf(found, evidence)
}

function resourceOf({
  apiVersion,
  kind,
}: Omit<KubectlObjectRef, 'metadata'>): Resource | undefined {
  return KINDS.find((one) => one.kind === kind && one.apiVersion === apiVersion)
}

function addressOf({ apiVersion, kind, metadata }: KubectlObjectRef): PodOwningWorkload {
  const resource = resourceOf({ apiVersion, kind })
  return { apiVersion, kind, metadata, suspects: resource ? [suspect(resource, metadata)] : [] }
}

function podSpecOf(object: KubeObject): PodSpec | undefined {
  const resource = resourceOf(object)
  if (resource === Pod) return (object as Pod).spec
  const workload = resource === CronJob ? (object as CronJob).spec.jobTemplate : (object as Job)
  return resource && workload.spec.template?.spec
}

/** Merges a change into the pod spec. Undefined for a kind whose pods would not be replaced. */
export function changeSpec(
  origin: PodOwningWorkload,
  spec: object,
): SuggestedShellCommand | undefined {
  if (origin.spec === undefined) return undefined
  if (origin.kind === Pod.kind) {
    return noting(
      recreate(origin, { spec }),
      'Files that the pod has written outside persistent volumes are lost.',
    )
  }
  if (origin.kind === Job.kind) {
    const renewed = { spec: withoutSelector(origin.object as Job, spec) }
    return noting(recreate(origin, renewed), 'The Job runs again from the start.')
  }
  const rolls = ROLLING.some(({ kind }) => kind === origin.kind)
  return rolls ? patch(origin, { spec: { template: { spec } } }) : undefined
}

function withoutSelector(job: Job, spec: object): object {
  if (job.spec.manualSelector) return { template: { spec } }
  const keys = JOB_LABELS.filter((key) => job.spec.template.metadata.labels?.[key])
  const labels = Object.fromEntries(keys.map((key) => [key, null]))
  return { selector: null, template: { spec, metadata: { labels } } }
}

/** Merges a change into one container. */
export function changeContainer(
  origin: PodOwningWorkload,
  { name }: Pick<Container, 'name'>,
  change: object,
): SuggestedShellCommand | undefined {
  // A container that a webhook has injected is in neither list.
  const list = (['containers', 'initContainers'] as const).find((one) =>
    origin.spec?.[one]?.some((container) => container.name === name),
  )
  return list && changeSpec(origin, { [list]: [{ name, ...change }] })
}

/** Merges a change into each container. */
export function changeContainers(
  origin: PodOwningWorkload,
  changeOf: (container: Container) => object,
): SuggestedShellCommand | undefined {
  const changed = (list?: readonly Container[]): object | undefined =>
    list?.map((one) => ({ name: one.name, ...changeOf(one) }))
  const { containers, initContainers } = origin.spec ?? {}
  return changeSpec(origin, {
    containers: changed(containers),
    initContainers: changed(initContainers),
  })
}

/** The number of pods that the workload should have. */
export function replicasOf({ object }: PodOwningWorkload): number {
  return (object as Deployment | undefined)?.spec.replicas ?? 1
}

/** One pod of each controller, and only a few in all, since each costs requests to its node. */
export function oneOfEach(pods: readonly Pod[]): readonly Pod[] {
  const byOwner = new Map(
    pods.toSorted(oldestFirst).map((pod) => [(controllerOf(pod) ?? pod.metadata).uid, pod]),
  )
  return [...byOwner.values()].slice(0, SAMPLES_MAX)
}

/** A pod's labels, without those that differ between the pods or revisions of one workload. */
export function stableLabels(pod: Pod | undefined): Readonly<Record<string, string>> {
  const all = Object.entries(pod?.metadata.labels ?? {})
  return Object.fromEntries(
    all.filter(([key]) => !/hash$|pod-name$|index$|-uid$|generation$/.test(key)),
  )
}
