// What `keelson status` says about the claims' backups, and about their proofs. Pure.
import { NEEDS_NO_BACKUP, type ClaimBackupProtection } from '../../kube/api/backups/protection.ts'
import type { FindingCode } from '../../kube/health/codes.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { ageText } from '../../base/time/age-text.ts'
import { REPAIR } from '../../store/health/backups.ts'
import { PROOF_AGE_MS_MAX } from '../../base/backups/proof-age.ts'

const CLAIMS_MAX = 20
const LEVELS = ['failure', 'warning', 'ok']
/** What the user expects of the backups. */
export interface BackupHealthExpectation {
  /** A cluster of `keelson up` without a schedule is not meant to outlive its disk. */
  readonly wantsBackups: boolean
  /** It is a cluster of `keelson up`, which has flags instead of settings. */
  readonly isLocal?: boolean
  /** Undefined unless a schedule is known to save the volumes. */
  readonly intervalMs: number | undefined
}

/** One finding for each claim, the worst first. */
export function judgeClaims(
  claims: readonly ClaimBackupProtection[],
  expectation: BackupHealthExpectation,
  now: number,
): HealthFinding[] {
  const findings = claims
    .map((claim): HealthFinding => {
      const { namespace, name } = claim
      const subject = { kind: 'PersistentVolumeClaim', namespace, name }
      return { ...judgeClaim(claim, expectation, now), subject }
    })
    .toSorted((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level))
  const [next] = findings.slice(CLAIMS_MAX)
  if (next === undefined) return findings
  const message = `This list leaves out ${findings.length - CLAIMS_MAX} more of the claims; --output json lists them all.`
  return [
    ...findings.slice(0, CLAIMS_MAX),
    { ...verdictsOf('claims').hint('MoreFindings', message), level: next.level },
  ]
}

/** Whether Keelson could save a claim that needs it, and has no intact backup of it. */
export function isUnsaved({
  foreignSource,
  needsBackup,
  savedAt,
  isBackupDisplaced,
}: ClaimBackupProtection): boolean {
  return needsBackup && !isBackupDisplaced && foreignSource === undefined && savedAt === undefined
}

function judgeClaim(
  claim: ClaimBackupProtection,
  expectation: BackupHealthExpectation,
  now: number,
): HealthFinding {
  const { ok, warning, failure } = verdictsOf('claims')
  const { foreignSource, needsBackup, savedAt, provenAt, damage } = claim
  const { wantsBackups, isLocal, intervalMs } = expectation
  const name = `${claim.namespace}/${claim.name}`
  const ago = (time: number): string => `${ageText(now - time)} ago`
  const advise = (code: FindingCode, text: string, remedy: string): HealthFinding =>
    wantsBackups && needsBackup ? warning(code, text, remedy) : ok(text)
  if (foreignSource !== undefined) {
    return advise(
      'VolumeOfOtherDriver',
      `No backup covers the claim ${name}, because Keelson cannot save a volume of ${foreignSource}.`,
      `back up the volume with another tool, and annotate the claim with ${NEEDS_NO_BACKUP}=true`,
    )
  }
  const loss = `Losing the volume's node would lose ${lossText(claim)}.`
  if (damage !== undefined) {
    const rest =
      savedAt === undefined
        ? 'No intact backup is known.'
        : `The backup from ${ago(savedAt)} is intact.`
    return failure(
      'VolumeBackupDamaged',
      `The newest backup of the claim ${name} is damaged (${damage}). ${rest} ${loss}`,
      REPAIR,
    )
  }
  const backUp = `keelson backup${isLocal ? ' --to PLACE --password-file FILE' : ''}`
  const readLog = `run ${backUp}; the claim's Events and the leader's log show why a backup failed`
  const schedule = isLocal
    ? `run ${backUp}; a schedule saves volumes only with keelson up --backup-volumes`
    : `run keelson settings set backup-volumes=true, and then ${backUp}`
  const remedy = intervalMs === undefined ? schedule : readLog
  if (claim.isBackupDisplaced) {
    const text = `The last recorded backup of the claim ${name} is from before a restore or a rewind, so it has other files.`
    return advise('VolumeNotSaved', text, `run ${backUp}`)
  }
  if (savedAt === undefined)
    return advise('VolumeNotSaved', `The claim ${name} has no backup. ${loss}`, remedy)
  const proof =
    provenAt === undefined
      ? 'has not passed a trial restore yet'
      : `passed a trial restore ${ago(provenAt)}`
  const text = `The claim ${name} was backed up ${ago(savedAt)}, and ${proof}. ${loss}`
  if (intervalMs === undefined)
    return advise('VolumeBackupNotScheduled', `${text} No schedule backs up the volume.`, remedy)
  if (now - savedAt > 2 * intervalMs)
    return advise('VolumeBackupTooOld', `${text} A scheduled backup is overdue.`, remedy)
  if (now - (provenAt ?? 0) < PROOF_AGE_MS_MAX) return ok(text)
  return advise(
    'VolumeBackupNotProven',
    text,
    `run keelson backup verify; the schedule verifies only as much as the setting backup-verify-budget allows`,
  )
}

function lossText({ lossMs, fallback }: ClaimBackupProtection): string {
  if (lossMs === undefined) return 'all its files'
  const since = fallback === 'replica' ? 'that its replica may lack' : 'since its backup'
  return `the ${ageText(lossMs)} of writes ${since}`
}
