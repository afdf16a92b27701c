import { bytesToLatin1, decodeJson, EMPTY_BYTES, equalBytes } from '../../base/index.ts'
import { asLimits, type StoredLimits } from '../state/auth/index.ts'
import { BoltReader, type BoltItem, type BoltSource } from './bolt/index.ts'
import type { AlarmMember, KeyValue, Lease, Role, User } from '../../proto/generated/messages.ts'
import type { StampRun } from '../state/mvcc/index.ts'
import { Bucket, MetaKey, parseRevision, readNumber } from './buckets.ts'
import { decodeStored } from './decode-stored.ts'
import { damagedBackup } from './errors.ts'
import { parseOwner, type BackupOwner } from './owner.ts'
import { stampRunsIn } from './stamp-items.ts'

/** One write of a key in a backup. A delete has only the key. */
export interface BackupKeyWrite {
  readonly main: number
  readonly sub: number
  readonly isDelete: boolean
  readonly kv: KeyValue
}

/** The content of the auth buckets. */
export interface BackupAuthBuckets {
  readonly enabled: boolean
  readonly revision: number
  readonly limits?: StoredLimits | undefined
  readonly users: readonly User[]
  readonly roles: readonly Role[]
}

/**
 * The content of an etcd database, read on demand. Throws {@link BackupError} or BoltError if it is
 * corrupt.
 */
export class EtcdDatabase {
  readonly #database: BoltReader

  constructor(source: BoltSource) {
    this.#database = new BoltReader(source)
    if (this.#database.bucketNames().includes(Bucket.key)) return
    throw damagedBackup('the bucket of keys')
  }

  /** The size of the database. */
  get bytes(): number {
    return this.#database.bytes
  }

  /** All items of all buckets, in the order of the file. */
  *items(): Generator<{ readonly bucket: string; readonly items: Iterable<BoltItem> }> {
    for (const bucket of this.#database.bucketNames()) {
      yield { bucket, items: this.#database.items(bucket) }
    }
  }

  /** The items of one bucket, in key order. */
  itemsOf(bucket: string): Iterable<BoltItem> {
    return this.#database.items(bucket)
  }

  /** The version of etcd's storage that wrote it; empty before 3.6. */
  storageVersion(): string {
    return bytesToLatin1(this.#meta(MetaKey.storageVersion) ?? EMPTY_BYTES)
  }

  /** The oldest revision that could be read; -1 when nothing was ever compacted. */
  compactRevision(): number {
    const marks = [MetaKey.scheduledCompaction, MetaKey.finishedCompaction].map((key) => {
      const value = this.#meta(key)
      if (value === undefined) return -1
      return parseRevision(value)?.main ?? fail('the revision of a compaction')
    })
    return Math.max(...marks)
  }

  /** The revision of the last write. It reads all keys. */
  revision(): number {
    let last: Uint8Array | undefined
    for (const { key } of this.#database.items(Bucket.key)) last = key
    const written = last && (parseRevision(last)?.main ?? fail('the revision of a write'))
    return Math.max(written ?? 1, this.compactRevision())
  }

  /** Users, roles and whether auth is enabled. */
  auth(): BackupAuthBuckets {
    const items = [...this.#database.items(Bucket.auth)]
    const valueOf = (name: Uint8Array) => items.find(({ key }) => equalBytes(key, name))?.value
    const revision = valueOf(MetaKey.authRevision)
    const limits = valueOf(MetaKey.limits)
    const values = (bucket: string) => [...this.#database.items(bucket)].map(({ value }) => value)
    return {
      enabled: valueOf(MetaKey.authEnabled)?.[0] === 1,
      // Very old stores have no auth revision.
      revision: revision?.length === 8 ? readNumber(revision) : 1,
      ...(limits && { limits: asLimits(decodeJson(limits)) }),
      users: values(Bucket.authUsers).map((each) => decodeStored('authpb.User', each, 'a user')),
      roles: values(Bucket.authRoles).map((each) => decodeStored('authpb.Role', each, 'a role')),
    }
  }

  /** The index of the last Raft entry that the database holds; 0 if it holds none. */
  consistentIndex(): number {
    const value = this.#meta(MetaKey.index)
    return value?.length === 8 ? readNumber(value) : 0
  }

  *alarms(): Generator<AlarmMember, void, void> {
    for (const { key } of this.#database.items(Bucket.alarm)) {
      yield decodeStored('etcdserverpb.AlarmMember', key, 'an alarm')
    }
  }

  *leases(): Generator<Lease, void, void> {
    for (const { value } of this.#database.items(Bucket.lease)) {
      yield decodeStored('leasepb.Lease', value, 'a lease')
    }
  }

  /**
   * All stored writes, in history order. A write without a key is a placeholder for a revision,
   * which a restore with a revision bump leaves.
   */
  *writes(): Generator<BackupKeyWrite, void, void> {
    for (const { key, value } of this.#database.items(Bucket.key)) {
      const place = parseRevision(key) ?? fail('the revision of a write')
      const kv = decodeStored('mvccpb.KeyValue', value, `the write of revision ${place.main}`)
      yield { ...place, kv }
    }
  }

  /** The times and the authors of revisions, in order. Only Keelson's backups have any. */
  stampRuns(): Iterable<StampRun> {
    return stampRunsIn(this.#database.items(Bucket.stamps))
  }

  /** The store that the file was saved from. Undefined for a file of etcd, or of Keelson 0.6. */
  owner(): BackupOwner | undefined {
    const [item] = this.#database.items(Bucket.owner)
    if (item === undefined) return undefined
    const record = decodeJson(item.value)
    // An etcd that was restored from such a file keeps the bucket, and passes it on in its own.
    return record?.['revision'] === this.revision() ? parseOwner(record) : undefined
  }

  #meta(wanted: Uint8Array): Uint8Array | undefined {
    for (const { key, value } of this.#database.items(Bucket.meta)) {
      if (equalBytes(key, wanted)) return value
    }
    return undefined
  }
}

function fail(part: string): never {
  throw damagedBackup(part)
}
