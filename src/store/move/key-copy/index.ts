/**
 * key-copy: copies the keys, leases, users and roles of a live etcd v3 cluster to another.
 *
 * It copies all keys of one revision in order, then follows changes with a watch until the
 * cut-over. Its position is a key in the target that every write advances, so the migration or
 * either cluster can be killed at any point and resume without loss.
 *
 * Invariants: apart from keys still being copied, the target equals the source at one revision. No
 * lease runs on the target before the cut-over. The source is never written.
 */
export { batchesOf, type MigrationKeyChange } from './batches.ts'
export { compareKeys } from './compare-keys.ts'
export { copyUsers } from './copy-users.ts'
export { verifyCount } from './count-keys.ts'
export { cutOver } from './cut-over.ts'
export { lookAt } from './inspect.ts'
export { MigrateError } from './migrate-error.ts'
export { KeyMigration } from './key-migration.ts'
export { oversizedPut, putAlone } from './oversized.ts'
export { openSource, type MigrationSource } from './source.ts'
