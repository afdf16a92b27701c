import { PersistentVolumeClaim, Pod, type Volume } from '../../api/generated/core.ts'
import { controllerOf, controllerReference } from '../../api/objects/owners.ts'
import { isDeleting, keyOf } from '../../api/objects/resource.ts'
import { claimNameOf } from '../../api/objects/volumes.ts'
import { PODS_BY_CLAIM } from '../../client/cache/indexes.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import {
  defineController,
  watch,
  type ReconcileContext,
  type Controller,
  type ReconcilePlan,
} from '../../client/runner/controller.ts'
import { create } from '../../client/runner/writes.ts'

/** Creates the claim of each generic ephemeral volume. The pod owns it, so it goes with the pod. */
export const ephemeralVolumes: Controller = defineController({
  name: 'ephemeral-volume-controller',
  component: 'ephemeral_volume',
  for: Pod,
  wakesOn: ({ spec }) => spec.volumes?.some(({ ephemeral }) => ephemeral !== undefined) === true,
  watches: [
    watch(PersistentVolumeClaim, (now, before, view) => {
      if (before === undefined || now?.metadata.uid === before.metadata.uid) return []
      return view.find(PODS_BY_CLAIM, keyOf(before.metadata)).map((pod) => keyOf(pod.metadata))
    }),
  ],
  plan(pod, context) {
    if (isDeleting(pod)) return {}
    const plans = (pod.spec.volumes ?? []).map((volume) => planVolume(pod, volume, context))
    return {
      writes: plans.flatMap(({ writes = [] }) => writes),
      events: plans.flatMap(({ events = [] }) => events),
    }
  },
})

function planVolume(
  pod: Pod,
  volume: Volume,
  { get }: ReconcileContext,
): ReconcilePlan<never, never> {
  const template = volume.ephemeral?.volumeClaimTemplate
  const name = claimNameOf(pod, volume)
  if (template === undefined || name === undefined) return {}
  const at = { namespace: pod.metadata.namespace, name }
  const failure = (problem: string): KubeEventDraft =>
    warning('FailedBinding', `ephemeral volume ${volume.name}: ${problem}`)
  const claim = get(PersistentVolumeClaim, at)
  if (claim === undefined) {
    const { labels, annotations } = template.metadata ?? {}
    const metadata = { ...at, labels, annotations, ownerReferences: [controllerReference(pod)] }
    const draft = { metadata, spec: template.spec }
    return { writes: [create(PersistentVolumeClaim, draft, { onFailure: failure })] }
  }
  if (controllerOf(claim)?.uid === pod.metadata.uid) return {}
  const problem = `PVC ${keyOf(at)} was not created for pod ${keyOf(pod.metadata)} (pod is not owner)`
  return { events: [failure(problem)] }
}
