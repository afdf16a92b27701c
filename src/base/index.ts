/**
 * base: shared building blocks that know nothing of etcd or Raft.
 *
 * It holds assertions, typed errors, byte strings, base64, seeded randomness, and the interfaces
 * through which a member reaches the outside world (Clock, Disk, Network, Random, Log). The real
 * implementations are in os/ and store/member/, and the simulated ones in verify/sim/.
 *
 * - collections/: ordered containers, queues and heaps.
 * - lineage/: tells whether two copies of data come from one store, and from one history.
 * - time/: reads the times that users and APIs write.
 * - health/: what a check has found.
 * - settings/: the types of a table of settings, and the kinds of their values.
 * - net/, pki/, diff/: IP addresses, keys of certificates, and the difference of two values.
 * - terminal/: tables and colours.
 * - yaml/: the YAML reader, which has its own entry point.
 * - packages/: loads rarely used libraries on first use, and has its own entry point too.
 *
 * base must not import another top-level folder, or do I/O. Only pki/ draws random bytes.
 */
export * from './aborted.ts'
export * from './assert.ts'
export * from './collections/b-tree.ts'
export * from './backend.ts'
export * from './backoff.ts'
export * from './backups/password.ts'
export * from './backups/place-text.ts'
export * from './base64.ts'
export * from './collections/bounds.ts'
export * from './bytes.ts'
export * from './in-flight-calls.ts'
export * from './clock.ts'
export * from './closest-word.ts'
export * from './crc.ts'
export * from './disk.ts'
export * from './duration.ts'
export * from './collections/duration-histogram.ts'
export * from './error.ts'
export * from './collections/event-queue.ts'
export * from './collections/fair-queue.ts'
export * from './collections/fifo.ts'
export * from './collections/heap.ts'
export * from './json-record.ts'
export * from './keyed-lock.ts'
export * from './later.ts'
export * from './lines.ts'
export * from './load-limits.ts'
export * from './log.ts'
export * from './markup.ts'
export * from './metrics-text.ts'
export * from './network.ts'
export * from './collections/key-run.ts'
export * from './collections/packed-keys.ts'
export * from './collections/incremental-merge-sort.ts'
export * from './time/past-time.ts'
export * from './printable.ts'
export * from './random.ts'
export * from './faults/fault-overridable-value.ts'
export * from './shell.ts'
export * from './lineage/store-identity.ts'
export * from './collections/arena.ts'
export * from './collections/summed-map.ts'
export * from './lineage/two-stores.ts'
export * from './lineage/term-history.ts'
export * from './throttled-log.ts'
export * from './time/timestamp.ts'
export * from './time-slicer.ts'
export * from './varint.ts'
export * from './serial-time.ts'
export * from './collections/token-bucket.ts'
