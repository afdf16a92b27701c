/** etcd's gofail points, as wrappers around a member's disk, network and watches. */
export { CRASH_POINTS, FailpointRegistry } from './crash-points.ts'
export { pointedWatches } from './watches.ts'
export { pointedDisk, pointedNetwork } from './disk-and-network.ts'
export { openCrashPoints } from './server.ts'
