// Decides where a claim's restored files go, and says what that changes. It writes nothing.
import { bytesText, errorText, UsageError } from '../../../base/index.ts'
import { candidatesFor, moveObstacle } from '../../../kube/addons/local-volumes/control/users.ts'
import {
  volumesOf,
  type VolumePodsAndGroup,
} from '../../../kube/addons/local-volumes/control/users.ts'
import { isNewer } from '../../../kube/api/backups/claim-data.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import type { Pod } from '../../../kube/api/generated/core.ts'
import {
  claimText,
  isReplicated,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../../kube/api/objects/local-volumes.ts'
import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { isTerminal } from '../../../kube/api/objects/pods.ts'
import { isDeleting, keyOf } from '../../../kube/api/objects/resource.ts'
import { phaseOf } from '../../../kube/api/objects/volume-phase.ts'
import { PODS_BY_CLAIM } from '../../../kube/client/cache/indexes.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import { evictPod } from '../../../kube/client/drain.ts'
import { hasStatus } from '../../../kube/client/kube-client.ts'
import { storageBytes, storageText } from '../../../kube/csi-protocol/capabilities.ts'
import type { LocalVolume } from '../../backups/volumes/cluster.ts'
import { absenceText } from './restore-point-agent-client.ts'
import { newVolumeFor, type RestoredClaimDraft, type NewRestoreVolume } from './new-volume.ts'
import { pointText, type RestorePoint } from './points.ts'
import type { RestoreCommandDeps } from './session.ts'
import { boundVolume, surveyVolume, type ClaimName, type VolumeRestorePointList } from './survey.ts'

interface ClaimRestorePlanBase {
  readonly at: ClaimName
  readonly point: RestorePoint
  /** Where the files are built. */
  readonly node: string
  /** Where they move after that, since a point on a node can be restored only there. */
  readonly finalNode: string
}

/** The point replaces the files of the claim's volume. */
export interface InPlaceRestorePlan extends ClaimRestorePlanBase {
  readonly type: 'in-place'
  readonly volume: LocalVolume
  readonly token: string
  readonly capacityBytes: number
  /** The epoch whose files it replaces. Undefined if the volume has no placement yet. */
  readonly epoch: string | undefined
  /** The replicas that the plan knows of. */
  readonly replicaIds: readonly string[]
  readonly isPrimaryLost: boolean
  /** Whether the primary answers, and has files to set aside. */
  readonly hasFiles: boolean
  /** Without those, the replica that is set aside instead. */
  readonly replica: RestorePoint | undefined
  /** The pods that are stopped. */
  readonly pods: readonly Pod[]
}

/** The point becomes a new volume, for a new claim or for one that has no volume. */
export interface NewVolumeRestorePlan extends ClaimRestorePlanBase {
  readonly type: 'new'
  readonly volume: NewRestoreVolume
}

export type ClaimRestorePlan = InPlaceRestorePlan | NewVolumeRestorePlan

/** What a user asks for. */
export interface ClaimRestorePlanInput {
  readonly at: ClaimName
  readonly point: RestorePoint
  /** The flag that would name the point. Undefined if the user has named it. */
  readonly naming: string | undefined
  readonly node?: string | undefined
  /** The nodes to try first, if nothing ties the volume to one. */
  readonly preferred: readonly string[]
  /** Pods that will use the claim, besides those that exist. */
  readonly pods?: readonly Pod[]
  /** The claim to create if there is none. */
  readonly draft: () => Promise<RestoredClaimDraft>
}

/** Rejects with the cause if the restore cannot work. */
export async function planClaim(
  session: RestoreCommandDeps,
  view: InformerCacheReader,
  request: ClaimRestorePlanInput,
): Promise<ClaimRestorePlan> {
  const { at, point } = request
  const claim = view.get(PersistentVolumeClaim, at)
  const volume = boundVolume(view, at)
  const otherName = 'restore it under another name with --as'
  if (claim !== undefined && isDeleting(claim)) {
    throw new Error(`${keyOf(at)} is being deleted; wait until it is gone, or ${otherName}`)
  }
  if (!volume && view.get(PersistentVolume, { name: claim?.spec.volumeName ?? '' })) {
    throw new Error(`${keyOf(at)} has no local volume of its own; ${otherName}`)
  }
  const pods = view.find(PODS_BY_CLAIM, keyOf(at)).filter((pod) => !isTerminal(pod))
  const group = [...new Set(pods.flatMap((pod) => volumesOf(view, pod)))].filter(nodeOfVolume)
  const users = { view, pods: [...pods, ...(request.pods ?? [])], group }
  if (volume === undefined) {
    const made = newVolumeFor(view, claim ?? (await request.draft()), claim, point, session.newId())
    const finalNode = await chooseNode(session, users, request, undefined)
    return { type: 'new', at, point, node: point.node ?? finalNode, finalNode, volume: made }
  }
  if (point.kind === 'live')
    throw new UsageError(`the point ${point.id} is the files that the claim uses now; ${otherName}`)
  assertFits(volume, point)
  const absence = await session.agents.absenceOf(volume.node)
  if (absence !== undefined && absence.state !== 'lost') throw new Error(absenceText(absence))
  const finalNode = await chooseNode(session, users, request, volume)
  const placed = { at, point, node: point.node ?? finalNode, finalNode }
  const survey = await surveyVolume(session, view, volume)
  const plan = inPlace(volume, placed, survey, session.newId())
  assertNoFailover(plan, survey, request)
  const { holder = volume.node } = survey.placement?.spec ?? {}
  if (holder !== volume.node) {
    throw new Error(
      `${keyOf(at)} is about to go on with its files on ${holder}; keelson volume list shows what it waits for`,
    )
  }
  if (!plan.hasFiles && !plan.isPrimaryLost && plan.node === volume.node) {
    return { ...plan, pods: podsOnLostFiles(view, plan) }
  }
  const running = pods.filter((pod) => pod.spec.nodeName !== undefined && !isDeleting(pod))
  if (plan.hasFiles) await assertStoppable(session, running)
  return { ...plan, pods: running }
}

/** A pod keeps a folder that was deleted under it, and would never see the restored one. */
export function podsOnLostFiles(
  view: InformerCacheReader,
  { at, volume, isPrimaryLost }: InPlaceRestorePlan,
): readonly Pod[] {
  return view.find(PODS_BY_CLAIM, keyOf(at)).filter(({ spec, status }) => {
    return !isPrimaryLost && spec.nodeName === volume.node && status.phase === 'Running'
  })
}

/** Takes the survey of the volume. Throws if another restore of it is under way. */
export function inPlace(
  volume: LocalVolume,
  placed: ClaimRestorePlanBase,
  { points, unasked, placement }: VolumeRestorePointList,
  token: string,
): InPlaceRestorePlan {
  const { metadata, spec } = volume.object
  if (metadata.annotations?.[VOLUME_MARKS.restore] !== undefined) {
    const advice = `to cancel it, run kubectl annotate pv ${metadata.name} ${VOLUME_MARKS.restore}-`
    throw new Error(`another restore of ${volume.claim || metadata.name} is under way; ${advice}`)
  }
  const hasFiles = points.some(({ kind }) => kind === 'live')
  const replica = hasFiles ? undefined : points.find(({ kind }) => kind === 'replica')
  return {
    ...placed,
    type: 'in-place',
    volume,
    token,
    epoch: placement?.spec.epoch,
    replicaIds: points.filter(({ kind }) => kind === 'replica').map(({ id }) => id),
    capacityBytes: storageBytes(spec.capacity),
    isPrimaryLost: unasked.some(({ node, state }) => node === volume.node && state === 'lost'),
    hasFiles,
    // A newer point has all that the replica has.
    replica:
      replica && replica.id !== placed.point.id && !isNewer(placed.point, replica)
        ? replica
        : undefined,
    pods: [],
  }
}

/** What the user is shown before the question. */
export function planLines(plan: ClaimRestorePlan): readonly string[] {
  const { at, point, node, finalNode } = plan
  const moves = node === finalNode ? [] : [`The volume then moves to ${finalNode}.`]
  const details = plan.type === 'new' ? newLines(plan) : inPlaceLines(plan)
  return [
    `Restore the claim ${keyOf(at)} on ${node} from ${pointText(point)} (point ${point.id}).`,
    ...[...details, ...moves].map((line) => `  ${line}`),
  ]
}

function newLines({ volume }: NewVolumeRestorePlan): readonly string[] {
  const what = `a new volume of ${storageText(volume.capacityBytes)} and the class ${volume.className}`
  return [
    volume.existing
      ? `The claim has no volume, and gets ${what}.`
      : `The claim will be created with ${what}.`,
    'No files are replaced.',
  ]
}

function inPlaceLines(plan: InPlaceRestorePlan): readonly string[] {
  const { volume, isPrimaryLost, hasFiles, replica, pods } = plan
  const lost = [
    `Its node ${volume.node} is not reporting. Continue only if that machine is off; ` +
      'otherwise two pods may write at once.',
    `If ${volume.node} returns, it sets its files aside.`,
  ]
  const present = hasFiles
    ? `This replaces its files on ${volume.node}, which are kept aside.`
    : `Its node ${volume.node} has none of its files.`
  return [
    ...(isPrimaryLost ? lost : [present]),
    ...(replica ? [`This replaces ${pointText(replica)}, which is kept aside.`] : []),
    ...pods.map((pod) => {
      const fate = controllerOf(pod)
        ? 'restarts'
        : 'has no controller: it is deleted, and nothing starts it again'
      return `The pod ${pod.metadata.name} ${fate}.`
    }),
  ]
}

/** All local volumes of a pod must be on one node. */
async function chooseNode(
  { agents }: RestoreCommandDeps,
  users: VolumePodsAndGroup,
  { at, point, node: asked, preferred }: ClaimRestorePlanInput,
  own: LocalVolume | undefined,
): Promise<string> {
  let tied: string | undefined
  for (const other of users.group.filter((one) => one !== own?.object)) {
    const node = nodeOfVolume(other) ?? ''
    if ((await agents.absenceOf(node))?.state === 'lost') continue
    if (asked !== undefined && asked !== node) {
      throw new UsageError(
        `--node: the pods of ${keyOf(at)} also use ${claimText(other)} on ${node}`,
      )
    }
    tied = node
  }
  const fixed = asked ?? tied
  const usual = [point.node, own?.node, ...preferred].filter((name) => name !== undefined)
  const obstacles: string[] = []
  for (const name of fixed ? [fixed] : new Set([...usual, ...candidatesFor(users, '')])) {
    // The pods run there now, also if the node is cordoned or full.
    const unfit = name === own?.node || name === tied ? undefined : moveObstacle(users, name)
    const absence = unfit === undefined ? await agents.absenceOf(name) : undefined
    const obstacle = unfit ?? (absence && absenceText(absence))
    if (obstacle === undefined) return name
    obstacles.push(obstacle)
  }
  throw new Error(`no node can take ${keyOf(at)}: ${obstacles.join('; ') || 'none is ready'}`)
}

/**
 * A user who restores the claims of a dead machine may not know that one has gone on elsewhere, by
 * a failover or a recovery. Its files are newer than any backup, so only a named point replaces
 * them.
 */
function assertNoFailover(
  { at, point, volume, hasFiles, isPrimaryLost }: InPlaceRestorePlan,
  { placement, unasked }: VolumeRestorePointList,
  { naming }: ClaimRestorePlanInput,
): void {
  if (placement === undefined || naming === undefined) return
  const { holder, epoch, origin, losses, restoredAt } = placement.spec
  const isOpening = phaseOf(placement).name === 'opening' && !isPrimaryLost
  if (!hasFiles && !isOpening && holder === volume.node) return
  const hasFailedOver = origin?.cause === 'failover'
  const isRecent = hasFailedOver && (losses !== undefined || point.version?.epoch !== epoch)
  // A restored store may have named any of the machines as the volume's.
  const mayHaveHadIt = (node: string): boolean =>
    restoredAt !== undefined || origin?.nodes?.includes(node) === true
  if (!isRecent && !unasked.some(({ node, state }) => state === 'lost' && mayHaveHadIt(node)))
    return
  const state = hasFailedOver
    ? `has failed over to ${holder}`
    : `goes on with its files on ${holder}`
  throw new Error(
    `nothing was changed: ${keyOf(at)} ${state}, and needs no restore; ` +
      `its files there are newer than ${pointText(point)}. To go back to that anyway, pass ${naming}`,
  )
}

/** The pool would refuse each write to a volume that is over its size. */
function assertFits({ object, claim }: LocalVolume, { saved }: RestorePoint): void {
  const bytes = saved?.bytes ?? 0
  const capacityBytes = storageBytes(object.spec.capacity)
  // Files that share blocks can add up to more than the claim that has held them.
  const isSmaller = capacityBytes < (saved?.capacityBytes ?? Infinity)
  if (!isReplicated(object) || !isSmaller || bytes <= capacityBytes) return
  const sizes = `${bytesText(bytes)}, and ${claim} has a capacity of only ${bytesText(capacityBytes)}`
  throw new Error(`the files of the backup take ${sizes}; expand the claim first`)
}

/** Otherwise the restore would wait for a disruption budget after all its work. */
async function assertStoppable(
  { client }: RestoreCommandDeps,
  pods: readonly Pod[],
): Promise<void> {
  for (const pod of pods) {
    await evictPod(client, pod, true).catch((cause: unknown) => {
      if (hasStatus(cause, 404, 409)) return
      const why = `${errorText(cause)}; scale its workload down first`
      throw new Error(`the pod ${pod.metadata.name} cannot be stopped: ${why}`, { cause })
    })
  }
}
