/**
 * store: the drop-in etcd. Each folder imports only from those before it in this list, which
 * `test/tidy` reads.
 *
 * - raft/: consensus, its log and its transport.
 * - state/: the replicated state machine: keys and their history, watches, leases, users, members.
 * - member/: one member: its disk, its loop, its identity, its repair and its upkeep.
 * - snapshot/: etcd's snapshot file and data directory.
 * - server/: etcd's API over gRPC and HTTP, and the metrics.
 * - settings/: the flags of a member, their sources and their defaults.
 * - backup/: scheduled and continuous backups, and their proofs.
 * - health/: the checks of a running store.
 * - move/: the ways from a running etcd: `keelson move` and `keelson migrate`.
 * - gateway/: a TCP proxy in front of the members.
 * - process/: the components of a member's process, and their start, restart and recovery.
 * - embed/: a member inside the user's program.
 * - ctl/: etcdctl's commands, and Keelson's own for keys.
 *
 * It imports nothing of Kubernetes. A command that joins both halves hands a member its further
 * components, flags and backups.
 */
export type { FurtherComponents } from './process/components.ts'
