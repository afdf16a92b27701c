/**
 * Client workloads, shared by the simulator and by chaos runs. Each workload sends requests until a
 * signal aborts, and records what it asked and saw in the form that the judges check.
 *
 * - `workload.ts`: random reads, writes and transactions on a few keys.
 * - `*-load.ts`: leases, locks, compactions, permissions, deadlines, large values, floods, upkeep.
 * - `*-watch.ts`: watches, recorded through the client library or from one member's raw stream.
 * - `objects/`: the Kubernetes object storage, with its own entry point so that it loads lazily.
 *
 * Workloads take their clock, randomness and connections as arguments, so that they run unchanged
 * on virtual time. They never judge a history themselves.
 */
export type { SharedAccessLeases } from './access-leases.ts'
export { runUser } from './access-load.ts'
export type { AuthWorkloadUser } from './access-recorder.ts'
export { runContender, runObserver } from './claim-load.ts'
export { tapeClientWatch } from './client-watch.ts'
export { runCompactions, type CompactedHistoryArchive } from './compaction-load.ts'
export { runDeadlineWriter, type SendPut } from './deadline-load.ts'
export { FLOOD_KEYS, runFlood } from './flood-load.ts'
export { runLargePuts } from './large-load.ts'
export { ignoreFaults, runLeases } from './lease-load.ts'
export { OPERATION_TIMEOUT_MS } from './limits.ts'
export { readAccess, readMember } from './member-state.ts'
export { tapeMemberWatches } from './member-watch.ts'
export { PASSWORD, ROOT, runPermissions, USERS } from './permission-load.ts'
export { ALL_KEYS, KEYS } from './random-operation.ts'
export { runUpkeep } from './upkeep-load.ts'
export { WatchRecording, type WatchSpec } from './watch-recording.ts'
export { recorded, runClient, type WorkloadContext } from './workload.ts'
