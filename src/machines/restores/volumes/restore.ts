// `keelson restore volumes`: brings back the volumes that their nodes lack, or those of lost nodes.
import { errorText, shellLine, UsageError } from '../../../base/index.ts'
import type { VolumeBackupJobResult } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { completeAmong } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { ResticVolumeSnapshot } from '../../../kube/addons/local-volumes/backups/restic.ts'
import {
  dataOfClaim,
  newestFirst,
  type VolumeFileSet,
} from '../../../kube/api/backups/claim-data.ts'
import { Node } from '../../../kube/api/generated/core.ts'
import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { candidatesOf, VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import { compareVersions } from '../../../kube/api/objects/volume-version.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import { recoverMoving } from '../../../kube/migrations/interrupted-move.ts'
import { backupsOfVolume } from '../../backups/repository/retention.ts'
import { factsOfVolume } from '../../backups/volumes/claims.ts'
import { absenceText } from '../claims/restore-point-agent-client.ts'
import { listWithDamage } from '../claims/known-damage.ts'
import { openInPlace, withFiles } from '../claims/perform.ts'
import { inPlace, podsOnLostFiles } from '../claims/plan.ts'
import { backupPoint, damageText, newerOf } from '../claims/points.ts'
import { pointText, unlessDamaged, type RestorePoint } from '../claims/points.ts'
import { sessionFor, type RestoreCommandDeps } from '../claims/session.ts'
import { surveyVolume, type ClaimRestorePointList } from '../claims/survey.ts'
import { nodesWithData } from '../../volume-commands/copies.ts'
import { readVolumes } from '../../volume-commands/move.ts'
import { localVolumes, report } from '../../backups/volumes/cluster.ts'
import type {
  LocalVolume,
  VolumeJobReport,
  VolumeBackupContext,
} from '../../backups/volumes/cluster.ts'

/** What to restore, and where. */
export interface RestoreVolumesOptions {
  /** The name of a backup. Without it, each volume gets its newest complete one. */
  readonly backup: string | undefined
  /** The new node for the volumes of each lost one. */
  readonly moves: ReadonlyMap<string, string>
  /** The nodes that are known to be off, besides those. */
  readonly off?: readonly string[]
  /** The names of the PersistentVolumes to restore. Without it, all are. */
  readonly only?: ReadonlySet<string>
  /** The flags with which a proposed command finds the same cluster and backups. */
  readonly accessFlags?: readonly string[]
}

/** One volume's part. */
interface VolumeRestoreTask {
  readonly volume: LocalVolume
  /** Where it shall be. */
  readonly node: string
  readonly saved: (ResticVolumeSnapshot & VolumeFileSet) | undefined
  /** All its snapshots. */
  readonly own: readonly ResticVolumeSnapshot[]
  /** The snapshots of the claim's other volumes, the newest first. */
  readonly others: readonly ResticVolumeSnapshot[]
  /** The user has named the backup, so a replica must not be taken in its place. */
  readonly isNamed: boolean
  /** The nodes whose files are given up. */
  readonly off: readonly string[]
}

type VolumeRestoreDeps = VolumeBackupContext & RestoreCommandDeps

/** Brings back each local volume that its node lacks. It deletes none, so it can be repeated. */
export async function restoreVolumes(
  given: VolumeBackupContext,
  choice: RestoreVolumesOptions,
): Promise<readonly VolumeJobReport[]> {
  const { client, repository, signal, tell } = given
  const saved = await listWithDamage(repository, tell, signal)
  const session = { ...sessionFor(client, { repository, saved }, given), repository }
  return restoreListed(session, saved, choice)
}

/** Like {@link restoreVolumes}, for the snapshots that the repository has. */
export async function restoreListed(
  session: VolumeRestoreDeps,
  all: readonly ResticVolumeSnapshot[],
  { backup, moves, off = [], only, accessFlags = [] }: RestoreVolumesOptions,
): Promise<readonly VolumeJobReport[]> {
  const { client, repository, signal } = session
  const saved =
    backup === undefined ? completeAmong(all) : all.filter((one) => one.backup === backup)
  if (backup !== undefined && saved.length === 0) {
    throw new UsageError(`${repository.url} has no volumes of the backup ${backup}`)
  }
  await recoverMoving(client)
  for (const [from, to] of moves) await checkMove(session, from, to)
  const view = await readVolumes(client)
  const isNamed = backup !== undefined
  const allOff = [...off, ...moves.keys()]
  const reports: VolumeJobReport[] = []
  for (const volume of await localVolumes(client)) {
    if (only?.has(volume.object.metadata.name) === false) continue
    signal.throwIfAborted()
    const node = moves.get(volume.node) ?? volume.node
    const facts = factsOfVolume(volume)
    const [chosen] = backupsOfVolume(saved, facts)
    const others = dataOfClaim<ResticVolumeSnapshot & VolumeFileSet>(all, facts).filter(
      (one) => !one.isOfBoundVolume,
    )
    const task = {
      volume,
      node,
      saved: chosen,
      own: backupsOfVolume(all, facts),
      others,
      isNamed,
      off: allOff,
    }
    const result = await restoreOne(session, view, task).catch(
      (cause: unknown): VolumeBackupJobResult => {
        return { volume: volume.handle, outcome: 'failed', error: errorText(cause) }
      },
    )
    reports.push(await report(session, { ...volume, node }, result, 'VolumeRestoreFailed'))
    if (result.outcome === 'present') session.tell(presentText(task, accessFlags))
  }
  return reports
}

async function restoreOne(
  session: VolumeRestoreDeps,
  view: InformerCacheReader,
  task: VolumeRestoreTask,
): Promise<VolumeBackupJobResult> {
  const { volume, node } = task
  const { object, handle } = volume
  const isMoved = node !== volume.node
  const absence = await session.agents.absenceOf(node)
  if (absence !== undefined) {
    const advice = isMoved ? '' : `; if it is off permanently, pass --move ${node}=NEW`
    throw new Error(absenceText(absence) + advice)
  }
  const survey = await surveyVolume(session, view, volume)
  if (survey.points.some(({ kind }) => kind === 'live'))
    return { volume: handle, outcome: 'present' }
  const holders = await nodesWithData(session.client, object)
  const unknown = survey.unasked.find(({ node: name, state }) => {
    return state !== 'lost' && (holders.includes(name) || name === volume.node)
  })
  if (unknown)
    throw new Error(`${unknown.node} may have newer files, but Keelson ${absenceText(unknown)}`)
  await checkSilentReplica(session, task, survey)
  const copy = survey.points.find(isCopy)
  const point = newestFor(session, task, copy)
  checkIntact(session, task, point, copy)
  warnOfLaterVolume(session, task, point)
  const { namespace = '', name = '' } = object.spec.claimRef ?? {}
  const placed = { at: { namespace, name }, point, node: point.node ?? node, finalNode: node }
  const draft = inPlace(volume, placed, survey, session.newId())
  const stale = podsOnLostFiles(view, draft)
  // This command asks no question, so it deletes no pod that nothing would start again.
  const plan = { ...draft, pods: stale.filter(controllerOf) }
  await withFiles(session, [plan], () => openInPlace(session, [plan]))
  for (const { metadata } of stale.filter((pod) => !controllerOf(pod))) {
    session.tell(
      `warning: if the pod ${keyOf(metadata)} was running when its files were lost, ` +
        'delete and recreate it',
    )
  }
  return { volume: handle, outcome: 'restored' }
}

/** A backup that has failed its proof is tried only if it was named. */
function checkIntact(
  { tell }: VolumeRestoreDeps,
  task: VolumeRestoreTask,
  point: RestorePoint,
  copy?: RestorePoint,
): void {
  const claim = task.volume.claim || task.volume.object.metadata.name
  const damage = damageText(point)
  if (damage === undefined) return
  if (task.isNamed) return tell(`warning: ${claim}: ${damage}`)
  const others = [...task.own.map((one) => backupPoint(one, '')), ...(copy ? [copy] : [])]
  unlessDamaged(point, newestFirst(others), claim)
}

/** A store from before the claim was deleted and restored does not know its later volume. */
function warnOfLaterVolume(
  { tell }: VolumeRestoreDeps,
  { volume, others }: VolumeRestoreTask,
  point: RestorePoint,
): void {
  const later = others.find(({ time }) => time > point.time)
  if (later === undefined) return
  const other = backupPoint(later, '')
  tell(
    `warning: ${volume.claim}: Newer files may be in ${pointText(other)} (point ${other.id}), which is of another volume`,
  )
}

/** A replica's machine may only be late, as after a power cut, and have more than the backup. */
async function checkSilentReplica(
  { client, tell }: VolumeRestoreDeps,
  { volume, saved, off }: VolumeRestoreTask,
  { unasked }: ClaimRestorePointList,
): Promise<void> {
  const placement = await client.get(VolumePlacement, volume.object.metadata)
  const silent = (placement ? candidatesOf(placement) : []).find(({ node, version }) => {
    const isBehind = ['older', 'same'].includes(compareVersions(version, saved?.version))
    return !isBehind && !off.includes(node) && unasked.some((one) => one.node === node)
  })
  if (silent === undefined) return
  const finding = `${silent.node} does not report, and has a replica that may be newer than the backup`
  // A restored store names all machines of its time, and most users have lost them all.
  if (placement?.spec.isRecovering) return tell(`warning: ${volume.claim}: ${finding}`)
  throw new Error(
    `${finding}; start it, or pass --move ${silent.node}=NEW if it is off permanently`,
  )
}

function isCopy({ kind }: RestorePoint): boolean {
  return kind === 'replica' || kind === 'orphan'
}

/** Files that the store does not know may be about to be used again, so they are not copied. */
function newestFor(
  { repository, tell }: VolumeRestoreDeps,
  { volume, saved, isNamed }: VolumeRestoreTask,
  copy: RestorePoint | undefined,
): RestorePoint {
  const claim = volume.claim || volume.object.metadata.name
  const backup = saved && backupPoint(saved, repository.url)
  const newer = backup && copy ? newerOf(copy, backup, claim) : (backup ?? copy)
  if (newer === undefined) throw new Error('the repository has no complete backup of this volume')
  const other = newer === backup ? copy : backup
  const finding = other && `nothing in ${pointText(other)} is newer than ${pointText(newer)}`
  if (newer.kind === 'orphan' || (newer.kind === 'replica' && isNamed)) {
    const choices = [newer, ...(other ? [other] : [])].map(
      ({ id, kind }) => `--point ${id} (${kind})`,
    )
    const advice = `run keelson restore claim ${claim} with ${choices.join(' or ')}`
    throw new Error(`${finding ?? `there is no backup, only ${pointText(newer)}`}; ${advice}`)
  }
  if (newer === backup && saved?.relation === 'displaced' && !isNamed) {
    tell(
      `warning: ${claim} was restored or rewound after ${pointText(newer)}, and has no later backup`,
    )
  }
  if (finding !== undefined) tell(`${claim}: ${finding}`)
  return newer
}

/** A user who expected the backup must learn that it was not restored, and how to get it. */
function presentText(
  { volume, node, saved }: VolumeRestoreTask,
  accessFlags: readonly string[],
): string {
  const { claim, object } = volume
  const state = `${claim || object.metadata.name} has files on ${node}, which stay as they are`
  if (saved === undefined || claim === '') return state
  const point = backupPoint(saved, '')
  const words = ['keelson', 'restore', 'claim', claim, '--point', point.id, ...accessFlags]
  return `${state}. To replace them with ${pointText(point)}: ${shellLine(words)}`
}

async function checkMove(
  { client, agents }: VolumeRestoreDeps,
  from: string,
  to: string,
): Promise<void> {
  if ((await client.get(Node, { name: to })) === undefined) {
    throw new UsageError(`--move: there is no node ${to}`)
  }
  const isKnown = (await client.get(Node, { name: from })) !== undefined
  if (!isKnown && !(await localVolumes(client)).some(({ node }) => node === from)) {
    throw new UsageError(
      `--move: there is no node ${from}, and no volume refers to a node of that name`,
    )
  }
  if (!(await agents.isSuspected(from))) {
    throw new UsageError(`--move: the node ${from} still runs, and has newer data than any backup`)
  }
}
