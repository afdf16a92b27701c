import { listText } from '../../../../base/index.ts'
import {
  MutatingWebhookConfiguration,
  ValidatingWebhookConfiguration,
} from '../../../api/generated/admissionregistration.ts'
import { HorizontalPodAutoscaler } from '../../../api/generated/autoscaling.ts'
import { isSameList, parseList } from '../../../api/quota/resource-list.ts'
import { Pod, ResourceQuota } from '../../../api/generated/core.ts'
import { builtInKinds } from '../../../api/kinds.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isActive, isReady } from '../../../api/objects/pods.ts'
import { isDeleting, type KubeObject } from '../../../api/objects/resource.ts'
import { objectsIn, type PlanClusterObjectsCopy } from '../copy.ts'
import { refText, type ChangeImpactPlan, type PlanObjectRef } from '../model/index.ts'
import { strayProbes } from '../probes.ts'
import { allOf, refOf, workloadOf, type PlanSandboxChangeHistory } from './course.ts'

/** What may make the real outcome differ, as sentences. */
export function unknownsOf(
  copy: PlanClusterObjectsCopy,
  course: PlanSandboxChangeHistory,
  { steps, workloads, deleted }: Pick<ChangeImpactPlan, 'steps' | 'workloads' | 'deleted'>,
): readonly string[] {
  const { before, after, everything } = course
  const isNew = ({ metadata }: KubeObject): boolean => !before.objects.has(metadata.uid)
  const newPods = allOf(after, Pod).filter(isNew)
  const touched = new Set(
    [...steps.filter((one) => one.action !== 'unchanged'), ...workloads, ...deleted].map(refText),
  )
  const isTouched = (ref: PlanObjectRef): boolean => touched.has(refText(ref))
  const builtIn = new Set(builtInKinds().map(({ kind }) => kind))
  const objects = [...everything.values()].filter((object) => isTouched(refOf(object)))
  const operated = [
    ...[...steps, ...workloads, ...deleted].filter(isTouched),
    ...objects.flatMap((object) => {
      const owner = controllerOf(object)
      return owner ? { ...owner, namespace: object.metadata.namespace } : []
    }),
  ].filter(({ kind }) => !builtIn.has(kind))
  const autoscaled = allOf(after, HorizontalPodAutoscaler)
    .map(({ metadata, spec }) => ({ ...spec.scaleTargetRef, namespace: metadata.namespace }))
    .filter(isTouched)
  const webhooks = [MutatingWebhookConfiguration, ValidatingWebhookConfiguration]
    .flatMap((resource) => objectsIn<KubeObject>(copy.parts, resource))
    .map(({ metadata }) => metadata.name)
  const finalizers = [...after.objects.values()]
    .filter((object) => isDeleting(object) && isTouched(refOf(object)))
    .flatMap(({ metadata }) => metadata.finalizers ?? [])
  const unplaced = newPods
    .filter((pod) => !pod.spec.nodeName && !conditionOf(pod.status.conditions, 'PodScheduled'))
    .map((pod) => workloadOf(pod, everything))
  const copied = new Set(
    objectsIn(copy.parts, Pod)
      .filter(isActive)
      .map(({ metadata }) => metadata.uid),
  )
  const settled = allOf(before, Pod).filter(isActive)
  const moving =
    copied.size !== settled.length || settled.some((pod) => !copied.has(pod.metadata.uid))
  const newVolumes = [...after.objects.values()].filter(
    (one) => one.kind === 'PersistentVolume' && isNew(one),
  )
  const miscounted = objectsIn(copy.parts, ResourceQuota)
    .filter(({ metadata }) =>
      [...steps, ...workloads].some((one) => one.namespace === metadata.namespace),
    )
    .filter(({ metadata, status }) => {
      const counted = before.objects.get(metadata.uid) as ResourceQuota | undefined
      return !moving && !isSameList(parseList(status.used), parseList(counted?.status.used))
    })
  const held = allOf(after, Pod)
    .filter((pod) => isDeleting(pod) && course.lost.has(pod.spec.nodeName ?? ''))
    .map((pod) => workloadOf(pod, everything))
    .filter(({ kind }) => kind === 'StatefulSet')
  return [
    ...(newPods.length > 0
      ? [
          'The plan assumes that new pods become ready and keep running. ' +
            'The real scheduler may choose other nodes.',
        ]
      : []),
    ...probeDoubts(course, newPods),
    ...(newVolumes.some(isProvisioned)
      ? ['The plan assumes that new volumes are provisioned, and are usable on any node.']
      : []),
    ...(moving
      ? [
          'The cluster was still changing. ' +
            'The plan starts from the state in which the cluster would settle.',
        ]
      : []),
    ...about(
      operated.map(refText),
      (list) => `No operator is simulated, though one may act on ${list}.`,
    ),
    ...about(
      autoscaled.map(refText),
      (list) => `An autoscaler may change the number of replicas of ${list}.`,
    ),
    ...about(
      newPods.length > 0 ? webhooks : [],
      (list) => `Webhooks may change or refuse the new pods: ${list}.`,
    ),
    ...about(
      finalizers,
      (list) => `Deletions wait for these finalizers, and their effects are not shown: ${list}.`,
    ),
    ...about(
      miscounted.map(refOf).map(refText),
      (list) =>
        'The recorded usage of these quotas is out of date, ' +
        `so the cluster may admit more or less than shown: ${list}.`,
    ),
    ...about(
      held.map(refText),
      (list) => `These workloads replace a pod only once its node is back or deleted: ${list}.`,
    ),
    ...about(
      unplaced.map(refText),
      (list) => `Another scheduler decides where the pods of ${list} go.`,
    ),
    ...about(
      resourceNames(copy.unread),
      (list) =>
        'You lack permission to list these resources, ' +
        `so what depends on them is not simulated: ${list}.`,
    ),
    ...about(
      resourceNames(copy.partial),
      (list) => `You may list these resources only in some namespaces: ${list}.`,
    ),
  ]
}

/** A port at which the workload's pods were ready before is known to answer. */
function probeDoubts(
  { before, everything }: PlanSandboxChangeHistory,
  newPods: readonly Pod[],
): readonly string[] {
  const doubtsOf = (pod: Pod): readonly string[] =>
    strayProbes(pod)
      .filter(({ port }) => typeof port === 'number')
      .map(
        ({ title, port }) =>
          `In ${refText(workloadOf(pod, everything))}, ${title} uses port ${port}, which the ` +
          'pod does not declare. Unless the container listens there, no new pod becomes ready.',
      )
  const settled = new Set(allOf(before, Pod).filter(isReady).flatMap(doubtsOf))
  return [...new Set(newPods.flatMap(doubtsOf))].filter((doubt) => !settled.has(doubt))
}

/** The core group comes first, since most depends on it. */
function resourceNames(names: ReadonlySet<string>): readonly string[] {
  const isCore = (name: string): number => Number(name.endsWith('.'))
  const sorted = [...names].toSorted().toSorted((a, b) => isCore(b) - isCore(a))
  return sorted.map((name) => name.replace(/\.$/, ''))
}

function isProvisioned({ metadata }: KubeObject): boolean {
  return metadata.name.startsWith('pvc-')
}

/** A sentence about some names, if there are any. */
export function about(names: readonly string[], sentence: (list: string) => string): string[] {
  return names.length === 0 ? [] : [sentence(listText([...new Set(names)]))]
}
