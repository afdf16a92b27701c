/**
 * bolt: the file format of bbolt, etcd's database: one B+tree of pages for each bucket.
 *
 * A file is written sequentially in two passes, one to count and one to write, so only a few pages
 * are in memory. It is read page by page.
 *
 * Invariants: a written file opens in bbolt and passes its check, also after bbolt has changed it;
 * a damaged or hostile file throws `BoltError` within bounded time and memory. This module knows
 * nothing of etcd's buckets and does no I/O; callers pass functions for the bytes.
 */
export { BoltError } from './errors.ts'
export { PAGE_BYTES } from './page.ts'
export { beginsAsBolt, BoltReader, type BoltItem, type BoltSource } from './reader.ts'
export { BoltWriter } from './bolt-writer.ts'
