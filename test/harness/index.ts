/**
 * Starts real processes of Keelson, etcd and Kubernetes in any mix, for tests and for the
 * benchmark.
 *
 * `store/` starts members, `control-plane/` an API server with controllers on them, and `pods/`
 * adds real nodes. Nothing here imports the benchmark, or needs a running test.
 */
export { upstreamVersion } from './control-plane/commands.ts'
export { connectTo, type Connection } from './control-plane/connection.ts'
export { Stack, type Parts } from './control-plane/stack.ts'
export { etcd, keelson } from './store/contender.ts'
export { startPodCluster, type PodCluster, type PodClusterSpec } from './pods/pod-cluster.ts'
export { cpuMs, withDescendants } from './usage.ts'
