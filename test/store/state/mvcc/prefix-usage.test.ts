import { test } from 'tap'
import { KeyTree } from '../../../../src/store/state/mvcc/key-index/key-tree.ts'
import { MemoryBackend, MemoryLeases, restoredStore } from './memory-world.ts'
import { deleteOf, putOf } from './requests.ts'

test('prefix usage is computed during a restore, without a scan of the key index', (t) => {
  const backend = new MemoryBackend()
  const leases = new MemoryLeases([])
  const written = restoredStore(backend)
  for (let at = 0; at < 20_000; at++) {
    written.put(putOf({ key: `k${at % 10_000}`, value: 'v'.repeat(at % 3) }), leases)
  }
  written.deleteRange(deleteOf({ key: 'k1', rangeEnd: 'k2' }), leases)
  const looks = (['visitLive', 'visitAll'] as const).map((name) =>
    t.capture(KeyTree.prototype, name, KeyTree.prototype[name]),
  )
  const store = restoredStore(backend, { prefixes: ['k', 'k1', 'k22', 'l'] })
  const usages = store.prefixUsages
  t.strictSame(
    looks.map((look) => look().length),
    [0, 0],
  )
  // The second write of a key counts: that of `at + 10,000`.
  const cost = (prefix: string): number => {
    const all = Array.from({ length: 10_000 }, (_, at) => ({ key: `k${at}`, at }))
    const kept = all.filter(({ key }) => key.startsWith(prefix) && !key.startsWith('k1'))
    return kept.reduce((sum, { at, key }) => sum + 256 + key.length + ((at + 10_000) % 3), 0)
  }
  t.strictSame(
    usages,
    ['k', 'k1', 'k22', 'l'].map((prefix) => ({ prefix, bytes: cost(prefix) })),
  )
  t.end()
})

test('prefix usage is correct when a key is put during a deferred mass delete', (t) => {
  const store = restoredStore(new MemoryBackend(), { prefixes: ['k'] })
  const leases = new MemoryLeases([])
  for (let at = 0; at < 1500; at++) store.put(putOf({ key: `k${at}`, value: '1' }), leases)
  store.deleteRange(deleteOf({ key: 'k', rangeEnd: 'l' }), leases)
  store.put(putOf({ key: 'k7', value: '1' }), leases)
  while (!store.applyLateDeletes(1000));
  t.strictSame(store.prefixUsages, [{ prefix: 'k', bytes: 256 + 3 }])
  t.end()
})
