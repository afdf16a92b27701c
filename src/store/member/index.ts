/**
 * member: one member of the cluster, without the gRPC services in front of it.
 *
 * `startMember` opens the data directory and returns a `RunningMember`, which implements `Member`.
 * Each file and folder imports only from those before it in this list, which `test/tidy` reads.
 *
 * - limits.ts: the bounds of queues, batches and waits.
 * - options.ts: a member's settings, and its clock, disk and network.
 * - metrics/: counters and histograms.
 * - load/: which clients and prefixes cause the load, and the operator's limits on them.
 * - api.ts: `Member`, which the gRPC services call.
 * - disk/: the data directory, and the layers under the log and the state, on LevelDB or in memory.
 *   Its folder migrations/ has what opens the directories of earlier releases.
 * - identity/: which store this is, how its members agree on that, and reports of other stores.
 * - context.ts: what all parts of a running member share.
 * - loop/: the Raft Ready loop, proposals, linearizable reads and snapshot transfer.
 * - membership/: the list of peers, and changes to it.
 * - repair/: detection of damaged or divergent data, and rebuilding from peers.
 * - upkeep/: background work such as flushing, compaction, leases and the quota.
 * - peer-events.ts: routes the traffic from peers to these parts.
 * - running-member.ts: puts these parts together.
 * - lifecycle/: bootstrap, join, restore and start.
 * - debug/: the debug socket, and network wrappers for fault tests.
 *
 * Invariants:
 * - A write is answered only after its entry is applied on this member.
 * - A linearizable read waits for a read index that was obtained after the read arrived.
 * - The state is stored atomically with its applied index, and the log is truncated only up to
 *   synced state.
 * - A member knows its store before its first Raft message, and takes data from no other.
 * - A failed log write stops the member. If the disk is full, it first serves reads for a while.
 *
 * The simulator runs this code too, so it must reach time, randomness, files and sockets only
 * through `MemberDeps`. The exceptions are disk/level, disk/member-lock.ts, the debug socket, and
 * the seed of a hash table in disk/state.ts, which changes no outcome.
 */
export * from './api.ts'
export {
  DataDirError,
  identityOf,
  isInitialised,
  isMarkedMoved,
  markMoved,
  readIdentity,
  readStoreIdentity,
  type DataDirErrorCode,
} from './disk/data-dir.ts'
export { DEBUG_SOCKET, serveDebugSocket, type DebugTarget } from './debug/debug-socket.ts'
export { createLevelDisk, logDeviceOf } from './disk/level/level-disk.ts'
export { namesIn } from './disk/level/files.ts'
export { linkedFolder, placeLog } from './disk/level/log-folder.ts'
export { removeUnfinished } from './disk/unfinished.ts'
export { noteCut } from './disk/cut-marker.ts'
export { describeForeign } from './identity/foreign-members.ts'
export { LIMITS } from './limits.ts'
export type { LoadAccount } from './load/accounts.ts'
export { addTotals, costOf, largestShare, Measure, noTotals, totalOf } from './load/counts.ts'
export type { LoadMeasure, LoadTotals } from './load/counts.ts'
export { LOAD_HISTORY_MS, LOAD_STEP_MS, type LoadStep } from './load/history.ts'
export { listedPrefix, rollUp, spanOfPrefix } from './load/prefixes.ts'
export type { MemberLoadAnswer, MemberLoadReport } from './load/report.ts'
export { keyValueBytes, txnReplyBytes, type KeyedRequest } from './load/request-keys.ts'
export type { OpenWatch } from './load/watches.ts'
export { isUnknownCall, type PeerCall } from './loop/peer-calls.ts'
export { logLine } from './debug/log-lines.ts'
export { isMemberLocked } from './disk/member-lock.ts'
export { isMendable } from './disk/open-member.ts'
export {
  MEMBER_DEFAULTS,
  type MemberOptions,
  type PrefixQuota,
  type MemberDeps,
} from './options.ts'
export { parseRoutes, routed } from './debug/routed-network.ts'
export { restoreMember, type RestoredCluster } from './lifecycle/restore-member.ts'
export {
  seedMember,
  type EmptyState,
  type MemberSeed,
  type SeededState,
} from './lifecycle/seed-member.ts'
export type { RunningMember } from './running-member.ts'
export { startMember } from './lifecycle/start-member.ts'
export { readCurrent } from './disk/state.ts'
export { openJournalStore, openValueStore } from './disk/values/open-values.ts'
export { VALUE_LIMITS } from './disk/values/value-folder.ts'
export type { ValueExtent, ValueFolder, ValueLimits } from './disk/values/value-folder.ts'
export { openStateStore } from './disk/checksummed-store.ts'
export { listSetAside, SET_ASIDE, within } from './disk/set-aside.ts'
export { readSurvivor, recoverAlone, takeBackSetAside } from './lifecycle/survivor.ts'
export type { Survivor } from './lifecycle/survivor.ts'
export { switchable, type SwitchableNetwork } from './debug/switchable-network.ts'
export { resolveOwnMember } from './lifecycle/resolve-urls.ts'
export { storedLimitsOf } from './load/stored-limits.ts'
