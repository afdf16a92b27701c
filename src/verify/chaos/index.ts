/**
 * Fault injection on real processes, disks and sockets: `keelson chaos`.
 *
 * A run starts a cluster whose members talk through proxies, applies the workloads, injects faults
 * from a seeded schedule, heals the cluster, and passes the recorded history to the judges.
 *
 * - `faults/`: the schedule, and the faults of processes, network, disks and clocks.
 * - `machines/`: `--machines`, a run on a whole cluster with real containers.
 * - `soak/`: `--soak`, many rounds on one cluster, with backups and a check for leaks.
 * - `report/`: the evidence files and the HTML timeline.
 *
 * The schedule depends only on the seed, and every fault is undone. A failed run keeps its
 * evidence, and a run with too little evidence is inconclusive. A run never touches a process that
 * it did not start.
 */
export { ProxiedPeerNetwork } from './faults/proxied-peer-network.ts'
export { runChaosProgram } from './program.ts'
export type { ChaosResult } from './result.ts'
export { runChaos, type ChaosOptions } from './run.ts'
export {
  FAULT_KINDS,
  makeSchedule,
  OTHER_FLAGS,
  type ChaosFaultKind,
  type ScheduledFault,
  type FaultSequence,
} from './faults/schedule.ts'
export { ChaosTcpProxy, type ProxyDirection } from './faults/chaos-tcp-proxy.ts'
