import { bytesToLatin1, crc32c, latin1ToBytes } from '../../base/index.ts'
import type { HistoryHash } from '../state/mvcc/index.ts'
import { Bucket, parseRevision } from './buckets.ts'
import { BackupError, damagedBackup } from './errors.ts'
import type { BackupKeyWrite, EtcdDatabase } from './etcd-database.ts'

/** Maps each key to the position of the write that holds its value. */
type WritePositionsByKey = Map<string, string>

/**
 * Computes `HashKV` for the history in a backup, to compare it with a cluster. A `revision` of 0
 * means the newest. etcd hashes the placeholder that a restore with a revision bump has left, and a
 * member of Keelson does not. Throws `futureRevision` or `compacted`.
 */
export function backupHash(
  backup: EtcdDatabase,
  revision: number,
  { skipsPlaceholders = false } = {},
): HistoryHash {
  const compactRevision = backup.compactRevision()
  const limit = revision > 0 ? revision : Infinity
  const [left, compacted]: readonly [WritePositionsByKey, WritePositionsByKey] = [
    new Map(),
    new Map(),
  ]
  let newest = Math.max(compactRevision, 1)
  for (const write of backup.writes()) {
    newest = Math.max(newest, write.main)
    if (skipsPlaceholders && write.kv.key.length === 0) continue
    if (write.main <= limit) note(left, write)
    if (write.main <= compactRevision) note(compacted, write)
  }
  if (revision > newest) {
    throw new BackupError('futureRevision', 'mvcc: required revision is a future revision')
  }
  if (revision > 0 && revision < compactRevision) {
    throw new BackupError('compacted', 'mvcc: required revision has been compacted')
  }
  // If no key exists, etcd hashes what the compaction kept.
  const kept = new Set((left.size > 0 ? left : compacted).values())
  let hash = crc32c(latin1ToBytes(Bucket.key))
  for (const { key, value } of backup.itemsOf(Bucket.key)) {
    const write = parseRevision(key)
    if (write === undefined) throw damagedBackup('the revision of a write')
    if (write.main > limit) break
    if (write.main <= compactRevision && !kept.has(placeOf(write))) continue
    hash = crc32c(value, crc32c(key, hash))
  }
  return { hash, revision: revision > 0 ? revision : newest, compactRevision }
}

function note(values: WritePositionsByKey, write: BackupKeyWrite): void {
  const key = bytesToLatin1(write.kv.key)
  if (write.isDelete) values.delete(key)
  else values.set(key, placeOf(write))
}

function placeOf({ main, sub }: Pick<BackupKeyWrite, 'main' | 'sub'>): string {
  return `${main}/${sub}`
}
