/**
 * os: Node's clock and randomness, files, mounts, addresses, ports, locks, programs and signals.
 *
 * - supervisor/: how a process starts, stops and restarts its parts.
 * - log/: the servers' logs.
 * - program/: the path and the version of `keelson` itself.
 * - isolation/: the namespaces and cgroups that keep local nodes apart from the host.
 *
 * It knows nothing of members or Kubernetes. Code that the simulator runs must not import it, and
 * gets time, randomness and disks through the interfaces of `base`.
 */
export { hostAddresses } from './addresses.ts'
export { RpcChildProcess } from './child/index.ts'
export * from './durable-files.ts'
export { hasCode, ifExists, textOrEmpty } from './files.ts'
export { freePort, freePorts } from './free-port.ts'
export { isWithin, parseMountTable, readMountTable, type MountEntry } from './mounts.ts'
export { tryNamedLock, type ReleaseLock } from './named-lock.ts'
export { adjustOomScore, dropOomProtection, oomScoreAdjustment } from './oom-score.ts'
export { serveParent, tellParent } from './parent.ts'
export { fileDescriptors } from './file-descriptors.ts'
export { findProgram, ProgramError, runProgram, type RunProgramOptions } from './programs.ts'
export { ENDING_SIGNALS, exitOnSignals } from './signals.ts'
export { stderrLog } from './stderr-log.ts'
export { realClock, realRandom, sha1 } from './real/index.ts'
export { processTree } from './process-tree.ts'
export { removeFolders, roomForCopy } from './folders.ts'
