import { test } from 'tap'
import { PlainRangeScan, WatchHub, type MvccStore } from '../../../../src/store/state/mvcc/index.ts'
import { MemoryBackend, restoredStore } from './memory-world.ts'
import { allKeys } from './requests.ts'
import { ALL, EVERYTHING, ListSink, put, write } from './watch-fixture.ts'

/** Its last page has records that a compaction has no use for: how many depends on `overwrites`. */
function storeOf(keys: readonly string[], overwrites: number, pageBytes: number): MvccStore {
  const store = restoredStore(new MemoryBackend(), { pageBytes, cacheBytes: pageBytes })
  for (const key of keys) put(store, key)
  for (let times = 0; times < overwrites; times++) put(store, 'often')
  return store
}

function namesOf(count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `k${String(at).padStart(4, '0')}`)
}

test('a count at an old revision stays correct while compaction rewrites its page', (t) => {
  for (let overwrites = 30; overwrites < 80; overwrites += 10) {
    const store = storeOf(namesOf(400), overwrites, 1000)
    const { revision } = store
    for (const key of namesOf(40)) put(store, `later ${key}`)
    const count = new PlainRangeScan(store, allKeys({ revision, countOnly: true }))
    store.pin(revision)
    count.measure(1)
    store.compact(revision)
    while (!store.compactStep(1000));
    while (!count.measure(1));
    t.equal(count.count, 401)
  }
  t.end()
})

test('a watch gets all events of a large revision while compaction rewrites its page', (t) => {
  const keys = namesOf(1500)
  for (let overwrites = 500; overwrites < 1400; overwrites += 100) {
    const store = storeOf(keys, overwrites, 20_000)
    const hub = new WatchHub(store, { onWork: () => {} })
    const sink = new ListSink()
    hub.watch({ span: ALL, startRevision: 0, without: EVERYTHING, sink })
    write(store, { type: 'delete', key: 'k', end: 'l' })
    const { revision } = store
    // First: one that came later would wait for the reading, which wants the previous values.
    store.compact(revision)
    hub.pump(() => false)
    while (!store.compactStep(1000));
    while (hub.pump(() => false));
    t.strictSame(
      sink.lines,
      keys.map((key) => `delete ${key}@${revision}`),
    )
  }
  t.end()
})
