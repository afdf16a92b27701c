import { test } from 'tap'
import type { StoreAncestor, StoreIdentity, StoreOrigin } from '../../src/base/index.ts'
import { continuedBy, isKnownCluster } from '../../src/client/calls/known-store.ts'

function store(id: string, origin: StoreOrigin, ...ancestors: StoreAncestor[]): StoreIdentity {
  return { id, origin, ancestors }
}

const A = store('a', 'founded')
const ETCD = { clusterId: '00000000000000e7', revision: 10 }
const MOVED = store('m', 'moved', ETCD)

/** What a client knew at revision 10 of cluster e7, what it finds, and what may go on there. */
const CASES: Record<
  string,
  [StoreIdentity | undefined, StoreIdentity, 'all' | 'watches' | 'none']
> = {
  'the same store': [A, A, 'all'],
  'a store on empty disks': [A, store('b', 'founded'), 'none'],
  'a store on empty disks, after one without an identity': [undefined, A, 'none'],
  'the first identity of an upgraded store': [undefined, store('b', 'upgraded'), 'all'],
  'an upgraded store, after one with an identity': [A, store('b', 'upgraded'), 'none'],
  'a child that has the revision': [
    A,
    store('b', 'restored', { id: 'a', revision: 10 }),
    'watches',
  ],
  'a child that lacks it': [A, store('b', 'recovered', { id: 'a', revision: 9 }), 'none'],
  'the child of another store': [A, store('b', 'restored', { id: 'c', revision: 10 }), 'none'],
  'a parent': [store('b', 'restored', { id: 'a', revision: 10 }), A, 'none'],
  'a grandchild that has the revision': [
    A,
    store('c', 'restored', { id: 'b', revision: 30 }, { id: 'a', revision: 20 }),
    'watches',
  ],
  'a grandchild that was restored to before it': [
    A,
    store('c', 'restored', { id: 'b', revision: 5 }, { id: 'a', revision: 20 }),
    'none',
  ],
  'a grandchild whose parent parted before it': [
    A,
    store('c', 'restored', { id: 'b', revision: 30 }, { id: 'a', revision: 5 }),
    'none',
  ],
  'a restore of a backup without an identity': [undefined, store('b', 'restored', ETCD), 'none'],
  'a move from this etcd': [undefined, MOVED, 'all'],
  'a move that lacks the revision': [
    undefined,
    store('m', 'moved', { ...ETCD, revision: 9 }),
    'none',
  ],
  'a move from another etcd': [
    undefined,
    store('m', 'moved', { ...ETCD, clusterId: '00000000000000e8' }),
    'none',
  ],
  'a move that names no cluster id': [undefined, store('m', 'moved', { revision: 10 }), 'all'],
  'a move from an etcd with the cluster id of a Keelson': [A, MOVED, 'none'],
  'a second move, after the way back': [MOVED, store('n', 'moved', ETCD), 'all'],
}

void test('a watch needs the same history to go on, and a lock the same store', (t) => {
  for (const [name, [identity, found, wanted]] of Object.entries(CASES)) {
    const known = { identity, clusterId: 0xe7n, revision: 10 }
    const goesOn = {
      watch: continuedBy(known, found, 'history')?.identity === found,
      lock: continuedBy(known, found, 'store')?.identity === found,
    }
    t.strictSame(goesOn, { watch: wanted !== 'none', lock: wanted === 'all' }, name)
  }
  t.end()
})

void test('the cluster id may change only with a move, its way back, or a restore', (t) => {
  const etcd = { identity: undefined, clusterId: 0xe7n, revision: 10 }
  const accepts = (found: StoreIdentity): boolean => {
    const known = continuedBy(etcd, found, 'store')
    return known !== undefined && isKnownCluster(known, 0x99n)
  }
  t.notOk(isKnownCluster(etcd, 0x99n))
  t.ok(isKnownCluster(etcd, 0n), 'a reply without one says nothing')
  t.notOk(accepts(store('b', 'upgraded')))
  t.notOk(accepts(store('m', 'moved', { revision: 10 })))
  t.ok(accepts(MOVED))
  const moved = { identity: MOVED, clusterId: 0x99n, revision: 20 }
  t.ok(isKnownCluster(moved, 0xe7n))
  t.notOk(isKnownCluster(moved, 0xe8n))
  t.end()
})
