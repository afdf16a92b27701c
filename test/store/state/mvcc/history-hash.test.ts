import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { bytesToLatin1, concatBytes, crc32c, seededRandom } from '../../../../src/base/index.ts'
import {
  createStore,
  HistoryHasher,
  readHistory,
  type LeaseKeyAttacher,
  type MvccStore,
} from '../../../../src/store/state/mvcc/index.ts'
import { NO_LEASES } from '../../../../src/store/state/mvcc/lease-view.ts'
import { codec, fromJson, type JsonValue } from '../../../../src/proto/index.ts'
import { MemoryBackend, restoredStore } from './memory-world.ts'
import { LEASES, randomDelete, randomPut } from './random-requests.ts'
import { bytes, plainKv } from './requests.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const keyValue = codec('mvccpb.KeyValue')

/** A hash and its revisions; `between` is called between two pages. */
function hashOf(store: MvccStore, revision = 0, between = (): void => {}): string {
  const hasher = new HistoryHasher(store, revision)
  const pin = store.pin(hasher.compactRevision)
  while (hasher.step()) between()
  pin.release()
  const { result } = hasher
  return `${result.hash} ${result.compactRevision} ${result.revision}`
}

const leases: LeaseKeyAttacher = { ...NO_LEASES, has: (id) => LEASES.includes(id) }

interface Written {
  readonly main: number
  readonly isDelete: boolean
  readonly key: string
  /** As etcd has it: its key and value. */
  readonly record: Uint8Array
}

/** etcd's way, on a store that has forgotten nothing. */
function expectedHash(whole: MvccStore, compacted: number, revision: number): string {
  const { revisions } = readHistory(whole, 0, { revisionsMax: Infinity, bytesMax: Infinity })
  const history = revisions
    .filter((each) => each.revision <= revision)
    .flatMap(({ revision: main, events }) =>
      events.map(({ kv, type }, sub): Written => {
        const isDelete = type !== 0
        const place = new DataView(new ArrayBuffer(isDelete ? 18 : 17))
        place.setBigUint64(0, BigInt(main))
        place.setUint8(8, 0x5f)
        place.setBigUint64(9, BigInt(sub))
        if (isDelete) place.setUint8(17, 0x74)
        const plain = plainKv(kv)
        const key = plain.key ?? new Uint8Array()
        const value = keyValue.encode(isDelete ? { key } : plain)
        const record = concatBytes([new Uint8Array(place.buffer), value])
        return { main, isDelete, key: bytesToLatin1(key), record }
      }),
    )
  const liveAt = (at: number): ReadonlySet<Written> => {
    const live = new Map<string, Written>()
    for (const each of history) {
      if (each.main > at) break
      if (each.isDelete) live.delete(each.key)
      else live.set(each.key, each)
    }
    return new Set(live.values())
  }
  const needed = liveAt(revision)
  const kept = needed.size > 0 ? needed : liveAt(compacted)
  const counted = history.filter((each) => each.main > compacted || kept.has(each))
  const hash = crc32c(concatBytes([bytes('key'), ...counted.map(({ record }) => record)]))
  return `${hash} ${compacted} ${revision}`
}

interface GoldenStep {
  readonly put?: JsonValue
  readonly deleteRange?: JsonValue
  readonly txn?: JsonValue
  readonly compaction?: { readonly revision: string }
  readonly hashes: readonly string[]
}

test("the history hash equals etcd's HashKV on recorded requests", (t) => {
  const golden = JSON.parse(readFileSync('test/golden/hashes.json', 'utf8')) as {
    readonly steps: readonly GoldenStep[]
  }
  const store = createStore(new MemoryBackend())
  for (const { put, deleteRange, txn, compaction, hashes } of golden.steps) {
    if (put) store.put(fromJson('etcdserverpb.PutRequest', put), leases)
    if (deleteRange)
      store.deleteRange(fromJson('etcdserverpb.DeleteRangeRequest', deleteRange), leases)
    if (txn) store.txn(fromJson('etcdserverpb.TxnRequest', txn), leases)
    if (compaction) store.compact(Number(compaction.revision))
    const revisions = hashes.map((text) => Number(text.split(' ')[2]))
    t.strictSame(
      revisions.map((revision) => hashOf(store, revision)),
      hashes,
    )
  }
  t.end()
})

test('the history hash does not depend on compaction progress or restarts', (t) => {
  for (const seed of seedsOf(t, 30)) {
    const random = seededRandom(seed)
    const whole = createStore(new MemoryBackend())
    const backend = new MemoryBackend()
    let store = restoredStore(backend)
    for (let step = 0; step < 60; step++) {
      const request = random.below(3) === 0 ? randomDelete(random) : randomPut(random)
      for (const each of [whole, store]) {
        try {
          if ('value' in request) each.put(request, leases)
          else each.deleteRange(request, leases)
        } catch {
          // Refused by both.
        }
      }
      if (random.below(8) === 0 && store.revision > store.compactRevision) {
        store.compact(Math.max(store.revision - random.below(4), store.compactRevision + 1))
      }
      if (random.below(3) === 0) store.compactStep(1 + random.below(6))
      if (random.below(20) === 0) store = restoredStore(backend)
      const oldest = Math.max(store.compactRevision, 1)
      const revision = oldest + random.below(store.revision - oldest + 1)
      const between = (): void => {
        if (random.below(2) === 0) store.compactStep(1 + random.below(6))
      }
      const want = expectedHash(whole, store.compactRevision, revision)
      const got = hashOf(store, revision, between)
      if (got !== want) t.equal(got, want, `seed ${seed} step ${step}`)
    }
  }
  t.pass('all were equal')
  t.end()
})
