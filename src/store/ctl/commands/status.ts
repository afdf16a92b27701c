import { bytesText, errorText, metricValue, printable } from '../../../base/index.ts'
import type { MemberStatus, RequestOptions } from '../../../client/index.ts'
import { hasClientPort } from '../../health/members.ts'
import {
  checkStore,
  type CheckedMember,
  type EtcdClusterHealth,
  type StoreCheckOptions,
} from '../../health/store.ts'
import { readMetrics } from '../../health/read-metrics.ts'
import { bool } from '../args/flags.ts'
import { CLUSTER, listMembers } from '../cluster-endpoints.ts'
import { command } from '../command.ts'
import { CtlError } from '../ctl-error.ts'
import type { GoJsonObject } from '../output/go-json.ts'
import { lineOf, raw, type CtlOutputLine } from '../output/line.ts'
import { storeWords } from '../past/rewind-line.ts'
import { shellWord } from '../past/shell-word.ts'
import type { CommandContext } from '../command-context.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'
import { failsCheck, remedyLabel } from '../../../base/health/finding.ts'
import { paint } from '../../../base/terminal/paint.ts'

/** An endpoint's status, or the error that prevented reading it. */
export interface EndpointStatusReport {
  readonly endpoint: string
  readonly status?: MemberStatus
  readonly error?: string
  readonly cause?: unknown
}

/** What the backups of a store lack. */
type StoreBackupExposure = { readonly unsavedSeconds: number; readonly savesChanges: boolean }

const HEAD = [
  'endpoint',
  'id',
  'version',
  'db size',
  'role',
  'term',
  'index',
  'applied',
  'revision',
  'errors',
]

const STALE_DATABASE =
  "member/snap/db in the data directory is etcd's old file, and gets no new writes. Back up with " +
  'keelson snapshot save instead of a copy of it, and remove member/snap and member/wal.'

/** `status` (not in etcdctl): shows every member's status, including unresponsive ones. */
export const statusCommand = command('status', {
  about: 'Shows the status of each endpoint, including unresponsive ones, and checks their store',
  flags: { ...CLUSTER, strict: bool('exit with status 1 on warnings as well as on failures') },
  run: async ({ flags, given, ctl }) => {
    const endpoints = flags.cluster
      ? (await listMembers(ctl, false))
          .flatMap(({ clientURLs }) => clientURLs)
          .filter(hasClientPort)
      : await ctl.endpoints()
    const reports = await Promise.all(endpoints.map((endpoint) => askStatus(ctl, endpoint)))
    const rows = reports.map((report) => reportRow(report, ctl.io.colors))
    const storeFlags = storeWords(ctl, given).map(shellWord)
    const stores = await Promise.all(
      (flags.cluster ? [reports] : byCluster(reports)).map((named) =>
        checkEndpoints(ctl, named, { reachesAll: flags.cluster, storeFlags }),
      ),
    )
    const members = stores.flatMap((store) => store.members)
    const findings = stores.flatMap((store) => store.findings).filter(({ code }) => code !== 'Ok')
    const faults = findings.filter((finding) => failsCheck(finding, flags.strict))
    const backups = backupsIn(members)
    await ctl.show({
      simple: () => rows.map(simpleLine),
      table: () => ({ head: HEAD, rows }),
      json: () => ({
        ok: faults.length === 0,
        endpoints: reports.map(reportJson),
        backups,
        findings: findings.map(findingJson),
      }),
    })
    if (backups !== undefined) ctl.io.warn(`${backupText(backups)}\n`)
    for (const { endpoint, metrics = '' } of members) {
      // It is a metric, because health checks take any of the status's `errors` for a failure.
      if (metricValue(metrics, 'keelson_stale_etcd_database') !== 1) continue
      ctl.io.warn(`Warning: at ${printable(endpoint)}, ${STALE_DATABASE}\n`)
    }
    // Scripts read stdout as one line for each endpoint.
    if (ctl.globals.writeOut !== 'json') {
      const notes = findings.filter((finding) => !faults.includes(finding))
      const label = ({ level }: HealthFinding): string => (level === 'ok' ? 'Note' : 'Warning')
      ctl.io.warn(notes.map((note) => `${label(note)}: ${findingText(note)}\n`).join(''))
    }
    if (faults.length === 0) return
    const cause = new AggregateError(reports.flatMap((report) => report.cause ?? []))
    throw new CtlError('failed', faults.map(findingText).join('\n'), { cause })
  },
})

