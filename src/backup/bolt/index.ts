/**
 * bolt: the file format of bbolt, which etcd keeps its state in: pages of a B+tree a bucket.
 *
 * Written from front to back, never changed: the same items are added twice, first to be counted,
 * then to be written, so that no more than a few pages are ever in memory. Read page by page.
 * Invariants owned: what is written opens in bbolt and passes its check, also after bbolt has
 * changed it; what is read is checked, and a damaged or hostile file ends in a `BoltError` within
 * bounded time and memory. It must never know what etcd keeps in its buckets, or touch a file: it
 * is given functions for bytes.
 */
export { BoltError, type BoltErrorCode } from './errors.ts'
export { PAGE_BYTES } from './page.ts'
export { BoltReader, type BoltItem, type BoltSource } from './reader.ts'
export { BoltWriter, type BoltPlan, type PageSink } from './writer.ts'
