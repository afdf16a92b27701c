import { setImmediate as nextTurn } from 'node:timers/promises'
import { bytesToLatin1, bytesToText, equalBytes, latin1ToBytes } from '../../base/index.ts'
import type { KeyValue } from '../../proto/index.ts'
import { keyPages, liveKeys, readHistory, readKey, type MvccStore } from '../state/mvcc/index.ts'
import { MoveError } from './protocol.ts'
import { RANGE, TXN, ZERO, type SourceClient } from './source-client.ts'
import type { MoveTarget } from './move-target.ts'

// The keys are read back from etcd and compared field by field. Its HashKV would be shorter, but
// it blocks etcd's writes while it reads the whole database, and names no key.

/** Keys that one transaction reads; half of etcd's default limit. */
export const TXN_KEYS = 64
const READS_IN_FLIGHT = 4
const HISTORY_SLICE = { revisionsMax: 1000, bytesMax: 1024 * 1024 }

/** The size of a key and its value. */
export interface KeyWithValueSize {
  readonly key: string
  readonly bytes: number
}

/** Runs one comparison, and repeats it if the source has compacted its revision meanwhile. */
export type MoveComparisonRetrier = (compare: () => Promise<void>) => Promise<void>

/** Compares every key, each page at the revision of its moment. Returns the largest key. */
export async function compareAll(
  source: SourceClient,
  target: MoveTarget,
  attempt: MoveComparisonRetrier,
): Promise<KeyWithValueSize> {
  const { store } = target.member
  let largest: KeyWithValueSize = { key: '', bytes: 0 }
  let done = 0
  await inParallel(keyPages(store), ({ from, to }) =>
    attempt(async () => {
      const { revision } = store
      const span = {
        key: latin1ToBytes(from),
        rangeEnd: to === undefined ? ZERO : latin1ToBytes(to),
      }
      const own = readKeys(store, liveKeys(store, { from, to }), revision)
      const { kvs } = await source.read(RANGE, { ...span, revision, limit: own.length + 1 })
      checkEqual(own, kvs, revision)
      for (const { key, value } of own) {
        const bytes = key.length + value.length
        if (bytes > largest.bytes) largest = { key: bytesToText(key), bytes }
      }
      done += own.length
      target.progress = { what: 'comparing all keys', done, total: store.keyCount }
    }),
  )
  return largest
}

/** Compares the keys that were written or deleted after `revision`. Returns how many there are. */
export async function compareChanged(
  source: SourceClient,
  store: MvccStore,
  revision: number,
  attempt: MoveComparisonRetrier,
): Promise<number> {
  const changed = await changedKeys(store, revision)
  const parts = Array.from({ length: Math.ceil(changed.length / TXN_KEYS) }, (_, at) => {
    return changed.slice(at * TXN_KEYS, (at + 1) * TXN_KEYS)
  })
  await inParallel(parts.values(), (keys) => attempt(() => compareKeys(source, store, keys)))
  return changed.length
}

/** Keeps a few reads in flight. After a failure it starts no more, and waits for those. */
async function inParallel<Item>(
  items: IterableIterator<Item>,
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const failure = new AbortController()
  const lane = async (): Promise<void> => {
    for (const item of items) {
      await work(item).catch((error: unknown) => failure.abort(error))
      if (failure.signal.aborted) return
    }
  }
  await Promise.all(Array.from({ length: READS_IN_FLIGHT }, lane))
  failure.signal.throwIfAborted()
}

async function changedKeys(store: MvccStore, after: number): Promise<readonly string[]> {
  if (after < store.compactRevision) throw compactedMeanwhile()
  const keys = new Set<string>()
  const until = store.revision
  for (let from = after + 1; from <= until; await nextTurn()) {
    const { revisions, next } = readHistory(store, from, HISTORY_SLICE)
    for (const { events } of revisions) for (const { key } of events) keys.add(key)
    from = next
  }
  return [...keys].toSorted()
}

/** Compares at most {@link TXN_KEYS} sorted keys. */
export async function compareKeys(
  source: SourceClient,
  store: MvccStore,
  keys: readonly string[],
  revision: number = store.revision,
): Promise<void> {
  const own = readKeys(store, keys, revision)
  const success = keys.map((key) => ({ requestRange: { key: latin1ToBytes(key), revision } }))
  const { responses } = await source.read(TXN, { success })
  checkEqual(
    own,
    responses.flatMap(({ responseRange }) => responseRange?.kvs ?? []),
    revision,
  )
}

function readKeys(
  store: MvccStore,
  keys: readonly string[],
  revision: number,
): readonly KeyValue[] {
  return keys.flatMap((key) => readKey(store, key, revision) ?? [])
}

/** Throws `differs` with the first key in which two sorted lists differ. */
function checkEqual(own: readonly KeyValue[], theirs: readonly KeyValue[], revision: number): void {
  for (let at = 0; at < Math.max(own.length, theirs.length); at++) {
    const a = own[at]
    const b = theirs[at]
    if (a !== undefined && b !== undefined && isEqual(a, b)) continue
    const [key = ''] = [a, b].flatMap((kv) => (kv ? bytesToLatin1(kv.key) : [])).toSorted()
    throw keyDiffers(key, revision)
  }
}

export function keyDiffers(latin1Key: string, revision: number): MoveError {
  return differs(`the key ${JSON.stringify(bytesToText(latin1ToBytes(latin1Key)))}`, revision)
}

export function compactedMeanwhile(): MoveError {
  return new MoveError('source', 'etcd has compacted past the copy during the comparison')
}

export function differs(what: string, revision: number): MoveError {
  const remedy =
    "empty Keelson's data directories to start the copy again; if etcd was not restored, " +
    'first check with `etcdctl endpoint hashkv --cluster` that its members agree'
  return new MoveError('differs', `${what} differs from etcd's at revision ${revision}; ${remedy}`)
}

export function isEqual(a: KeyValue, b: KeyValue): boolean {
  return (
    a.createRevision === b.createRevision &&
    a.modRevision === b.modRevision &&
    a.version === b.version &&
    a.lease === b.lease &&
    equalBytes(a.key, b.key) &&
    equalBytes(a.value, b.value)
  )
}
