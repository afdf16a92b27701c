import { HorizontalPodAutoscaler } from '../../../api/generated/autoscaling.ts'
import { Pod, Service } from '../../../api/generated/core.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { isActive, isReady } from '../../../api/objects/pods.ts'
import { isDeleting, type KubeObject } from '../../../api/objects/resource.ts'
import { hasLabels } from '../../../api/objects/selectors.ts'
import { portsOf } from '../../../controllers/network/backend.ts'
import {
  refText,
  type ChangeImpactPlan,
  type PredictedReadyPodCounts,
  type PlanObjectRef,
  type PredictedWaitingPods,
  type PredictedWorkloadEffect,
} from '../model/index.ts'
import { needsOf, ROOT_CA } from '../needs.ts'
import {
  allOf,
  byRef,
  refOf,
  workloadOf,
  type PlanSandboxChangeHistory,
  type PlanSandboxPodWrite,
} from './course.ts'

/** The pods of a workload or a namespace before the change, and their writes since. */
interface PodChangeHistory {
  readonly pods: readonly Pod[]
  readonly changes: readonly PlanSandboxPodWrite[]
}

/** What happens to the pods of each workload whose pods are touched. */
export function workloadEffects(
  course: PlanSandboxChangeHistory,
): readonly PredictedWorkloadEffect[] {
  const ownerOf = (pod: Pod): PlanObjectRef => workloadOf(pod, course.everything)
  const stories = storiesBy(course, (pod) => refText(ownerOf(pod)))
  const bounds = new Map(
    allOf(course.after, HorizontalPodAutoscaler).map(({ metadata, spec }) => [
      refText({ ...spec.scaleTargetRef, namespace: metadata.namespace }),
      { autoscaled: { min: spec.minReplicas, max: spec.maxReplicas } },
    ]),
  )
  return [...stories]
    .flatMap(([name, story]) => {
      const any = story.pods[0] ?? story.changes[0]?.now
      const counts = countsOf(story, course)
      const ready = readiness(story, course)
      const isTouched = Object.values(counts).some(Boolean) || ready.lowest < ready.before
      return any && isTouched ? { ...ownerOf(any), ...counts, ready, ...bounds.get(name) } : []
    })
    .toSorted(byRef)
}

/** The workloads and Services that are left without a ready pod, though they are to go on. */
export function outagesOf(
  course: PlanSandboxChangeHistory,
  workloads: readonly PredictedWorkloadEffect[],
): ChangeImpactPlan['outages'] {
  const isOut = ({ ready }: { ready: PredictedReadyPodCounts }): boolean =>
    ready.before > 0 && ready.lowest === 0
  const remaining = [...course.after.objects.values()].filter(wantsPods)
  const wanting = new Set(remaining.map((one) => refText(refOf(one))))
  const ofWorkloads = workloads
    .filter((one) => wanting.has(refText(one)) || (one.kind === 'Pod' && one.removed === 0))
    .map(({ kind, namespace, name, ready }) => ({ kind, namespace, name, ready }))
  const stories = storiesBy(course, ({ metadata }) => metadata.namespace)
  const ofServices = allOf(course.after, Service).flatMap((service) => {
    const old = course.before.objects.get(service.metadata.uid) as Service | undefined
    const story = stories.get(service.metadata.namespace)
    if (!old?.spec.selector || !service.spec.selector || !story || isDeleting(service)) return []
    const selects = (one: Service) => (pod: Pod) => isBackend(pod, one)
    return { ...refOf(service), ready: readiness(story, course, selects(old), selects(service)) }
  })
  return [...ofWorkloads, ...ofServices].filter(isOut).toSorted(byRef)
}

/** The pods that wait in the end, by workload. `reasonOf` is undefined for any other pod. */
export function waitingPods(
  { before, after, everything }: PlanSandboxChangeHistory,
  reasonOf: (pod: Pod) => string | undefined,
): readonly PredictedWaitingPods[] {
  const waiting = allOf(after, Pod).filter((pod) => isActive(pod) && reasonOf(pod) !== undefined)
  const isNew = ({ metadata }: Pod): boolean => !before.objects.has(metadata.uid)
  const groups = Map.groupBy(
    waiting,
    (pod) => `${refText(workloadOf(pod, everything))} ${reasonOf(pod)}`,
  )
  return [...groups.values()]
    .flatMap((pods) => {
      const [pod] = pods
      const facts = { pods: pods.length, isNew: pods.some(isNew) }
      return pod ? { ...workloadOf(pod, everything), ...facts, reason: reasonOf(pod) ?? '' } : []
    })
    .toSorted(byRef)
}

