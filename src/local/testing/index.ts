/**
 * testing: clusters for users' tests, and the entry point of `import ... from 'keelson/testing'`.
 *
 * - This folder runs in the test's process. It loads only Node's modules and sets no timer, so
 *   importing it is cheap and fake timers do not affect it.
 * - `process/` is the cluster: members, control plane and simulated nodes in one child process.
 * - `protocol/` has the messages between the two.
 *
 * The child owns the ports and the temporary folder, and ends when its channel to the test closes.
 * The kernel closes that channel however the test ends, so nothing is left behind.
 */
/// <reference types="node" preserve="true" />
export type { Manifests } from './manifests.ts'
export type { ClusterOptions } from './options.ts'
export type { AppliedObject, ClusterMember } from './protocol/index.ts'
export { startCluster, type TestCluster } from './test-cluster.ts'
