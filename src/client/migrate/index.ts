/**
 * migrate: moves a running etcd's keys, leases, users and roles to another, while both serve.
 *
 * First all keys of one revision, in order, then each change by watch, until the cut-over. How far
 * it has come stands in a key of the target that each write moves on, so that the migration can be
 * stopped or killed at any point, as can either cluster, and goes on from there with nothing left
 * out. Invariants owned: the target holds what the source held at one revision, but for keys that
 * are being copied; no lease runs at the target before the cut-over. It must never write to the
 * source.
 */
export { attachLeases } from './attach-leases.ts'
export { batchesOf, type Change } from './batches.ts'
export { compareKeys, type Comparison } from './compare-keys.ts'
export { copyUsers, type UsersReport } from './copy-users.ts'
export { lookAt } from './inspect.ts'
export { MigrateError } from './migrate-error.ts'
export { Migration, type MigrationWatcher } from './migration.ts'
