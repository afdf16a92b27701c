// The verdicts on the store's scheduled backups, and on their proofs. Pure.
import type { HealthFinding } from '../../base/health/finding.ts'
import { ageText } from '../../base/time/age-text.ts'
import { PROOF_AGE_MS_MAX } from '../../base/backups/proof-age.ts'
import { originOf, predatesWrites } from '../backup/archive/index.ts'
import type { BackupVerificationStatus } from '../backup/verify/status.ts'
import { verdictsOf } from './codes.ts'

/** A backup or a save that takes this much longer than two intervals is late. */
const LATE_MS = 30_000

/** The scheduled backups, by the metrics of one member. */
export interface ScheduledBackupMetrics {
  /** In Unix milliseconds, or 0 if the member knows of none. */
  readonly newestAt: number
  readonly intervalMs: number
  /** When an attempt last failed since the member's start, in Unix milliseconds. Else 0. */
  readonly failedAt: number
  /** How often the changes are saved. 0 or absent if they are not. */
  readonly changesMs?: number
  /** What a loss of all disks would lose now. Only the leader knows it. */
  readonly unsavedMs?: number
}

/** What the verdict on the scheduled backups needs besides their metrics. */
export interface BackupHealthContext {
  readonly isMachine: boolean
  readonly areOnOwnDisk: boolean
  /** The number of local volumes that no backup has. */
  readonly unsaved?: number
}

/** `facts` are those of the members that have a schedule. A machine is expected to have one. */
export function judgeBackups(
  facts: readonly ScheduledBackupMetrics[],
  { isMachine, areOnOwnDisk, unsaved = 0 }: BackupHealthContext,
  now: number,
): HealthFinding {
  const { ok, warning, failure } = verdictsOf('backups')
  const choosePlace =
    'run keelson settings set backup-to=PLACE backup-keys=true backup-password-file=FILE'
  if (facts.length === 0) {
    return isMachine
      ? warning('NoBackupSchedule', 'No backups are scheduled.', choosePlace)
      : ok('No backups are scheduled.')
  }
  const readLog = "look for errors in the leader's log; to take a backup now, run keelson backup"
  const newestAt = Math.max(...facts.map((fact) => fact.newestAt))
  const hasFailed = facts.some(({ failedAt }) => failedAt > newestAt)
  if (newestAt === 0) {
    const text = 'No scheduled backup has succeeded yet.'
    return hasFailed
      ? failure('BackupFailed', text, readLog)
      : warning('NoBackupYet', text, readLog)
  }
  const age = `The newest backup known to the schedule is ${ageText(now - newestAt)} old`
  const changesMs = Math.max(...facts.map((fact) => fact.changesMs ?? 0))
  const lostMs = Math.max(...facts.map((fact) => fact.unsavedMs ?? 0))
  // The same rule as the alert KeelsonChangesNotSaved.
  if (changesMs > 0 && lostMs > 2 * changesMs + LATE_MS) {
    const text = `The changes of the last ${ageText(lostMs)} are not saved in the backup.`
    return failure('ChangesNotSaved', text, "look for errors in the leader's log")
  }
  // The rule of the alert KeelsonBackupTooOld, which waits too.
  if (facts.every(({ intervalMs }) => now - newestAt > 2 * intervalMs + LATE_MS)) {
    return failure('BackupTooOld', `${age}, so at least one scheduled backup is missing.`, readLog)
  }
  if (hasFailed) {
    return failure(
      'BackupFailed',
      `${age}, and an attempt has failed since that backup began.`,
      readLog,
    )
  }
  if (unsaved > 0 && !areOnOwnDisk) {
    return warning(
      'VolumesNotSaved',
      `${age}, but the backups leave out ${unsaved} of the local volumes.`,
      'follow the advice for each claim below',
    )
  }
  const setting = isMachine ? 'the setting backup-changes=2s' : '--backup-changes 2s'
  const loss =
    changesMs > 0
      ? `A loss of all disks would lose the last ${Math.ceil(lostMs / 1000)} s of changes.`
      : `A loss of all disks would lose the changes since then; ${setting} saves them too.`
  return areOnOwnDisk
    ? warning(
        'BackupsOnOwnDisk',
        `${age}, but it is on a member's own disk and would be lost with that disk.`,
        choosePlace,
      )
    : ok(`${age}. ${loss}`)
}

export const REPAIR =
  'run keelson backup, which saves the current data again, and then keelson backup verify'

/** `hasBackups` is whether a schedule has taken one. */
export function judgeProofs(
  proofs: readonly BackupVerificationStatus[],
  hasBackups: boolean,
  now: number,
): HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('proofs')
  const damaged = proofs.filter((proof) => proof.damaged > 0)
  if (damaged.length > 0) {
    return damaged.map(({ place, damaged: count, examples }) => {
      const more = count > examples.length ? `; and ${count - examples.length} more` : ''
      return failure(
        'BackupDamaged',
        `The backups in ${place} are damaged: ${examples.join('; ')}${more}`,
        REPAIR,
      )
    })
  }
  const [best] = proofs
    .filter(({ storeProvenAt }) => now - storeProvenAt < PROOF_AGE_MS_MAX)
    .map((proof) => ({ ...proof, origin: originOf(proof.storeBackup ?? '') }))
    .toSorted(
      (a, b) => (b.origin?.time ?? 0) - (a.origin?.time ?? 0) || b.storeProvenAt - a.storeProvenAt,
    )
  if (best === undefined) {
    const text = 'No backup of the store has passed a trial restore recently.'
    const remedy = 'run keelson backup verify PLACE'
    return hasBackups ? [warning('BackupNotProven', text, remedy)] : []
  }
  const { place, storeProvenAt, origin } = best
  const passed = `A backup of the store passed a trial restore ${ageText(now - storeProvenAt)} ago.`
  if (origin === undefined) return [ok(passed)]
  const taken = `in ${place} was taken ${ageText(now - origin.time)} ago`
  if (!predatesWrites(origin))
    return [ok(`${passed} That backup ${taken}. Changes since then are not in it.`)]
  const text = `No backup of your data has passed a trial restore. The verified backup ${taken}, when the store was still empty.`
  return [warning('BackupNotProven', text, REPAIR)]
}