/** Fetches one member's status. Never rejects. */
export async function askStatus(
  ctl: CommandContext,
  endpoint: string,
  options: RequestOptions = {},
): Promise<EndpointStatusReport> {
  try {
    const { client, urlOf } = await ctl.connection()
    return { endpoint, status: await client.status(urlOf(endpoint), options) }
  } catch (error) {
    return { endpoint, error: errorText(error), cause: error }
  }
}

/** The endpoints of each cluster. Those that do not answer go with the first. */
function byCluster(reports: readonly EndpointStatusReport[]): EndpointStatusReport[][] {
  const first = reports.find(({ status }) => status !== undefined)?.status
  return [...Map.groupBy(reports, ({ status }) => (status ?? first)?.clusterId).values()]
}

/** Runs the checks of `keelson status` that need no file of a member and no Kubernetes API. */
async function checkEndpoints(
  ctl: CommandContext,
  reports: readonly EndpointStatusReport[],
  options: Pick<StoreCheckOptions, 'reachesAll' | 'storeFlags'>,
): Promise<EtcdClusterHealth> {
  const { client, urlOf, tls } = await ctl.connection()
  const health = await checkStore(client, {
    ...options,
    named: reports.map((report) => ({ ...report, endpoint: urlOf(report.endpoint) })),
    isMachine: false,
    readMetrics: (endpoint) => readMetrics(endpoint, tls),
  })
  // Imported late, because every command loads this file.
  const { judgeKeyBackups, judgeMetrics } = await import('../../health/store-metrics.ts')
  const { findings, members } = health
  const now = ctl.deps.clock.wallTime()
  return {
    ...health,
    findings: [...findings, ...judgeMetrics(members, now), ...judgeKeyBackups(members, now)],
  }
}

function findingJson({ subject, ...finding }: HealthFinding): GoJsonObject {
  return { ...finding, subject: subject && { ...subject } }
}

function findingText({ code, message, remedy }: HealthFinding): string {
  const advice = remedy === undefined ? '' : `\n  ${remedyLabel({ code })}: ${printable(remedy)}`
  return `${printable(message)}${advice}`
}

/** Undefined unless the leader has answered, and takes backups. */
function backupsIn(members: readonly CheckedMember[]): StoreBackupExposure | undefined {
  const ofLeader = members.find(({ status }) => status?.isLeader)?.metrics ?? ''
  const unsavedSeconds = metricValue(ofLeader, 'keelson_backup_unsaved_seconds')
  const interval = metricValue(ofLeader, 'keelson_backup_changes_interval_seconds') ?? 0
  return unsavedSeconds === undefined ? undefined : { unsavedSeconds, savesChanges: interval > 0 }
}

function backupText({ unsavedSeconds, savesChanges }: StoreBackupExposure): string {
  const loss = `A loss of all disks would lose the last ${Math.ceil(unsavedSeconds)} s of changes`
  return savesChanges ? `${loss}.` : `${loss}; --backup-changes 2s saves them too.`
}

function simpleLine(row: readonly CtlOutputLine[]): CtlOutputLine {
  const cells = row.filter((cell) => cell !== '')
  return lineOf(...cells.flatMap((cell, at) => (at === 0 ? [cell] : [', ', cell])))
}

/** One endpoint in the JSON of `status`. */
export function reportJson({ endpoint, status, error }: EndpointStatusReport): GoJsonObject {
  if (status === undefined) return { endpoint, error }
  const { memberId, clusterId, leader } = status
  const ids = { memberId, clusterId, leader }
  const texts = Object.entries(ids).map(([name, id]) => [name, id.toString(16).padStart(16, '0')])
  const ancestors = status.store?.ancestors.map((ancestor) => ({ ...ancestor })) ?? []
  const store = status.store && { ...status.store, ancestors }
  return { endpoint, ...status, store, ...(Object.fromEntries(texts) as GoJsonObject) }
}

function reportRow({ endpoint, status }: EndpointStatusReport, colors: boolean): CtlOutputLine[] {
  if (status === undefined) {
    return [endpoint, '', '', '', raw(paint(colors, 'red', 'no reply')), '', '', '', '', '']
  }
  return [
    endpoint,
    status.memberId.toString(16),
    status.version,
    bytesText(status.dbBytes),
    raw(roleText(status, colors)),
    ...[status.raftTerm, status.raftIndex, status.raftAppliedIndex, status.revision].map(String),
    status.errors.join(' '),
  ]
}

/** A member's Raft role as shown in tables. */
export function roleText({ isLeader, isLearner, leader }: MemberStatus, colors: boolean): string {
  if (isLeader) return paint(colors, 'green', 'leader')
  if (leader === 0n) return paint(colors, 'red', 'no leader')
  return isLearner ? 'learner' : 'follower'
}
