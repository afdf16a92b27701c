import { test } from 'tap'
import { PlainRangeScan, PagedRangeReader } from '../../../../src/store/state/mvcc/index.ts'
import { MemoryBackend, MemoryLeases, restoredStore } from './memory-world.ts'
import { allKeys, putOf } from './requests.ts'

test('a paged Range bounds each step, even over keys newer than its revision', (t) => {
  const store = restoredStore(new MemoryBackend())
  const later = Array.from({ length: 5000 }, (_, at) => `k${at}`)
  for (const key of ['a', 'z', ...later]) store.put(putOf({ key, value: '' }), new MemoryLeases([]))
  for (const limit of [0, 1]) {
    const pages = new PagedRangeReader(store, allKeys({ limit, revision: 3 }))
    const parts = []
    do parts.push(pages.next(10))
    while (parts.at(-1)?.last === false)
    t.ok(parts.length > 1, `${parts.length} parts`)
    t.equal(parts.flatMap(({ kvs }) => kvs).length, limit === 0 ? 2 : 1)
    t.match(parts.at(-1), { count: 2, more: limit === 1 })
  }
  t.end()
})

// Seed 2645598970 of the store's property test.
test('measuring a Range on an empty store finishes with a count of zero', (t) => {
  const range = new PlainRangeScan(restoredStore(new MemoryBackend()), allKeys({ limit: 1 }))
  while (!range.measure(10));
  t.match(range, { count: 0, more: false })
  t.end()
})
