// The objects of a volume that a restore makes. Its files are complete before any of them exists,
// and the claim names the volume, so no provisioner can give a pod an empty one.
import { driverOn } from '../../../kube/addons/csi-controllers/agent-calls.ts'
import { isProvisioning, RECLAIMING } from '../../../kube/addons/csi-controllers/marks.ts'
import { asksForCopy } from '../../../kube/addons/local-volumes/checks.ts'
import { idOf } from '../../../kube/addons/local-volumes/volume-folder-store.ts'
import { isPooled } from '../../../kube/addons/local-volumes/names.ts'
import { Node, PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { StorageClass } from '../../../kube/api/generated/storage.ts'
import { affinityTo, LOCAL_DRIVER, VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { keyOf, type Draft } from '../../../kube/api/objects/resource.ts'
import { descentAfter, type VolumeAncestry } from '../../../kube/api/objects/lineage/descent.ts'
import { classNameOf, PROVISIONED_BY } from '../../../kube/api/objects/volumes.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import { collectionPath, type KubeClient } from '../../../kube/client/kube-client.ts'
import { storageBytes, storageText } from '../../../kube/csi-protocol/capabilities.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { descentOfPoint, type RestorePoint } from './points.ts'
import type { ClaimName } from './survey.ts'

/** What a new claim takes over from the one whose files it gets. */
export interface RestoredClaimDraft {
  readonly metadata: Pick<PersistentVolumeClaim['metadata'], 'labels' | 'annotations'>
  readonly spec: Pick<
    PersistentVolumeClaim['spec'],
    'accessModes' | 'resources' | 'storageClassName'
  >
}

/** A volume that does not exist yet. */
export interface NewRestoreVolume {
  readonly name: string
  readonly handle: string
  readonly capacityBytes: number
  readonly className: string
  readonly storageClass: StorageClass | undefined
  readonly descent: VolumeAncestry
  readonly draft: RestoredClaimDraft
  /** A claim that waits for a volume, or has lost its own. */
  readonly existing: PersistentVolumeClaim | undefined
}

/** A class that this cluster lacks gives way to Keelson's own of the same kind. `id` is random. */
export function newVolumeFor(
  view: InformerCacheReader,
  draft: RestoredClaimDraft,
  existing: PersistentVolumeClaim | undefined,
  point: RestorePoint,
  id: string,
): NewRestoreVolume {
  const asked = existing ? classNameOf(existing) : draft.spec.storageClassName
  const found = view.get(StorageClass, { name: asked ?? '' })
  const isLocal = found?.provisioner === LOCAL_DRIVER
  if (existing !== undefined && ((found && !isLocal) || isProvisioning(existing))) {
    const why = isLocal
      ? 'is being bound to a volume right now; try again'
      : 'belongs to another storage driver'
    throw new Error(`the claim ${keyOf(existing.metadata)} ${why}`)
  }
  const usual = isPooled(point.volume) ? 'replicated' : 'standard'
  const className = isLocal || existing ? (asked ?? '') : usual
  const storageClass = view.get(StorageClass, { name: className })
  const isInPool = storageClass ? asksForCopy(storageClass.parameters) : isPooled(point.volume)
  const name = existing?.spec.volumeName ?? `pvc-${id}`
  // A lost claim keeps the name of its volume, whose old handle some node may still have.
  const handle = idOf(`pvc-${id}`, isInPool)
  const requested = storageBytes(draft.spec.resources.requests)
  const capacityBytes = Math.max(requested, point.capacityBytes ?? 0)
  const descent = descentAfter(handle, undefined, descentOfPoint(point))
  return { name, handle, capacityBytes, className, storageClass, descent, draft, existing }
}

/** Rejects with the API's refusal of the new claim, as for a quota. It writes nothing. */
export async function checkClaim(
  { api }: KubeClient,
  at: ClaimName,
  volume: NewRestoreVolume,
): Promise<void> {
  if (volume.existing !== undefined) return
  const { apiVersion, kind } = PersistentVolumeClaim
  const body = JSON.stringify({ apiVersion, kind, ...claimFor(at, volume) })
  const path = collectionPath(PersistentVolumeClaim, at, { dryRun: 'All' })
  await api.call('POST', path, JSON.parse(body) as JsonObject)
}

function claimFor(at: ClaimName, volume: NewRestoreVolume): Draft<PersistentVolumeClaim> {
  const { draft, name, className } = volume
  const { labels, annotations } = draft.metadata
  const { accessModes, resources } = draft.spec
  return {
    metadata: { ...at, labels, annotations },
    spec: { accessModes, resources, storageClassName: className, volumeName: name },
  }
}

/** Makes the claim, or has the existing one ask for the volume. */
export async function claimVolume(
  client: KubeClient,
  at: ClaimName,
  volume: NewRestoreVolume,
): Promise<PersistentVolumeClaim> {
  const { existing, name: volumeName } = volume
  if (existing === undefined) return client.create(PersistentVolumeClaim, claimFor(at, volume))
  // It fails if the claim has got another volume meanwhile.
  const changes = { metadata: { uid: existing.metadata.uid }, spec: { volumeName } }
  return client.patch(PersistentVolumeClaim, at, changes)
}

/** Makes the PersistentVolume as the provisioner would, for files that are on the node. */
export async function createVolume(
  client: KubeClient,
  claim: PersistentVolumeClaim,
  { name, handle, capacityBytes, className, storageClass, descent }: NewRestoreVolume,
  node: string,
): Promise<PersistentVolume> {
  const { apiVersion, kind, metadata, spec } = claim
  const { reclaimPolicy = 'Delete', mountOptions } = storageClass ?? {}
  const { namespace, uid } = metadata
  return client.create(PersistentVolume, {
    metadata: {
      name,
      annotations: {
        [PROVISIONED_BY]: LOCAL_DRIVER,
        [VOLUME_MARKS.descent]: JSON.stringify(descent),
      },
      finalizers: reclaimPolicy === 'Delete' ? [RECLAIMING] : undefined,
    },
    spec: {
      accessModes: spec.accessModes,
      capacity: { storage: storageText(capacityBytes) },
      claimRef: { apiVersion, kind, namespace, name: metadata.name, uid },
      storageClassName: className,
      persistentVolumeReclaimPolicy: reclaimPolicy,
      mountOptions,
      nodeAffinity: affinityTo(node),
      csi: { driver: LOCAL_DRIVER, volumeHandle: handle },
    },
  })
}

/** Deletes the restored files, unless a PersistentVolume has come to name them. */
export async function discardVolume(
  client: KubeClient,
  { name, handle }: NewRestoreVolume,
  nodeName: string,
): Promise<void> {
  const node = await client.get(Node, { name: nodeName })
  const volume = await client.get(PersistentVolume, { name })
  if (node === undefined || volume?.spec.csi?.volumeHandle === handle) return
  await driverOn(client, LOCAL_DRIVER, node).call('DeleteVolume', { volumeId: handle })
}
