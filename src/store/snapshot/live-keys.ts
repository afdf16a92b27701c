// The keys of a store at its last revision, without their history. All are held in memory.
import { createHash } from 'node:crypto'
import { bytesToLatin1 } from '../../base/index.ts'
import type { KeyValue } from '../../proto/generated/messages.ts'
import { codec } from '../../proto/index.ts'
import { SnapshotFileReader } from './snapshot-file-reader.ts'
import { BoltWriter } from './bolt/index.ts'
import { Bucket, MetaKey, numberBytes, RevisionKeyEncoder } from './buckets.ts'
import { EtcdDatabase } from './etcd-database.ts'
import { receiveBackup, type SnapshotRpcResponseStream } from './save-backup.ts'

/** Of Kubernetes' keys only those of Events have a lease, and this is their default lifetime. */
const LEASE = { ID: 1n, TTL: 3600, RemainingTTL: 0 }

/** The content of a store. No key has a revision above `revision`. */
export interface StoreKeyValuesAtRevision {
  readonly revision: number
  readonly keys: readonly KeyValue[]
}

/** Checks a snapshot file, and reads its keys. */
export async function liveKeysIn(path: string): Promise<StoreKeyValuesAtRevision> {
  const file = await SnapshotFileReader.open(path)
  try {
    await file.sum(true, () => {})
    const backup = new EtcdDatabase(file)
    const live = new Map<string, KeyValue>()
    let revision = Math.max(backup.compactRevision(), 1)
    for (const { main, isDelete, kv } of backup.writes()) {
      revision = Math.max(revision, main)
      const name = bytesToLatin1(kv.key)
      if (isDelete || name === '') live.delete(name)
      // A view would keep the whole page of the file.
      else live.set(name, { ...kv, key: Uint8Array.from(kv.key), value: Uint8Array.from(kv.value) })
    }
    return { revision, keys: [...live.values()] }
  } finally {
    await file.close()
  }
}

/**
 * Writes a snapshot file that is compacted at the revision of the keys. All keys that have a lease
 * share one of an hour.
 */
export async function saveLiveKeys(
  path: string,
  contents: StoreKeyValuesAtRevision,
): Promise<void> {
  await receiveBackup(piecesOf(contents), path, () => {})
}

async function* piecesOf(contents: StoreKeyValuesAtRevision): SnapshotRpcResponseStream {
  const counting = BoltWriter.counting()
  addKeys(counting, contents)
  const blobs: Uint8Array[] = []
  const file = BoltWriter.writing(counting.finish(), (pages) => blobs.push(Uint8Array.from(pages)))
  addKeys(file, contents)
  file.finish()
  const sum = createHash('sha256')
  for (const blob of blobs) sum.update(blob)
  for (const blob of [...blobs, sum.digest()]) yield { blob, remainingBytes: 0, version: '' }
}

function addKeys(file: BoltWriter, { revision, keys }: StoreKeyValuesAtRevision): void {
  const place = new RevisionKeyEncoder()
  const keyCodec = codec('mvccpb.KeyValue')
  const sorted = keys.toSorted((a, b) => a.modRevision - b.modRevision)
  file.bucket(Bucket.key)
  let sub = 0
  for (const [at, kv] of sorted.entries()) {
    sub = sorted[at - 1]?.modRevision === kv.modRevision ? sub + 1 : 0
    const lease = kv.lease === 0n ? 0n : LEASE.ID
    file.add(place.of(kv.modRevision, sub), keyCodec.encode({ ...kv, lease }))
  }
  file.bucket(Bucket.lease)
  file.add(numberBytes(LEASE.ID), codec('leasepb.Lease').encode(LEASE))
  file.bucket(Bucket.meta)
  file.add(MetaKey.finishedCompaction, place.of(revision, 0))
  file.add(MetaKey.scheduledCompaction, place.of(revision, 0))
}
