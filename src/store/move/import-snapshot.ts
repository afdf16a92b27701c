import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { SnapshotFileReader, EtcdDatabase, receiveBackup } from '../snapshot/index.ts'
import { bytesToLatin1, EMPTY_BYTES, latin1ToBytes } from '../../base/index.ts'
import { namesIn } from '../member/index.ts'
import { keyPages, liveKeys } from '../state/mvcc/index.ts'
import { HistoryWriter, type SourceEtcdHistoryWrite } from './history-writer.ts'
import type { SourceClient } from './source-client.ts'
import type { MoveTarget } from './move-target.ts'

/** The name prefix of a folder that holds a download. */
const DOWNLOAD = 'move-snapshot-'
/** The leader works on a snapshot for this long at a time. */
export const SLICE_MS = 5

/** Removes the downloads that a killed member has left in its directory. */
export async function removeDownloads(folder: string): Promise<void> {
  for (const name of await namesIn(folder)) {
    if (name.startsWith(DOWNLOAD)) await rm(join(folder, name), { recursive: true })
  }
}

/** Downloads the source's snapshot, checks its SHA-256, and deletes it after `work`. */
export async function withSnapshot(
  source: SourceClient,
  target: MoveTarget,
  work: (snapshot: EtcdDatabase) => Promise<void>,
): Promise<void> {
  const folder = await mkdtemp(join(target.folder, DOWNLOAD))
  try {
    const path = join(folder, 'db')
    await receiveBackup(source.client.snapshot(), path, (done, total) => {
      target.progress = { what: "downloading etcd's snapshot", done, total }
    })
    const file = await SnapshotFileReader.open(path)
    try {
      await work(new EtcdDatabase(file))
    } finally {
      await file.close()
    }
  } finally {
    target.progress = undefined
    await rm(folder, { recursive: true, force: true })
  }
}

/**
 * Adds what a snapshot has beyond the store's revision. So the same code fills an empty store,
 * continues another leader's import, and bridges revisions that the source has compacted.
 */
export async function importHistory(snapshot: EtcdDatabase, target: MoveTarget): Promise<void> {
  const compacted = Math.max(snapshot.compactRevision(), 0)
  const writer = new HistoryWriter(target, compacted)
  const after = writer.revision
  // Their deletes go into the first missing revision, which no client can read any more.
  let vanished = compacted > after ? await vanishedKeys(snapshot, target) : []
  let revision = after + 1
  let writes: SourceEtcdHistoryWrite[] = []
  const endRevision = async (): Promise<void> => {
    for (const key of vanished) writes.push(deletion(key, revision, (writes.at(-1)?.sub ?? -1) + 1))
    if (writes.length > 0) await writer.add(revision, writes)
    vanished = []
    writes = []
  }
  let done = 0
  try {
    for await (const slice of inSlices(snapshot.writes(), target)) {
      for (const { main, sub, isDelete, kv } of slice) {
        done += kv.key.length + kv.value.length
        if (main <= after || kv.key.length === 0) continue
        if (main !== revision) await endRevision()
        revision = main
        writes.push(isDelete ? deletion(kv.key, main, sub) : { sub, kv })
      }
      target.progress = { what: "importing etcd's snapshot", done, total: snapshot.bytes }
    }
    await endRevision()
    // The compaction may have removed all writes of the latest revisions.
    if (writer.revision < compacted) {
      await writer.add(compacted, [deletion(EMPTY_BYTES, compacted, 0)])
    }
  } finally {
    await writer.end()
  }
}

/** The store's keys that were deleted before the snapshot's compaction, which left no trace. */
async function vanishedKeys(
  snapshot: EtcdDatabase,
  target: MoveTarget,
): Promise<readonly Uint8Array[]> {
  const compacted = snapshot.compactRevision()
  const keys = new Set<string>()
  for (const page of keyPages(target.member.store)) {
    for (const key of liveKeys(target.member.store, page)) keys.add(key)
    await nextTurn()
  }
  for await (const slice of inSlices(snapshot.writes(), target)) {
    for (const { kv, main } of slice) if (main <= compacted) keys.delete(bytesToLatin1(kv.key))
    if (keys.size === 0) break
  }
  return [...keys].map(latin1ToBytes)
}

/** Reads for a few milliseconds at a time, so that the leader keeps sending heartbeats. */
async function* inSlices<Item>(
  items: Iterable<Item>,
  { signal }: MoveTarget,
): AsyncGenerator<Item[]> {
  let slice: Item[] = []
  let end = performance.now() + SLICE_MS
  for (const item of items) {
    slice.push(item)
    if (performance.now() < end) continue
    yield slice
    await nextTurn(undefined, { signal })
    slice = []
    end = performance.now() + SLICE_MS
  }
  yield slice
}

function deletion(key: Uint8Array, modRevision: number, sub: number): SourceEtcdHistoryWrite {
  const kv = { key, modRevision, createRevision: 0, version: 0, value: EMPTY_BYTES, lease: 0n }
  return { sub, kv }
}
