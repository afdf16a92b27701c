import { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../kube/api/generated/core.ts'
import { VolumeAttachment } from '../../../kube/api/generated/storage.ts'
import { isTerminal } from '../../../kube/api/objects/pods.ts'
import { claimNamesOf } from '../../../kube/api/objects/volumes.ts'
import type { KubeInvariantCheck, FoundAndWantedValues } from './check.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'

/** A volume for one node never has two attachments. */
export function* judgeAttachment(
  { before, now }: ObjectTransition<VolumeAttachment>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const name = now?.spec.source.persistentVolumeName
  if (before !== undefined || name === undefined) return
  const volume = history.named(PersistentVolume, name).at(-1)?.object
  if (volume?.spec.accessModes?.some((mode) => mode.endsWith('Many')) !== false) return
  const objects = history
    .list(VolumeAttachment)
    .filter(({ spec }) => spec.source.persistentVolumeName === name)
  const text = `the volume ${name} is attached to ${objects.length} nodes`
  yield { rule: 'attachment', holds: objects.length === 1, text, objects }
}

/** An attachment stays only while a pod on its node uses the volume. */
export function settledAttachment(
  { spec }: VolumeAttachment,
  history: KubeObjectHistory,
): FoundAndWantedValues {
  const claim = history
    .list(PersistentVolumeClaim)
    .find((one) => one.spec.volumeName === spec.source.persistentVolumeName)?.metadata
  const isUsed = history
    .list(Pod)
    .filter((pod) => pod.spec.nodeName === spec.nodeName && !isTerminal(pod))
    .some(
      (pod) =>
        pod.metadata.namespace === claim?.namespace &&
        claimNamesOf(pod).includes(claim?.name ?? ''),
    )
  return { 'a pod that uses it': [isUsed, true] }
}