/** Pods that go on running, but need a deleted object in order to start again. */
export function bereftPods(
  course: PlanSandboxChangeHistory,
  deleted: readonly PlanObjectRef[],
): readonly PredictedWaitingPods[] {
  const gone = new Set(deleted.map(refText))
  const reasonOf = (pod: Pod): string | undefined => {
    const { namespace } = pod.metadata
    const account = { kind: 'ServiceAccount', name: pod.spec.serviceAccountName ?? '' }
    const needs = [...needsOf(pod).filter(({ name }) => name !== ROOT_CA), account]
    // A controller creates the default account again.
    const lost = needs.find(
      (one) =>
        gone.has(refText({ ...one, namespace })) && (one !== account || one.name !== 'default'),
    )
    return lost && isReady(pod)
      ? `could not start again without the ${lost.kind} ${lost.name}`
      : undefined
  }
  return gone.size === 0
    ? []
    : waitingPods(course, reasonOf).map((one) => ({ ...one, isNew: true }))
}

function storiesBy(
  { before, podChanges }: PlanSandboxChangeHistory,
  keyOf: (pod: Pod) => string,
): Map<string, PodChangeHistory> {
  const pods = Map.groupBy(allOf(before, Pod), keyOf)
  const changes = Map.groupBy(podChanges, ({ now, before }) => keyOf((now ?? before) as Pod))
  const keys = new Set([...pods.keys(), ...changes.keys()])
  const storyOf = (key: string): PodChangeHistory => ({
    pods: pods.get(key) ?? [],
    changes: changes.get(key) ?? [],
  })
  return new Map([...keys].map((key) => [key, storyOf(key)]))
}

function countsOf(
  { pods, changes }: PodChangeHistory,
  { before, after, everything }: PlanSandboxChangeHistory,
): Omit<PredictedWorkloadEffect, keyof PlanObjectRef | 'ready'> {
  const lives = (uid: string): boolean => {
    const pod = after.objects.get(uid) as Pod | undefined
    return pod !== undefined && isActive(pod)
  }
  const uids = new Set(changes.flatMap(({ now }) => now?.metadata.uid ?? []))
  const fresh = [...uids].filter((uid) => !before.objects.has(uid) && lives(uid)).length
  const causes = pods
    .filter((pod) => isActive(pod) && !lives(pod.metadata.uid))
    .map((pod) => (everything.get(pod.metadata.uid) ?? pod) as Pod)
    .map(({ status }) => conditionOf(status.conditions, 'DisruptionTarget'))
    .map((target) => (target?.status === 'True' ? target.reason : undefined))
  const ended = causes.filter((cause) => cause === undefined).length
  const preempted = causes.filter((cause) => cause === 'PreemptionByScheduler').length
  const disrupted = causes.length - ended
  const restarted = Math.min(ended, Math.max(0, fresh - disrupted))
  const created = Math.max(0, fresh - disrupted - restarted)
  return {
    created,
    restarted,
    evicted: disrupted - preempted,
    preempted,
    removed: ended - restarted,
  }
}

/** A pod on a lost node is dead at once, although its status says so only later. */
function readiness(
  { pods, changes }: PodChangeHistory,
  { lost }: PlanSandboxChangeHistory,
  counted: (pod: Pod) => boolean = () => true,
  counts: (pod: Pod) => boolean = counted,
): PredictedReadyPodCounts {
  const isUp = (pod: Pod): boolean => isActive(pod) && isReady(pod)
  const serves = (pod: Pod | undefined): number =>
    Number(pod !== undefined && counts(pod) && isUp(pod) && !lost.has(pod.spec.nodeName ?? ''))
  let after = pods.filter(serves).length
  let lowest = after
  for (const { now, before } of changes) {
    after += serves(now) - serves(before)
    lowest = Math.min(lowest, after)
  }
  return { before: pods.filter((pod) => counted(pod) && isUp(pod)).length, lowest, after }
}

/** A named target port leads only to the pods that declare it. */
function isBackend(pod: Pod, service: Service): boolean {
  const { selector, ports = [] } = service.spec
  return (
    hasLabels(pod.metadata.labels, selector) &&
    (ports.length === 0 || portsOf(pod, service).length > 0)
  )
}

/** A Job serves no requests, and a workload that is scaled to zero is meant to stop. */
function wantsPods(object: KubeObject): boolean {
  const { spec } = object as { readonly spec?: { readonly replicas?: number } }
  return !['Job', 'Pod'].includes(object.kind) && !isDeleting(object) && spec?.replicas !== 0
}
