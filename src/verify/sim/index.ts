/**
 * Deterministic simulation of clusters on virtual time: `keelson sim`.
 *
 * - `members/`: whole members and clients, in a world (`createWorld`) that implements the Clock,
 *   Disk, Network and Random interfaces of base. Its runs from a seed also write objects, so
 *   `members/run.ts` is imported by its path: this file loads nothing of Kubernetes.
 * - `cluster/`: control planes, node agents and users on top of those members. It loads the
 *   Kubernetes API, and so has an entry point of its own.
 * - `failover/`, `volumes/`: one protocol each, among models of its surroundings.
 * - `network/`: that world's network, with its faults. Its disks are `member/disk/memory`.
 * - `raft/`: Raft cores alone (`runRaftSeed`), about a thousand times faster, with a checker that
 *   sees all members and fails a run at the step that breaks an invariant.
 *
 * The same seed gives the same history, byte for byte. A crash discards a process's timers and
 * packets and may lose any write that was not synced. No packet crosses a cut link. Simulated code
 * must not use real time, randomness, disks or sockets, and production code must not import this
 * module.
 */
export * from './draw.ts'
export * from './host.ts'
export { MemoryDisk } from '../../store/member/disk/memory/index.ts'
export { SimMemberCluster, type SimMemberClusterOptions } from './members/sim-member-cluster.ts'
export {
  DAMAGING_FAULTS,
  STEADY_FAULTS,
  SAFE_MODE_FAULTS,
  type MemberSimFaultKind,
} from './members/fault-kinds.ts'
export { divergenceReports } from './members/divergence-reports.ts'
export * from './options.ts'
export type { RaftSimProfile } from './raft/profile.ts'
export * from './raft/run.ts'
export * from './raft/runs.ts'
export type { SeedRunsSummary, SimSeedReport } from './seed-threads.ts'
export * from './sim-failure.ts'
export type { SimProcessWithDisk } from './members/sim-process-with-disk.ts'
export * from './sim-run-trace.ts'
export * from './sim-world.ts'
