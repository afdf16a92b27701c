import type { Registry } from 'prom-client'
import type { MemberMetrics } from '../../member/index.ts'
import {
  addDurations,
  type DurationHistogramOptions,
  type LabelledDurations,
  type HistogramObservations,
} from './read-histogram.ts'

/** A histogram of durations that the member keeps, read at each scrape. */
interface MemberHistogram extends Omit<DurationHistogramOptions, 'read'> {
  /** Exported only with `--metrics extensive`. */
  readonly isDetail?: boolean
  readonly read: (memberMetrics: MemberMetrics) => HistogramObservations
}

const HISTOGRAMS: readonly MemberHistogram[] = [
  {
    name: 'etcd_disk_wal_fsync_duration_seconds',
    help: 'Duration of synced writes to the Raft log.',
    read: ({ logSyncs }) => logSyncs,
  },
  {
    name: 'etcd_disk_wal_write_duration_seconds',
    help: 'Duration of Raft log writes, including their fsync.',
    isDetail: true,
    read: ({ logSyncs }) => logSyncs,
  },
  {
    name: 'etcd_disk_backend_commit_duration_seconds',
    help: 'Duration of commits to the state database.',
    read: ({ stateCommits }) => stateCommits,
  },
  {
    name: 'etcd_debugging_disk_backend_commit_write_duration_seconds',
    help: 'Duration of state database writes; each commit is one write.',
    isDetail: true,
    read: ({ stateCommits }) => stateCommits,
  },
  {
    name: 'etcd_snap_fsync_duration_seconds',
    help: 'Duration of the synced state writes that precede Raft log truncation.',
    isDetail: true,
    read: ({ snapshots }) => snapshots,
  },
  {
    name: 'etcd_debugging_snap_save_total_duration_seconds',
    help: 'Duration of saving a snapshot, which is one synced state write.',
    isDetail: true,
    read: ({ snapshots }) => snapshots,
  },
  {
    name: 'etcd_snap_db_save_total_duration_seconds',
    help: 'Time taken to store a snapshot received from a peer.',
    isDetail: true,
    read: ({ receivedStates }) => receivedStates,
  },
  {
    name: 'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds',
    help: 'Duration of the compaction slices that started in the key index.',
    isDetail: true,
    inMilliseconds: true,
    read: ({ compactions }) => compactions.indexSlices,
  },
  {
    name: 'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
    help: 'Duration of compaction slices, during which other work is paused.',
    inMilliseconds: true,
    read: ({ compactions }) => compactions.slices,
  },
  {
    name: 'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
    help: 'Total duration of compactions, including the time between slices.',
    inMilliseconds: true,
    read: ({ compactions }) => compactions.whole,
  },
  {
    name: 'etcd_server_apply_duration_seconds',
    help: 'Time taken to apply an entry, by operation.',
    labelNames: ['version', 'op', 'success'],
    read: ({ operations }) =>
      operations.map(({ operation: op, success, applying: durations }) => {
        return { labels: { version: 'v3', op, success: String(success) }, durations }
      }),
  },
  {
    name: 'etcd_server_request_duration_seconds',
    help: 'Time from receiving a write request to applying it.',
    labelNames: ['type', 'success'],
    read: ({ operations }) =>
      operations.map(({ operation: type, success, answering: durations }) => {
        return { labels: { type, success: String(success) }, durations }
      }),
  },
  {
    name: 'etcd_debugging_lease_ttl_total',
    help: 'TTLs of granted leases, in seconds.',
    read: ({ leaseTtls }) => leaseTtls,
  },
  {
    name: 'etcd_network_peer_round_trip_time_seconds',
    help: 'Round-trip time of probes to a peer.',
    labelNames: ['To'],
    read: ({ peers }) =>
      peers.map(({ id, roundTrips: durations }) => ({ labels: { To: hex(id) }, durations })),
  },
  {
    name: 'etcd_network_snapshot_send_total_duration_seconds',
    help: 'Time taken to send a snapshot to a peer.',
    labelNames: ['To'],
    read: ({ peers }) =>
      peers.map(({ id, sent }) => ({ labels: { To: hex(id) }, durations: sent.times })),
  },
  {
    name: 'etcd_network_snapshot_receive_total_duration_seconds',
    help: 'Time taken to receive a snapshot from a peer.',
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
  memberMetrics: () => MemberMetrics,
  extensive: boolean,
  registry: Registry,
): void {
  const read = (): MemberMetrics => {
    const { operations, ...others } = memberMetrics()
    const shown = operations.filter(({ operation }) => USUAL_OPERATIONS.has(operation))
    return { ...others, operations: extensive ? operations : shown }
  }
  for (const { isDetail = false, read: of, ...named } of HISTOGRAMS) {
    if (isDetail && !extensive) continue
    const noted = (): HistogramObservations => {
      const all = of(read())
      return 'counts' in all ? all : all.filter(({ durations }) => isNoted(durations))
    }
    addDurations(registry, { ...named, read: noted })
  }
}

function isNoted({ counts }: LabelledDurations['durations']): boolean {
  return counts.some((count) => count > 0)
}

function hex(id: bigint): string {
  return id.toString(16)
}
