/**
 * find-cluster: which cluster a command means, and the clients for it.
 *
 * A flag or a variable wins. Without either, a command means the cluster of this folder, of this
 * machine or of kubectl, and refuses if two of these differ. Nothing here starts a part of a
 * cluster, or wakes a Kubernetes API that has never been used.
 */
export { findOwnCluster, isUpRunning, ownCluster, ownClusters } from './find.ts'
export type { LocalKeelsonInstallation } from './own-cluster.ts'
