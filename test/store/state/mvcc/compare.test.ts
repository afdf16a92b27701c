import { test } from 'tap'
import { readTxn } from '../../../../src/store/state/mvcc/index.ts'
import { MemoryBackend, MemoryLeases, restoredStore } from './memory-world.ts'
import { compareOf, op, putOf, txnOf } from './requests.ts'

test("a txn's compares may scan at most twice the key count plus 100,000 keys", (t) => {
  const store = restoredStore(new MemoryBackend())
  const leases = new MemoryLeases([])
  for (let at = 0; at < 1000; at++) store.put(putOf({ key: `k${at}` }), leases)
  const all = compareOf({ key: 'k', rangeEnd: 'l', result: 1, version: 0 })
  const compare = Array.from({ length: 102 }, () => all)
  t.equal(readTxn(store, txnOf({ compare })).succeeded, true)
  t.throws(
    () => readTxn(store, txnOf({ compare: [...compare, all] })),
    { code: 'tooManyOps' },
    'one',
  )
  const nested = op.txn({ compare: [all] })
  t.throws(
    () => store.txn(txnOf({ compare, success: [nested] }), leases),
    { code: 'tooManyOps' },
    'nested',
  )
  const none = compareOf({ key: 'k', rangeEnd: 'l', result: 0, version: 0 })
  t.equal(readTxn(store, txnOf({ compare: [none, ...compare, all] })).succeeded, false)
  t.end()
})
