import type { Registry } from 'prom-client'
import type { MemberFigures } from '../../member/index.ts'
import { addDurations, type LabelledDurations } from './read-histogram.ts'

/** A histogram of durations that the member keeps, read at each scrape. */
interface MemberHistogram {
  readonly name: string
  readonly help: string
  /** Exported only with `--metrics extensive`. */
  readonly isDetail?: boolean
  readonly labelNames: readonly string[]
  /** Exported in milliseconds, as a few of etcd's are. */
  readonly inMilliseconds?: boolean
  readonly read: (figures: MemberFigures) => readonly LabelledDurations[]
}

const HISTOGRAMS: readonly MemberHistogram[] = [
  {
    name: 'etcd_disk_wal_fsync_duration_seconds',
    help: 'Synced writes of entries to the log.',
    labelNames: [],
    read: ({ logSyncs: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_disk_wal_write_duration_seconds',
    help: 'The same: a write and its sync are one.',
    isDetail: true,
    labelNames: [],
    read: ({ logSyncs: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_disk_backend_commit_duration_seconds',
    help: 'Writes of state to its store.',
    labelNames: [],
    read: ({ stateCommits: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_debugging_disk_backend_commit_write_duration_seconds',
    help: 'The same: a commit is one write.',
    isDetail: true,
    labelNames: [],
    read: ({ stateCommits: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_snap_fsync_duration_seconds',
    help: 'Synced writes of state, behind which the log was cut.',
    isDetail: true,
    labelNames: [],
    read: ({ snapshots: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_debugging_snap_save_total_duration_seconds',
    help: 'The same: nothing else is saved then.',
    isDetail: true,
    labelNames: [],
    read: ({ snapshots: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_snap_db_save_total_duration_seconds',
    help: 'Snapshots of peers that were stored.',
    isDetail: true,
    labelNames: [],
    read: ({ receivedStates: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds',
    help: 'Those of these slices that began with the index of keys.',
    isDetail: true,
    labelNames: [],
    inMilliseconds: true,
    read: ({ compactions }) => [{ labels: {}, durations: compactions.indexSlices }],
  },
  {
    name: 'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
    help: 'Slices of compactions, in which nothing else is done.',
    labelNames: [],
    inMilliseconds: true,
    read: ({ compactions }) => [{ labels: {}, durations: compactions.slices }],
  },
  {
    name: 'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
    help: 'Compactions, with what was done between their slices.',
    labelNames: [],
    inMilliseconds: true,
    read: ({ compactions }) => [{ labels: {}, durations: compactions.whole }],
  },
  {
    name: 'etcd_server_apply_duration_seconds',
    help: 'Entries that were applied, by what they ask for.',
    labelNames: ['version', 'op', 'success'],
    read: ({ operations }) =>
      operations.map(({ operation: op, success, applying: durations }) => {
        return { labels: { version: 'v3', op, success: String(success) }, durations }
      }),
  },
  {
    name: 'etcd_server_request_duration_seconds',
    help: 'Changes that this member was asked for, until they were applied.',
    labelNames: ['type', 'success'],
    read: ({ operations }) =>
      operations.map(({ operation: type, success, answering: durations }) => {
        return { labels: { type, success: String(success) }, durations }
      }),
  },
  {
    name: 'etcd_debugging_lease_ttl_total',
    help: 'TTLs that leases were granted.',
    labelNames: [],
    read: ({ leaseTtls: durations }) => [{ labels: {}, durations }],
  },
  {
    name: 'etcd_network_peer_round_trip_time_seconds',
    help: 'Round trips of the probes of a peer.',
    labelNames: ['To'],
    read: ({ peers }) =>
      peers.map(({ id, roundTrips: durations }) => ({ labels: { To: hex(id) }, durations })),
  },
  {
    name: 'etcd_network_snapshot_send_total_duration_seconds',
    help: 'Snapshots that a peer has taken.',
    labelNames: ['To'],
    read: ({ peers }) =>
      peers.map(({ id, sent }) => ({ labels: { To: hex(id) }, durations: sent.times })),
  },
  {
    name: 'etcd_network_snapshot_receive_total_duration_seconds',
    help: 'Snapshots that were received from a peer.',
    labelNames: ['From'],
    read: ({ peers }) =>
      peers.map(({ id, received }) => ({ labels: { From: hex(id) }, durations: received.times })),
  },
]

/** The operations exported by default. There are many others, each with about 40 series. */
const USUAL_OPERATIONS = new Set(['Put', 'Txn'])

/**
 * Registers the histograms. As in Go, a label set appears after its first observation. `extensive`
 * adds all operations and the detail histograms.
 */
export function addHistograms(
  figures: () => MemberFigures,
  extensive: boolean,
  registry: Registry,
): void {
  const read = (): MemberFigures => {
    const { operations, ...others } = figures()
    const shown = operations.filter(({ operation }) => USUAL_OPERATIONS.has(operation))
    return { ...others, operations: extensive ? operations : shown }
  }
  for (const { isDetail = false, labelNames, read: of, ...named } of HISTOGRAMS) {
    if (isDetail && !extensive) continue
    const noted = (): readonly LabelledDurations[] => {
      const all = of(read())
      return labelNames.length === 0 ? all : all.filter(({ durations }) => isNoted(durations))
    }
    addDurations(registry, { ...named, labelNames, read: noted })
  }
}

function isNoted({ counts }: LabelledDurations['durations']): boolean {
  return counts.some((count) => count > 0)
}

function hex(id: bigint): string {
  return id.toString(16)
}
