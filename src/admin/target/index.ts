/**
 * own-cluster: the cluster that runs on this host, whether `up`, `init` or `join` has started it.
 *
 * `keelson status`, `backup` and `kubectl` find it by its directory, and so need no flags. Nothing
 * here starts a part of the cluster, or wakes a Kubernetes API that has never been used.
 */
export { findOwnCluster, isUpRunning, ownCluster, type OwnCluster } from './find.ts'
