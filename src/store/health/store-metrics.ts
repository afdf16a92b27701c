// What the members' metrics say of backups and certificates, for every kind of store. Pure.
import { errorText, metricSeries, metricValue } from '../../base/index.ts'
import type { CheckedMember } from './store.ts'
import { judgeCertificates } from './certificates.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'
import { judgeBackups, type ScheduledBackupMetrics, judgeProofs } from './backups.ts'
import type { BackupVerificationStatus } from '../backup/verify/status.ts'

/** A check that has failed to read its facts fails `status`, because they may be bad. */
export function unread(check: string, reason: string, message?: string): HealthFinding {
  return { ...notChecked(check, reason, message), level: 'failure' }
}

/** The findings on backups of a store without Kubernetes objects. */
export function judgeKeyBackups(members: readonly CheckedMember[], now: number): HealthFinding[] {
  const schedules = schedulesOf(members)
  const hasBackups = schedules.some(({ newestAt }) => newestAt > 0)
  return [
    judgeBackups(schedules, { isMachine: false, areOnOwnDisk: false }, now),
    ...judgeProofs(proofsOf(members), hasBackups, now),
  ]
}

/** The members' certificates, and what their metrics could not tell. */
export function judgeMetrics(members: readonly CheckedMember[], now: number): HealthFinding[] {
  return [
    ...members.flatMap(judgeMetricsError),
    ...members.flatMap((member) => judgeMemberCertificates(member, now)),
  ]
}

export function schedulesOf(members: readonly CheckedMember[]): ScheduledBackupMetrics[] {
  // A follower's copy of the leader's figures may be a moment old.
  const leader = members.find(({ status, metrics }) => status?.isLeader && metrics !== undefined)
  return members.flatMap(({ metrics = '' }): ScheduledBackupMetrics | [] => {
    const ms = (name: string): number => backupMetric(metrics, `${name}_seconds`) * 1000
    const intervalMs = ms('interval')
    if (intervalMs === 0) return []
    return {
      intervalMs,
      newestAt: ms('last_success_timestamp'),
      failedAt: ms('last_failure_timestamp'),
      changesMs: ms('changes_interval'),
      unsavedMs: backupMetric(leader?.metrics ?? metrics, 'unsaved_seconds') * 1000,
    }
  })
}

/** What each member's own last round has found. A cluster without the API has no other record. */
export function proofsOf(members: readonly CheckedMember[]): BackupVerificationStatus[] {
  return members.map(({ metrics = '' }) => {
    const storeProvenAt = backupMetric(metrics, 'last_proof_timestamp_seconds') * 1000
    return {
      place: 'the destination of the backup schedule',
      time: storeProvenAt,
      storeProvenAt,
      damaged: backupMetric(metrics, 'damaged_files'),
      examples: ["the leader's log names a damaged file"],
    }
  })
}

function backupMetric(metrics: string, name: string): number {
  return metricValue(metrics, `keelson_backup_${name}`) ?? 0
}

function judgeMetricsError({ name, status, metricsError }: CheckedMember): HealthFinding[] {
  // etcd has neither backups nor metrics of its certificates.
  if (metricsError === undefined || status?.store === undefined) return []
  const message = `The backups, quota and certificates of the member ${name} were not checked.`
  // A healthy member may serve no metrics here: with --listen-client-http-urls this port hangs up
  // on HTTP/1, and with --host-whitelist it answers 421.
  const isWithheld =
    /^(ECONNRESET|HPE_|EPROTO|ERR_SSL_)/.test(Object(metricsError).code) ||
    errorText(metricsError).endsWith('status 421')
  const finding = isWithheld
    ? notChecked('metrics', 'the member serves no metrics at this URL', message)
    : unread('metrics', errorText(metricsError), message)
  return [finding]
}

function judgeMemberCertificates(
  { name, metrics = '' }: CheckedMember,
  now: number,
): HealthFinding[] {
  const starts = metricSeries(metrics, 'keelson_certificate_start_timestamp_seconds')
  const facts = metricSeries(metrics, 'keelson_certificate_expiry_timestamp_seconds').map(
    ({ labels, value }, at) => ({
      file: `of --${labels['flag']} at the member ${name}`,
      from: (starts[at]?.value ?? 0) * 1000,
      until: value * 1000,
      remedy: 'replace the file, which the member reads again without a restart',
    }),
  )
  return judgeCertificates(facts, now)
    .filter(({ level }) => level !== 'ok')
    .map((finding) => ({ ...finding, subject: { kind: 'Member', name } }))
}
