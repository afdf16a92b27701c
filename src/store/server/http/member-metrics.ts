import type { MemberMetrics } from '../../member/index.ts'

/** A member metric without labels, read at each scrape. */
export interface MemberMetricDefinition {
  readonly name: string
  /** The type that etcd declares, which is `gauge` for some values that only rise. */
  readonly type: 'counter' | 'gauge'
  readonly help: string
  readonly read: (metrics: MemberMetrics) => number
}

/** Metrics that etcd has keep etcd's names; the others begin with `keelson_`. */
export const MEMBER_METRICS: readonly MemberMetricDefinition[] = [
  {
    name: 'etcd_server_has_leader',
    type: 'gauge',
    help: 'Whether a leader is known.',
    read: ({ status }) => flag(status.raft.leader !== 0n),
  },
  {
    name: 'etcd_server_is_leader',
    type: 'gauge',
    help: 'Whether this member is the leader.',
    read: ({ status: { raft } }) => flag(raft.leader === raft.id),
  },
  {
    name: 'etcd_server_is_learner',
    type: 'gauge',
    help: 'Whether this member is a learner.',
    read: ({ status }) => flag(status.learner),
  },
  {
    name: 'etcd_server_proposals_committed_total',
    type: 'gauge',
    help: 'The Raft commit index.',
    read: ({ status }) => status.raft.commit,
  },
  {
    name: 'etcd_server_proposals_applied_total',
    type: 'gauge',
    help: 'The Raft applied index.',
    read: ({ status }) => status.raft.applied,
  },
  {
    name: 'etcd_server_proposals_pending',
    type: 'gauge',
    help: 'Number of proposals from this member that are not applied yet.',
    read: ({ status }) => status.proposalsPending,
  },
  {
    name: 'etcd_server_proposals_failed_total',
    type: 'counter',
    help: 'Number of proposals from this member that failed.',
    read: ({ status }) => status.proposalsFailed,
  },
  {
    name: 'etcd_server_quota_backend_bytes',
    type: 'gauge',
    help: 'The quota on retained key history, in bytes; negative if disabled.',
    read: ({ status }) => status.quotaBytes,
  },
  {
    name: 'etcd_mvcc_db_total_size_in_bytes',
    type: 'gauge',
    help: 'Size of the state database on disk, in bytes.',
    read: ({ status }) => status.dbSize,
  },
  {
    name: 'etcd_mvcc_db_total_size_in_use_in_bytes',
    type: 'gauge',
    help: 'Size of the retained key history, in bytes.',
    read: ({ status }) => status.dbSizeInUse,
  },
  {
    name: 'etcd_debugging_mvcc_keys_total',
    type: 'gauge',
    help: 'Number of keys.',
    read: ({ store }) => store.keys,
  },
  {
    name: 'etcd_debugging_mvcc_current_revision',
    type: 'gauge',
    help: 'The current revision of the store.',
    read: ({ store }) => store.revision,
  },
  {
    name: 'etcd_debugging_mvcc_compact_revision',
    type: 'gauge',
    help: 'The oldest revision that can be read; -1 before the first compaction.',
    read: ({ store }) => store.compactRevision,
  },
  {
    name: 'etcd_debugging_mvcc_db_compaction_last',
    type: 'gauge',
    help: 'Unix time of the last compaction, in seconds.',
    read: ({ compactions }) => compactions.lastAt,
  },
  {
    name: 'etcd_debugging_mvcc_db_compaction_keys_total',
    type: 'counter',
    help: 'Number of key revisions removed by compaction.',
    read: ({ store }) => store.compacted,
  },
  {
    name: 'etcd_mvcc_db_open_read_transactions',
    type: 'gauge',
    help: 'Number of long reads in progress, which delay compaction of their revision.',
    read: ({ store }) => store.pins,
  },
  {
    name: 'etcd_disk_wal_write_bytes_total',
    type: 'gauge',
    help: 'Bytes of entries written to the Raft log.',
    read: ({ logBytes }) => logBytes,
  },
  {
    name: 'etcd_debugging_mvcc_watcher_total',
    type: 'gauge',
    help: 'Number of watchers.',
    read: ({ watch }) => watch.watchers,
  },
  {
    name: 'etcd_debugging_mvcc_slow_watcher_total',
    type: 'gauge',
    help: 'Number of unsynced watchers.',
    read: ({ watch }) => watch.slowWatchers,
  },
  {
    name: 'etcd_debugging_mvcc_pending_events_total',
    type: 'gauge',
    help: 'Events buffered for slow watchers. Always 0: they read from history instead.',
    read: () => 0,
  },
  {
    name: 'etcd_debugging_mvcc_events_total',
    type: 'counter',
    help: 'Number of events delivered to watchers.',
    read: ({ watch }) => watch.events,
  },
  {
    name: 'etcd_server_slow_apply_total',
    type: 'counter',
    help: 'Entries that took longer than 100 ms to apply.',
    read: ({ slowApplies }) => slowApplies,
  },
  {
    name: 'etcd_server_read_indexes_failed_total',
    type: 'counter',
    help: 'Number of linearizable reads that got no read index in time.',
    read: ({ reads }) => reads.failed,
  },
  {
    name: 'etcd_server_slow_read_indexes_total',
    type: 'counter',
    help: 'Number of ReadIndex requests that had to be retried.',
    read: ({ reads }) => reads.slow,
  },
  {
    name: 'etcd_server_heartbeat_send_failures_total',
    type: 'counter',
    help: 'Number of heartbeats sent late, a sign of an overloaded leader.',
    read: ({ lateHeartbeats }) => lateHeartbeats,
  },
  {
    name: 'etcd_server_snapshot_apply_in_progress_total',
    type: 'gauge',
    help: 'Whether a received snapshot is being applied.',
    read: ({ snapshotApplying }) => flag(snapshotApplying),
  },
  {
    name: 'etcd_mvcc_range_total',
    type: 'counter',
    help: 'Number of range reads, including those made for writes and compares.',
    read: ({ store }) => store.ranges,
  },
  {
    name: 'etcd_mvcc_put_total',
    type: 'counter',
    help: 'Number of puts applied.',
    read: ({ store }) => store.puts,
  },
  {
    name: 'etcd_debugging_mvcc_total_put_size_in_bytes',
    type: 'gauge',
    help: 'Bytes of keys and values that were put.',
    read: ({ store }) => store.putBytes,
  },
  {
    name: 'etcd_mvcc_delete_total',
    type: 'counter',
    help: 'Number of delete operations applied, regardless of how many keys each matched.',
    read: ({ store }) => store.deletes,
  },
  {
    name: 'etcd_mvcc_txn_total',
    type: 'counter',
    help: 'Number of transactions with more than one operation.',
    read: ({ store }) => store.txns,
  },
  {
    name: 'etcd_debugging_lease_granted_total',
    type: 'counter',
    help: 'Leases granted.',
    read: ({ leases }) => leases.granted,
  },
  {
    name: 'etcd_debugging_lease_revoked_total',
    type: 'counter',
    help: 'Leases revoked.',
    read: ({ leases }) => leases.revoked,
  },
  {
    name: 'etcd_debugging_lease_renewed_total',
    type: 'counter',
    help: 'Number of lease renewals that this member served as leader.',
    read: ({ leases }) => leases.renewed,
  },
  {
    name: 'etcd_debugging_server_lease_expired_total',
    type: 'counter',
    help: 'Number of expired leases that this member revoked as leader.',
    read: ({ leases }) => leases.expired,
  },
  {
    name: 'keelson_leases',
    type: 'gauge',
    help: 'Number of active leases.',
    read: ({ leases }) => leases.count,
  },
  {
    name: 'keelson_raft_term',
    type: 'gauge',
    help: 'The current Raft term.',
    read: ({ status }) => status.raft.term,
  },
]

function flag(value: boolean): number {
  return value ? 1 : 0
}
