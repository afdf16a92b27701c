/**
 * raft/log: the durable Raft log and hard state of one member, in one store of a Disk.
 *
 * Entries are stored in packed, checksummed records, one disk batch per append, and become readable
 * once durable. Invariants: entries, hard state and the log's start change atomically; no index is
 * missing between first and last; a log that lost committed entries is never opened; only entries
 * covered by synced state are truncated. The simulator runs the same code on its MemoryDisk. This
 * module never retries a failed write, interprets an entry or opens a file.
 */
export { decodeConfChange, encodeConfChange } from './conf-change-wire.ts'
export { DAMAGE_ADVICE, damageText } from './log-damage.ts'
export { HEAD_KEY, NOTE_KEY } from './log-key.ts'
export type { RaftLogPosition } from './log-marks.ts'
export { RECORD_BYTES_MAX } from './packed-record.ts'
export * from './durable-log.ts'
export { readLog } from './read-log.ts'
export { readHardState } from './recover-log.ts'
