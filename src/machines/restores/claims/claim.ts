// `keelson restore claim`.
import { errorText, UsageError } from '../../../base/index.ts'
import { restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { usersOf } from '../../../kube/addons/local-volumes/control/users.ts'
import { isNewer } from '../../../kube/api/backups/claim-data.ts'
import { Namespace, PersistentVolume } from '../../../kube/api/generated/core.ts'
import { PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { claimText, nodeOfVolume } from '../../../kube/api/objects/local-volumes.ts'
import { isDeleting, keyOf } from '../../../kube/api/objects/resource.ts'
import { classNameOf } from '../../../kube/api/objects/volumes.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import { storageText } from '../../../kube/csi-protocol/capabilities.ts'
import { localVolumeOf } from '../../backups/volumes/cluster.ts'
import { readVolumes } from '../../volume-commands/move.ts'
import { absenceText } from './restore-point-agent-client.ts'
import { checkClaim, type RestoredClaimDraft } from './new-volume.ts'
import { openInPlace, openNew, withFiles, type ClaimRestoreResult } from './perform.ts'
import { planClaim, planLines, type ClaimRestorePlan } from './plan.ts'
import {
  choosePoint,
  damageText,
  hasTime,
  pointText,
  type RestorePoint,
  type RestorePointSelector,
} from './points.ts'
import type { OpenedVolumeBackups, RestoreCommandDeps } from './session.ts'
import { boundVolume, surveyClaim, type ClaimName, type ClaimRestorePointList } from './survey.ts'

const GIBIBYTE = 2 ** 30
/** A claim whose size no backup names gets this much for each byte of its files. */
const SIZE_FACTOR = 1.5
const DISPLACED = 'The claim was restored or rewound after this backup, and has no later one.'

/** What a user asks `keelson restore claim` for. */
export interface RestoreClaimRequest extends RestorePointSelector {
  readonly source: ClaimName
  /** A claim that must not exist yet. */
  readonly as?: ClaimName | undefined
  readonly node?: string | undefined
}

/** A restore that is decided, but has changed nothing. */
export interface PreparedClaimRestore {
  readonly plan: ClaimRestorePlan
  readonly needsNamespace: boolean
  readonly lines: readonly string[]
}

/** Rejects with the cause if the restore cannot work. */
export async function prepareClaim(
  session: RestoreCommandDeps,
  backups: OpenedVolumeBackups | undefined,
  order: RestoreClaimRequest,
): Promise<PreparedClaimRestore> {
  const { client } = session
  const { source, as, node } = order
  const at = as ?? source
  const view = await readVolumes(client)
  if (as !== undefined && view.get(PersistentVolumeClaim, as) !== undefined) {
    throw new UsageError(`--as: the claim ${keyOf(as)} exists already`)
  }
  const namespace = await client.get(Namespace, { name: at.namespace })
  if (namespace !== undefined && isDeleting(namespace)) {
    throw new Error(`the namespace ${at.namespace} is being deleted; wait until it is gone`)
  }
  const survey = await surveyClaim(session, view, source, backups)
  const point = pointOf(view, survey, backups, order)
  const near = survey.points.filter(({ kind }) => kind === 'live' || kind === 'replica')
  const preferred = near.flatMap((one) => one.node ?? [])
  const draft = () => draftOf(session, view, order, point)
  const isNamed = order.point !== undefined || order.time !== undefined
  const naming = isNamed ? undefined : `--point ${point.id}`
  const plan = await planClaim(session, view, { at, point, naming, node, preferred, draft })
  const needsNamespace = namespace === undefined
  if (plan.type === 'new' && !needsNamespace) await checkClaim(client, at, plan.volume)
  const notes = [
    ...(needsNamespace ? [`The namespace ${at.namespace} will be created.`] : []),
    ...(point.relation === 'displaced' && !isNamed ? [DISPLACED] : []),
    ...notesOn(survey, point),
    ...strandedClaims(view, plan).map(
      (claim) => `Its pod also needs ${claim} from that node, so restore that claim too.`,
    ),
    ...(backups?.failure ? [`Keelson ${errorText(backups.failure)}`] : []),
  ]
  const lines = [...planLines(plan), ...notes.map((note) => `  ${note}`)]
  return { plan, needsNamespace, lines }
}

/** Resolves when pods may use the restored files. */
export function restoreClaim(
  session: RestoreCommandDeps,
  { plan, needsNamespace }: PreparedClaimRestore,
): Promise<readonly ClaimRestoreResult[]> {
  return withFiles(session, [plan], async () => {
    if (plan.type === 'in-place') return openInPlace(session, [plan])
    const metadata = { name: plan.at.namespace }
    if (needsNamespace) await session.client.create(Namespace, { metadata })
    return [await openNew(session, plan)]
  })
}

/** The point that a user means. Without the backups, only the id of one on a node can name it. */
export function pointOf(
  view: InformerCacheReader | undefined,
  { points, unasked }: ClaimRestorePointList,
  backups: OpenedVolumeBackups | undefined,
  order: RestorePointSelector & { readonly source: ClaimName },
): RestorePoint {
  const isOnNode = points.some(({ id }) => order.point !== undefined && id.startsWith(order.point))
  if (backups?.failure !== undefined && !isOnNode) throw backups.failure
  const primary = view && boundVolume(view, order.source)?.node
  const isPrimaryLost = unasked.some(({ node, state }) => node === primary && state === 'lost')
  return choosePoint(points, order, { claim: keyOf(order.source), isPrimaryLost })
}

/** The other claims that keep the pods of a claim from starting after its node has died. */
function strandedClaims(view: InformerCacheReader, plan: ClaimRestorePlan): readonly string[] {
  if (plan.type !== 'in-place' || !plan.isPrimaryLost) return []
  const { object, node } = plan.volume
  const others = usersOf(view, object).group.filter(
    (one) => one !== object && nodeOfVolume(one) === node,
  )
  return others.map(claimText)
}

/** What might make a user choose another point. */
function notesOn(
  { points, unasked }: ClaimRestorePointList,
  chosen: RestorePoint,
): readonly string[] {
  const others = points.filter((one) => {
    return one !== chosen && one.kind !== 'live' && one.saved?.damage === undefined
  })
  const isLater = (one: RestorePoint): boolean =>
    isNewer(one, chosen) || (!isNewer(chosen, one) && (!hasTime(one) || one.time > chosen.time))
  const newer = others.find(isLater)
  const hasPrimary = points.some(({ kind }) => kind === 'live')
  const rivals = (hasPrimary ? [] : (['replica', 'backup'] as const))
    .filter((kind) => kind !== chosen.kind)
    .flatMap((kind) => others.find((one) => one.kind === kind && one !== newer) ?? [])
  const damage = damageText(chosen)
  return [
    ...(damage ? [`This may fail, since ${damage}.`] : []),
    ...(newer ? [`Newer files may be in ${pointText(newer)} (point ${newer.id}).`] : []),
    ...rivals.map((one) => `Also available, but not chosen: ${pointText(one)} (point ${one.id}).`),
    ...unasked.map((one) => `Keelson ${absenceText(one)}.`),
  ]
}

/** A new claim is like the one whose files it gets, as far as anything still says what that was. */
async function draftOf(
  session: RestoreCommandDeps,
  view: InformerCacheReader,
  { source }: RestoreClaimRequest,
  point: RestorePoint,
): Promise<RestoredClaimDraft> {
  const volume = view.list(PersistentVolume).find((one) => {
    return localVolumeOf(one)?.handle === point.volume
  })
  const like = volume ?? view.get(PersistentVolumeClaim, source)
  const storage = point.capacityBytes
    ? storageText(point.capacityBytes)
    : (volume?.spec.capacity?.['storage'] ?? (await estimatedSize(session, point)))
  const spec = {
    accessModes: like?.spec.accessModes ?? (['ReadWriteOnce'] as const),
    storageClassName: (like && classNameOf(like)) ?? point.saved?.storageClass,
    resources: { requests: { storage } },
  }
  return { metadata: {}, spec }
}

/** A backup of Keelson 0.4 does not name the size of its claim. */
async function estimatedSize(
  { repository, signal }: RestoreCommandDeps,
  { saved }: RestorePoint,
): Promise<string> {
  if (repository === undefined || saved === undefined) return storageText(GIBIBYTE)
  const text = await restic(repository, ['stats', '--json', '--no-lock', saved.id], { signal })
  const { total_size: bytes = 0 } = JSON.parse(text) as { readonly total_size?: number }
  return storageText(GIBIBYTE * Math.max(1, Math.ceil((SIZE_FACTOR * bytes) / GIBIBYTE)))
}
