// A restore of etcd keeps its cluster id and uses its revisions again. The copy may then have the
// same keys as etcd, and yet serve older versions that etcd has discarded.
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { BackupKeyWrite, EtcdDatabase } from '../snapshot/index.ts'
import { bytesToLatin1 } from '../../base/index.ts'
import { isCompacted } from '../../client/index.ts'
import { readHistory, readKey, type MvccStore } from '../state/mvcc/index.ts'
import { compactedMeanwhile, compareKeys, isEqual, keyDiffers, TXN_KEYS } from './compare.ts'
import { SLICE_MS } from './import-snapshot.ts'
import type { SourceClient } from './source-client.ts'
import type { MoveTarget } from './move-target.ts'

/** Reads some writes of one revision back from the source, unless a side has compacted it. */
export async function spotCheck(
  source: SourceClient,
  store: MvccStore,
  revision: number,
): Promise<void> {
  if (revision < store.compactRevision) return
  const keys = keysWrittenAt(store, revision).slice(0, TXN_KEYS)
  try {
    await compareKeys(source, store, keys.toSorted(), revision)
  } catch (error) {
    if (!isCompacted(error)) throw error
  }
}

/**
 * Compares all versions that clients can read on both sides. The store must have reached the
 * snapshot's revision. `checkWanted` is called between slices of the work.
 */
export async function compareHistory(
  snapshot: EtcdDatabase,
  target: MoveTarget,
  checkWanted: () => void,
): Promise<void> {
  const { store } = target.member
  const oldest = Math.max(snapshot.compactRevision(), store.compactRevision, 1)
  /** The keys whose last version up to `oldest` differs, as far as the snapshot has been read. */
  const differing = new Set<string>()
  let revision = oldest
  /** The last write of each key in `revision`. */
  const writes = new Map<string, BackupKeyWrite>()
  const endRevision = (): void => {
    if (revision === oldest) return
    const extra = keysWrittenAt(store, revision).find((key) => !writes.has(key))
    if (extra !== undefined) throw keyDiffers(extra, revision)
    for (const [key, write] of writes) {
      if (!hasWrite(store, write, revision)) throw keyDiffers(key, revision)
    }
    writes.clear()
  }
  let done = 0
  let sliceEnd = 0
  for (const write of snapshot.writes()) {
    if (performance.now() > sliceEnd) {
      target.progress = { what: 'comparing the history', done, total: snapshot.bytes }
      await nextTurn(undefined, { signal: target.signal })
      checkWanted()
      if (store.compactRevision > oldest) throw compactedMeanwhile()
      sliceEnd = performance.now() + SLICE_MS
    }
    const key = bytesToLatin1(write.kv.key)
    done += key.length + write.kv.value.length
    if (key === '') continue
    if (write.main > oldest) {
      if (write.main !== revision) endRevision()
      revision = write.main
      writes.set(key, write)
    } else if (hasWrite(store, write, oldest)) differing.delete(key)
    else differing.add(key)
  }
  endRevision()
  const [key] = differing
  if (key !== undefined) throw keyDiffers(key, oldest)
}

function keysWrittenAt(store: MvccStore, revision: number): readonly string[] {
  const [first] = readHistory(store, revision, { revisionsMax: 1, bytesMax: Infinity }).revisions
  return first?.revision === revision ? first.events.map(({ key }) => key) : []
}

/** Whether a read of the store at `revision` gives the outcome of that write. */
function hasWrite(store: MvccStore, { isDelete, kv }: BackupKeyWrite, revision: number): boolean {
  const own = readKey(store, bytesToLatin1(kv.key), revision)
  return isDelete ? own === undefined : own !== undefined && isEqual(own, kv)
}
