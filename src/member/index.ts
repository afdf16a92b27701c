/**
 * member: one member of the cluster, whole but for the services before it.
 *
 * Raft's Ready loop between the disk, the peers, the state machine and the callers; the real Clock,
 * Disk and Random are here too. Invariants owned: an answer to a write is given only once its entry
 * is applied here; an answer to a linearizable read only behind a read point that came after the
 * question; state reaches its store together with its applied index, and the log is cut only
 * behind what is synced; a failed write to the log ends the member. Everything but the files named
 * `level-*`, `real-*` and `debug-socket` runs as well on a simulated world, so it must never read
 * time, randomness, files or sockets but through `World`.
 */
export * from './api.ts'
export {
  DataDirError,
  isInitialised,
  removeUnfinished,
  type DataDirErrorCode,
} from './disk/data-dir.ts'
export { DEBUG_SOCKET, serveDebugSocket, type DebugTarget } from './debug/debug-socket.ts'
export { doubling, Durations } from './metrics/durations.ts'
export { createLevelDisk, logDeviceOf } from './disk/level/level-disk.ts'
export { createFile, makeFolder, namesIn, replaceFile, syncFolder } from './disk/level/files.ts'
export { linkedFolder, placeLog } from './disk/level/log-folder.ts'
export { noteCut } from './repair/log-cut.ts'
export { logLine } from './debug/log-lines.ts'
export { isMemberLocked } from './disk/member-lock.ts'
export { isMendable } from './lifecycle/open-member.ts'
export { MEMBER_DEFAULTS, type MemberOptions, type PrefixQuota, type World } from './options.ts'
export { realClock, realRandom, sha1 } from './real-world/index.ts'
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
export { openStateStore } from './disk/summed-store.ts'
export { readSurvivor, recoverAlone, type Survivor } from './lifecycle/survivor.ts'
export { switchable, type SwitchableNetwork } from './debug/switchable-network.ts'
