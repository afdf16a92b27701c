import { createColors } from 'picocolors'
import { bytesText, errorText, metricValue, printable } from '../../../base/index.ts'
import type { MemberStatus, RequestOptions } from '../../../client/index.ts'
import { remedyLabel, type HealthFinding } from '../../../kube/health/finding.ts'
import { endpointFaults } from '../../../kube/health/quorum.ts'
import { checkLoad } from '../../../kube/health/store.ts'
import { readMetrics } from '../../../run/read-metrics.ts'
import { CLUSTER, listMembers } from '../cluster-endpoints.ts'
import { command } from '../command.ts'
import { CtlError } from '../ctl-error.ts'
import type { GoJsonObject } from '../output/go-json.ts'
import { lineOf, raw, type CtlOutputLine } from '../output/line.ts'
import { storeWords } from '../past/rewind-line.ts'
import { shellWord } from '../past/shell-word.ts'
import type { CtlCommandContext } from '../session.ts'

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

const METRICS_MS = 1000
const STALE_DATABASE =
  "member/snap/db in the data directory is etcd's old file, and gets no new writes. Back up with " +
  'keelson snapshot save instead of a copy of it, and remove member/snap and member/wal.'

/** `status` (not in etcdctl): shows every member's status, including unresponsive ones. */
export const statusCommand = command('status', {
  about:
    'Shows the status of each endpoint, including unresponsive ones, and why the store is slow',
  flags: CLUSTER,
  run: async ({ flags, given, ctl }) => {
    const members = flags.cluster ? await listMembers(ctl, false) : undefined
    const endpoints = members?.flatMap(({ clientURLs }) => clientURLs) ?? (await ctl.endpoints())
    const reports = await Promise.all(endpoints.map((endpoint) => askStatus(ctl, endpoint)))
    const rows = reports.map((report) => reportRow(report, ctl.io.colors))
    const [metrics, findings] = await Promise.all([
      Promise.all(reports.map((report) => metricsOf(ctl, report))),
      loadFindings(ctl, reports, storeWords(ctl, given).map(shellWord)),
    ])
    const backups = backupsIn(reports, metrics)
    await ctl.show({
      simple: () => rows.map(simpleLine),
      table: () => ({ head: HEAD, rows }),
      json: () => ({
        endpoints: reports.map(reportJson),
        backups,
        findings: findings?.map(findingJson),
      }),
    })
    if (backups !== undefined) ctl.io.warn(`${backupText(backups)}\n`)
    for (const [at, { endpoint }] of reports.entries()) {
      // It is a metric, because health checks take any of the status's `errors` for a failure.
      if (metricValue(metrics[at] ?? '', 'keelson_stale_etcd_database') !== 1) continue
      ctl.io.warn(`Warning: at ${endpoint}, ${STALE_DATABASE}\n`)
    }
    // Scripts read stdout as one line for each endpoint.
    if (ctl.globals.writeOut !== 'json') ctl.io.warn((findings ?? []).map(findingText).join(''))
    const silent = reports.filter(({ status }) => status === undefined)
    const unstarted = (members ?? [])
      .filter(({ clientURLs }) => clientURLs.length === 0)
      .map(({ peerURLs }) => `the member at ${peerURLs.join()} has never served in this store`)
    const faults = [...unstarted, ...endpointFaults(reports, flags.cluster)]
    if (faults.length === 0) return
    const cause = new AggregateError(silent.map((report) => report.cause))
    throw new CtlError('failed', faults.map((fault) => printable(fault)).join('\n'), { cause })
  },
})

/** Fetches one member's status. Never rejects. */
export async function askStatus(
  ctl: CtlCommandContext,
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

async function metricsOf(
  ctl: CtlCommandContext,
  { endpoint, status }: EndpointStatusReport,
): Promise<string> {
  if (status === undefined) return ''
  const { urlOf, tls } = await ctl.connection()
  return readMetrics(urlOf(endpoint), tls, METRICS_MS).catch(() => '')
}

/** Asks one endpoint of each cluster. Undefined if none counts its load. */
async function loadFindings(
  ctl: CtlCommandContext,
  reports: readonly EndpointStatusReport[],
  storeFlags: readonly string[],
): Promise<readonly HealthFinding[] | undefined> {
  const answering = reports.filter(({ status }) => status !== undefined)
  const clusters = [...Map.groupBy(answering, ({ status }) => status?.clusterId).values()]
  const results = await Promise.all(
    clusters.map(async ([first]) => {
      const { client, urlOf } = await ctl.connection()
      return checkLoad(client, { endpoint: urlOf(first?.endpoint ?? '') }, storeFlags)
    }),
  )
  return results.some(Boolean) ? results.flatMap((findings) => findings ?? []) : undefined
}

function findingJson({ subject, ...finding }: HealthFinding): GoJsonObject {
  return { ...finding, subject: subject && { ...subject } }
}

function findingText({ level, code, message, remedy }: HealthFinding): string {
  const label = remedyLabel({ code })
  const advice = remedy === undefined ? '' : `  ${label}: ${printable(remedy)}\n`
  return `${level === 'ok' ? 'Note' : 'Warning'}: ${message}\n${advice}`
}

/** Undefined unless the leader is among the endpoints, and takes backups. */
function backupsIn(
  reports: readonly EndpointStatusReport[],
  metrics: readonly string[],
): StoreBackupExposure | undefined {
  const ofLeader = metrics[reports.findIndex(({ status }) => status?.isLeader)] ?? ''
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
    return [endpoint, '', '', '', raw(createColors(colors).red('no reply')), '', '', '', '', '']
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
  const paint = createColors(colors)
  if (isLeader) return paint.green('leader')
  if (leader === 0n) return paint.red('no leader')
  return isLearner ? 'learner' : 'follower'
}
