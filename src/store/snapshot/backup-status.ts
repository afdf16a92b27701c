import { bytesToLatin1, crc32c, latin1ToBytes } from '../../base/index.ts'
import { Bucket, parseRevision } from './buckets.ts'
import { decodeStored } from './decode-stored.ts'
import { damagedBackup } from './errors.ts'
import type { EtcdDatabase } from './etcd-database.ts'

/** The output of etcd's `snapshot status`, with its field names. */
export interface EtcdSnapshotFileStatus {
  /** CRC-32C of all names, keys and values, in the order of the file. */
  readonly hash: number
  readonly revision: number
  /** Keys that exist at that revision. */
  readonly totalKey: number
  /** The size of the database, without the checksum. */
  readonly totalSize: number
  /** The storage version; empty before etcd 3.6. */
  readonly version: string
}

/** Reads the whole backup, which also checks its structure. `live` gets its keys, as latin1. */
export function backupStatus(
  backup: EtcdDatabase,
  live: Set<string> = new Set(),
): EtcdSnapshotFileStatus {
  let hash = 0
  let revision = 0
  for (const { bucket, items } of backup.items()) {
    hash = crc32c(latin1ToBytes(bucket), hash)
    for (const { key, value } of items) {
      hash = crc32c(value, crc32c(key, hash))
      if (bucket !== Bucket.key) continue
      const write = parseRevision(key)
      if (write === undefined) throw damagedBackup('the revision of a write')
      revision = write.main
      const name = bytesToLatin1(decodeStored('mvccpb.KeyValue', value, 'a write').key)
      if (write.isDelete) live.delete(name)
      else live.add(name)
    }
  }
  const totalSize = backup.bytes
  const version = backup.storageVersion()
  return { hash, revision, totalKey: live.size, totalSize, version }
}
