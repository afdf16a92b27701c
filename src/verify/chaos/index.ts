/**
 * chaos: faults on real processes, real disks and real sockets, and the measuring of them.
 *
 * A run starts a cluster whose members talk through proxies, loads it with clients and watches,
 * kills, pauses and cuts off members by a seeded schedule, heals it, and hands all that was seen to
 * the judges. Invariants owned: whatever a run does to a member it undoes; the schedule is the
 * seed's alone; evidence of a failure is kept; a run that did nothing does not pass as a good one.
 * It must never touch a process that it did not start, nor judge by itself.
 */
export { CRASH_POINTS, CrashPoints } from './failpoints/crash-points.ts'
export { PeerNetwork } from './faults/peer-network.ts'
export { pointedWatches } from './failpoints/watches.ts'
export { pointedDisk, pointedNetwork } from './failpoints/disk-and-network.ts'
export { openCrashPoints } from './failpoints/server.ts'
export { runChaosProgram } from './program.ts'
export { runChaos, type ChaosOptions, type ChaosResult } from './run.ts'
export {
  FAULT_KINDS,
  makeSchedule,
  OTHER_FLAGS,
  type FaultKind,
  type FaultStep,
  type Lane,
} from './faults/schedule.ts'
export { TcpProxy, type Direction } from './faults/tcp-proxy.ts'
