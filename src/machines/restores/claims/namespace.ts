// `keelson restore namespace`: its objects go back to a backup by a rewind, and its files too.
import { UsageError } from '../../../base/index.ts'
import { ApiHistorySource, FILES_STAY, prepareRewind } from '../../../kube/insight/rewind/index.ts'
import {
  reportLines,
  RESTORED_FROM,
  RestoredNamespaceHistory,
  writeSteps,
} from '../../../kube/insight/rewind/index.ts'
import { linkOwners } from '../../../kube/insight/rewind/index.ts'
import type {
  RewindObjectChange,
  PreparedRewind,
  RewindRequest,
} from '../../../kube/insight/rewind/index.ts'
import type { RewindReport, RewindWrite } from '../../../kube/insight/rewind/index.ts'
import { needsBackup } from '../../../kube/api/backups/protection.ts'
import { Namespace } from '../../../kube/api/generated/core.ts'
import type { PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { realClock } from '../../../os/index.ts'
import { readVolumes } from '../../volume-commands/move.ts'
import { openInPlace, openNew, withFiles, type ClaimRestoreResult } from './perform.ts'
import {
  isLasting,
  planClaims,
  pointsIn,
  type ClaimsRestoreDestination,
} from './namespace-claims.ts'
import { planLines, type ClaimRestorePlan } from './plan.ts'
import { recheck } from './recheck.ts'
import { findNamespace, type BackedUpNamespace } from './saved-namespace.ts'
import type { OpenedVolumeBackups, RestoreCommandDeps } from './session.ts'

const INERT = "the copy's Jobs and CronJobs are suspended, and its Ingresses and routes are off"

/** These start no pod, and a claim may need them. */
const BEFORE_CLAIMS = new Set([
  'Namespace',
  'ResourceQuota',
  'PersistentVolume',
  'PersistentVolumeClaim',
])

/** What a user asks `keelson restore namespace` for. */
export interface RestoreNamespaceRequest extends ClaimsRestoreDestination {
  /** Goes on without the objects that cannot come back, and the files that the backup lacks. */
  readonly allowPartial?: boolean | undefined
}

/** A restore that is decided, but has changed nothing. */
export interface PreparedNamespaceRestore {
  readonly backup: string
  readonly order: RewindRequest
  readonly rewind: PreparedRewind
  readonly plans: readonly ClaimRestorePlan[]
  readonly lines: readonly string[]
}

/** What a restore has changed. */
export interface NamespaceRestoreResult {
  readonly changes: readonly RewindObjectChange[]
  readonly claims: readonly ClaimRestoreResult[]
  /** The store's revision before the first change. */
  readonly undoRevision: number | undefined
}

/** Rejects with the cause if the restore cannot work. */
export async function prepareNamespace(
  session: RestoreCommandDeps,
  backups: OpenedVolumeBackups,
  request: RestoreNamespaceRequest,
): Promise<PreparedNamespaceRestore> {
  const { client } = session
  const { name: from, as: to = from } = request
  if (backups.failure !== undefined) throw backups.failure
  const live = await client.get(Namespace, { name: to })
  // The restore would delete all that is in it. One that was interrupted can be repeated.
  if (to !== from && live !== undefined && live.metadata.annotations?.[RESTORED_FROM] !== from) {
    throw new UsageError(
      `--as: the namespace ${to} exists, and is not a copy of ${from}; choose another name`,
    )
  }
  const saved = await findNamespace(session, backups, from, request)
  const points = pointsIn(backups, saved)
  const claims = [...points.keys()].map(({ metadata }) => metadata.name)
  const backup = new RestoredNamespaceHistory(saved.past, client, { from, to, claims })
  const target = { resource: Namespace, name: to }
  const order = {
    client,
    clock: realClock,
    target,
    backup,
    restoresFiles: true,
    isCopy: to !== from,
  }
  const rewind = await prepareRewind(order)
  const { report } = rewind
  if (report.obstacle !== undefined) throw new Error(`nothing was changed: ${report.obstacle}`)
  const unsaved = saved.claims.filter((one) => !points.has(one) && isLasting(one))
  if (request.allowPartial !== true)
    assertWhole(backups, saved, unsaved.filter(needsBackup), report)
  const plans = await planClaims(session, await readVolumes(client), saved, points, request)
  const notes = [
    ...report.notes.filter(({ text }) => text !== FILES_STAY),
    ...unsaved.map(({ metadata: { name } }) => {
      return { type: 'left', text: `the files of ${name}, which the backup lacks` } as const
    }),
    ...(to === from ? [] : [{ type: 'left', text: INERT } as const]),
  ]
  const lines = [...reportLines({ ...report, notes }), ...plans.flatMap(planLines)]
  return {
    backup: saved.backup,
    order,
    rewind: { ...rewind, report: { ...report, notes } },
    plans,
    lines,
  }
}

/**
 * Claims come before all that could start a pod. The files of existing claims go back after their
 * workloads have, so that a newer program cannot change them again. Missing objects are made last.
 */
export function restoreNamespace(
  session: RestoreCommandDeps,
  { order, rewind: { steps }, plans }: PreparedNamespaceRestore,
): Promise<NamespaceRestoreResult> {
  return withFiles(session, plans, async () => {
    // The objects must not go back if the files then cannot.
    const inPlace = plans.filter((plan) => plan.type === 'in-place')
    for (const plan of inPlace) await recheck(session, plan)
    const undoRevision = (await (await ApiHistorySource.open(session.client)).mark())?.revision
    const isEarly = ({ resource, wanted }: RewindWrite): boolean =>
      wanted !== undefined && BEFORE_CLAIMS.has(resource.kind)
    const early = await writeSteps(order, steps.filter(isEarly))
    const failed = early.find(({ error }) => error !== undefined)
    if (failed) throw new Error(`the restore has stopped at ${failed.object}: ${failed.error}`)
    const claims: ClaimRestoreResult[] = []
    for (const plan of plans) if (plan.type === 'new') claims.push(await openNew(session, plan))
    const changing = steps.filter((step) => !isEarly(step) && step.live !== undefined)
    const changed = await writeSteps(order, changing)
    claims.push(...(await openInPlace(session, inPlace)))
    // Decided again, since the pods without a controller are gone, and the backup may have them.
    const { steps: remaining } = await prepareRewind(order)
    const missing = remaining.filter(({ live }) => live === undefined)
    const shown = steps.filter((step) => !isEarly(step) && step.live === undefined)
    const made = await writeSteps(order, [
      ...shown,
      ...missing.filter((one) => isStopped(one, plans)),
    ])
    // Only the second decision has the claims that the restore has made.
    const changes = await linkOwners(order, remaining, [...early, ...changed, ...made])
    return { changes, claims, undoRevision }
  })
}

function isStopped({ resource, name }: RewindWrite, plans: readonly ClaimRestorePlan[]): boolean {
  const pods = plans.flatMap((plan) => (plan.type === 'in-place' ? plan.pods : []))
  return resource.kind === 'Pod' && pods.some(({ metadata }) => metadata.name === name)
}

/**
 * A namespace that is half restored looks healthy: a database starts on an empty volume, or an old
 * program on new files. So the user must agree to each gap by a flag, which `--yes` does not imply.
 */
function assertWhole(
  backups: OpenedVolumeBackups,
  saved: BackedUpNamespace,
  unsaved: readonly PersistentVolumeClaim[],
  { changes, notes }: RewindReport,
): void {
  const gaps = [
    ...(unsaved.length > 0 ? [lackText(backups, saved, unsaved)] : []),
    ...notes.filter(({ isGap }) => isGap).map(({ text }) => text),
    ...changes.flatMap(({ object, error }) => (error === undefined ? [] : `${object}: ${error}`)),
  ]
  if (gaps.length === 0) return
  const advice = 'To restore the rest, pass --allow-partial'
  throw new Error(
    'nothing was changed, because the namespace cannot be restored completely: ' +
      `${gaps.join('. ')}. ${advice}`,
  )
}

function lackText(
  { repository, saved: volumes }: OpenedVolumeBackups,
  { backup }: BackedUpNamespace,
  unsaved: readonly PersistentVolumeClaim[],
): string {
  const names = unsaved.map(({ metadata }) => metadata.name).join(', ')
  if (repository === undefined)
    return `the files of ${names} need --password-file, if they were saved`
  const claims = unsaved.map(({ metadata }) => keyOf(metadata))
  const other = volumes.findLast(({ claim }) => claim !== undefined && claims.includes(claim))
  const advice = other
    ? `; the backup ${other.backup} has the files of ${other.claim}, so choose it with --backup, or run keelson restore claim ${other.claim} first`
    : ''
  return `${backup} has no files of ${names}${advice}`
}
