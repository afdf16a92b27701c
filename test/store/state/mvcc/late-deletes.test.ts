import { test } from 'tap'
import { bytesToLatin1 } from '../../../../src/base/index.ts'
import { range, readHistory } from '../../../../src/store/state/mvcc/index.ts'
import { MemoryBackend, MemoryLeases, restoredStore } from './memory-world.ts'
import { allKeys, deleteOf, plainKv, putOf } from './requests.ts'

const NOTHING = new Uint8Array(0)

test('a mass delete updates the key index in steps that readers cannot observe', (t) => {
  const backend = new MemoryBackend()
  const leases = new MemoryLeases([1n])
  const store = restoredStore(backend)
  const put = (key: string, value: string, lease = 0n): unknown =>
    store.put(putOf({ key, value, lease }), leases)
  const keysOf = (revision = 0): readonly string[] =>
    range(store, allKeys({ revision })).kvs.map((kv) => bytesToLatin1(plainKv(kv).key ?? NOTHING))
  const keys = Array.from({ length: 3500 }, (_, at) => `k${String(at).padStart(4, '0')}`)
  for (const key of keys) put(key, '1', 1n)
  const bytes = store.liveBytes
  const revision = store.revision + 1
  t.equal(store.deleteLeased(leases.revoke(1n)), 3500)
  t.equal(store.liveBytes, bytes, 'it was told of none before the answer')
  t.equal(store.keyCount, 0)
  const [written] = readHistory(store, revision, { revisionsMax: 1, bytesMax: 1 }).revisions
  t.strictSame(
    written?.events.map(({ key }) => key),
    keys,
  )
  put('k0001', '2')
  t.strictSame(keysOf(), ['k0001'])
  t.strictSame(keysOf(revision), [])
  t.equal(keysOf(revision - 1).length, 3500)
  t.equal(restoredStore(backend, {}).keyCount, 1, 'a restart in between knows all')
  put('k1', '')
  store.deleteRange(deleteOf({ key: 'k1' }), leases)
  let steps = 1
  while (!store.applyLateDeletes(1000)) steps += 1
  t.equal(steps, 4, 'a small delete in between waits for none of it')
  t.equal(store.liveBytes, 256 + 6)
  t.strictSame(keysOf(), ['k0001'])
  t.end()
})
