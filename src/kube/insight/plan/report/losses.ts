import {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../api/generated/core.ts'
import { StorageClass } from '../../../api/generated/storage.ts'
import { nodeOfVolume, outlivesClaim } from '../../../api/objects/local-volumes.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isDeleting, type KubeObject } from '../../../api/objects/resource.ts'
import { nodeSelectorMatches } from '../../../api/objects/selectors.ts'
import { classNameOf } from '../../../api/objects/volumes.ts'
import type { PredictedVolumeDataEffect } from '../model/index.ts'
import { allOf, byRef, refOf, type PlanSandboxChangeHistory } from './course.ts'

/** These come and go with their owners, and the report counts pods by themselves. */
const DERIVED = new Set(['Pod', 'ReplicaSet', 'ControllerRevision'])

/** The objects whose deletion the change begins. */
export function deletedObjects(course: PlanSandboxChangeHistory): readonly KubeObject[] {
  return [...course.before.objects.values()]
    .filter((object) => isDeletedIn(course, object))
    .filter((object) => !DERIVED.has(object.kind) || controllerOf(object) === undefined)
}

/** The deleted namespaces, claims and volumes, and whether their data goes too. */
export function dataEffects(
  course: PlanSandboxChangeHistory,
): readonly PredictedVolumeDataEffect[] {
  const isDeleted = (object: KubeObject): boolean => isDeletedIn(course, object)
  const volumes = allOf(course.before, PersistentVolume)
  const classOf = (volume: PersistentVolume): StorageClass | undefined =>
    allOf(course.after, StorageClass).find(({ metadata }) => metadata.name === classNameOf(volume))
  const fateOf = (volume: PersistentVolume | undefined): PredictedVolumeDataEffect['fate'] => {
    if (volume === undefined) return 'unknown'
    // The same change may have set another policy.
    const { spec } = (course.everything.get(volume.metadata.uid) ?? volume) as PersistentVolume
    return spec.persistentVolumeReclaimPolicy === 'Retain' ? 'retained' : 'deleted'
  }
  const ofClaims = allOf(course.before, PersistentVolumeClaim)
    .filter((claim) => isDeleted(claim) && claim.spec.volumeName !== undefined)
    // The data of an ephemeral volume is meant to end with its pod.
    .filter((claim) => controllerOf(claim)?.kind !== 'Pod')
    .map((claim) => {
      const volume = claim.spec.volumeName
      const own = volumes.find(({ metadata }) => metadata.name === volume)
      const fate = fateOf(own)
      const isKept =
        fate === 'deleted' && own && !isDeleted(own) && outlivesClaim(own, classOf(own))
      return { ...refOf(claim), volume, fate, ...(isKept && { isRewindable: true as const }) }
    })
  const ofVolumes = volumes
    .filter((one) => isDeleted(one) && !ofClaims.some(({ volume }) => volume === one.metadata.name))
    .map((volume) => ({ ...refOf(volume), fate: fateOf(volume) }))
  // A provisioner deletes a released volume as soon as its policy allows it.
  const reclaimed = volumes
    .filter((one) => one.status.phase === 'Released' && !isDeleted(one))
    .filter(
      (one) => one.spec.persistentVolumeReclaimPolicy === 'Retain' && fateOf(one) === 'deleted',
    )
    .map((volume) => ({ ...refOf(volume), fate: 'deleted' as const }))
  const ofNamespaces = allOf(course.before, Namespace)
    .filter(isDeleted)
    .map((namespace) => ({ ...refOf(namespace), fate: 'deleted' as const }))
  return [...ofNamespaces, ...ofClaims, ...ofVolumes, ...reclaimed].toSorted(byRef)
}

/** The claims whose volumes only lost or deleted nodes can reach. */
export function strandedClaims({
  before,
  after,
  lost,
}: PlanSandboxChangeHistory): readonly PredictedVolumeDataEffect[] {
  const nodes = allOf(before, Node)
  const left = allOf(after, Node).filter(({ metadata }) => !lost.has(metadata.name))
  return allOf(after, PersistentVolume)
    .flatMap(({ metadata, spec: { claimRef, nodeAffinity }, status }) => {
      const required = nodeAffinity?.required
      if (!required || !claimRef?.name || status.phase !== 'Bound') return []
      const reaches = (node: Node): boolean => nodeSelectorMatches(required, node)
      if (!nodes.some(reaches) || left.some(reaches)) return []
      const { namespace, name } = claimRef
      return {
        kind: PersistentVolumeClaim.kind,
        namespace,
        name,
        volume: metadata.name,
        fate: 'stranded' as const,
      }
    })
    .toSorted(byRef)
}

/** The claims whose local volumes end on another node. */
export function movedClaims({
  before,
  after,
  lost,
}: PlanSandboxChangeHistory): readonly PredictedVolumeDataEffect[] {
  return allOf(before, PersistentVolume)
    .flatMap((volume): PredictedVolumeDataEffect | [] => {
      const { namespace, name } = volume.spec.claimRef ?? {}
      const from = nodeOfVolume(volume)
      const last = (after.objects.get(volume.metadata.uid) ?? volume) as PersistentVolume
      if (name === undefined || from === undefined || from === nodeOfVolume(last)) return []
      const fate = lost.has(from) ? 'failedOver' : 'moved'
      return {
        kind: PersistentVolumeClaim.kind,
        namespace,
        name,
        volume: volume.metadata.name,
        fate,
      }
    })
    .toSorted(byRef)
}

function isDeletedIn({ after }: PlanSandboxChangeHistory, object: KubeObject): boolean {
  const last = after.objects.get(object.metadata.uid)
  return !isDeleting(object) && (last === undefined || isDeleting(last))
}
