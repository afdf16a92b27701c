// The claims' part of `keelson restore namespace`.
import { claimManifest } from '../../../kube/insight/rewind/index.ts'
import { POOLED_PREFIX } from '../../../kube/api/objects/local-volumes.ts'
import { Node, type PersistentVolumeClaim, type Pod } from '../../../kube/api/generated/core.ts'
import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { isDeleting, keyOf } from '../../../kube/api/objects/resource.ts'
import { claimNamesOf, SELECTED_NODE } from '../../../kube/api/objects/volumes.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import type { RestoredClaimDraft } from './new-volume.ts'
import { planClaim, type ClaimRestorePlan } from './plan.ts'
import type { RestorePoint } from './points.ts'
import type { NamespaceBackupSelector, BackedUpNamespace } from './saved-namespace.ts'
import type { RestoreCommandDeps } from './session.ts'
import { backupPoints, boundVolume, type VolumeBackupsAtLocation } from './survey.ts'

/** The claims and pods of a namespace in a backup of the store. */
export type BackedUpNamespaceClaims = Pick<BackedUpNamespace, 'backup' | 'claims' | 'pods'>

/** Where the claims shall go. */
export interface ClaimsRestoreDestination extends NamespaceBackupSelector {
  readonly name: string
  readonly as?: string | undefined
  readonly node?: string | undefined
}

/** The files that a backup has of each of its claims. */
export function pointsIn(
  backups: VolumeBackupsAtLocation,
  { backup, claims }: BackedUpNamespaceClaims,
): ReadonlyMap<PersistentVolumeClaim, RestorePoint> {
  const points = new Map<PersistentVolumeClaim, RestorePoint>()
  for (const claim of claims.filter(isLasting)) {
    // A backup of Keelson 0.3 names only the volume, whose handle comes from its name.
    const { volumeName = '' } = claim.spec
    const volumes = new Map([volumeName, POOLED_PREFIX + volumeName].map((one) => [one, undefined]))
    const all = backupPoints(backups, { claim: keyOf(claim.metadata), volumes })
    const own = all.filter(({ name }) => name === backup)
    // A volume that is retained from an earlier claim of this name is in the backup too.
    const point = own.find(({ volume }) => volumes.has(volume)) ?? own[0]
    if (point !== undefined) points.set(claim, point)
  }
  return points
}

/** Whether a claim had a volume that is more than the scratch space of one pod. */
export function isLasting(claim: PersistentVolumeClaim): boolean {
  return claim.spec.volumeName !== undefined && controllerOf(claim)?.kind !== 'Pod'
}

/** The claims that shared a node share one again. Others are spread as far as there are nodes. */
export async function planClaims(
  session: RestoreCommandDeps,
  view: InformerCacheReader,
  saved: BackedUpNamespaceClaims,
  points: ReadonlyMap<PersistentVolumeClaim, RestorePoint>,
  { name: from, as: namespace = from, node: asked, backup, time }: ClaimsRestoreDestination,
): Promise<readonly ClaimRestorePlan[]> {
  const atOf = ({ metadata: { name } }: PersistentVolumeClaim) => ({ namespace, name })
  const isBound = (claim: PersistentVolumeClaim): number => Number(!!boundVolume(view, atOf(claim)))
  const nodes = view.list(Node).map(({ metadata }) => metadata.name)
  const chosen = new Map<string, string>()
  const plans: ClaimRestorePlan[] = []
  // Those that have a volume go first, since they stay on their nodes.
  for (const [claim, point] of [...points].toSorted(([a], [b]) => isBound(b) - isBound(a))) {
    const uses = (pod: Pod): boolean => claimNamesOf(pod).includes(claim.metadata.name)
    const pods = saved.pods.filter((pod) => uses(pod) && !isDeleting(pod))
    const was = pods[0]?.spec.nodeName ?? claim.metadata.annotations?.[SELECTED_NODE] ?? ''
    const mate = plans.find(({ at }) => pods.some((pod) => claimNamesOf(pod).includes(at.name)))
    const unused = nodes.filter((name) => ![...chosen.values()].includes(name))
    const plan = await planClaim(session, view, {
      at: atOf(claim),
      point,
      naming: (backup ?? time) === undefined ? `--backup ${saved.backup}` : undefined,
      node: mate?.finalNode ?? asked,
      preferred: [chosen.get(was) ?? was, ...unused],
      // The room and the affinities of the pods that run now are known without these.
      pods: isBound(claim)
        ? []
        : pods.map((pod) => ({ ...pod, metadata: { ...pod.metadata, namespace } })),
      draft: async () => claimManifest(claim) as unknown as RestoredClaimDraft,
    })
    chosen.set(was, plan.finalNode)
    plans.push(plan)
  }
  return plans
}
