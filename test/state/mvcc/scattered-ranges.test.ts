import { test } from 'tap'
import { bytesToLatin1, latin1ToBytes, seededRandom } from '../../../src/base/index.ts'
import { codec } from '../../../src/proto/index.ts'
import { PagedRangeReader, range, type RangeReplyKeyValue } from '../../../src/state/mvcc/index.ts'
import { shuffled } from '../../../src/verify/sim/draw.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { MemoryBackend, MemoryLeases, restoredStore } from './memory-world.ts'

const KEYS = Array.from({ length: 2000 }, (_, at) => `key${String(at).padStart(4, '0')}`)
const PAGES = { pageBytes: 1000, cacheBytes: 4000 }
const ALL = codec('etcdserverpb.RangeRequest').decode(
  codec('etcdserverpb.RangeRequest').encode({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }),
)
const putCodec = codec('etcdserverpb.PutRequest')
const replyCodec = codec('etcdserverpb.RangeResponse')

/** Counts its reads. Like a value file, it reads parts from the place where a value once lay. */
class PartedBackend extends MemoryBackend {
  wholeReads = 0
  partReads = 0
  /** Changes each part that is read. */
  spoil = (part: Uint8Array): Uint8Array => part

  override get(key: Uint8Array) {
    this.wholeReads += 1
    return super.get(key)
  }

  partsOf(key: Uint8Array) {
    const value = super.get(key)
    if (value === undefined) return undefined
    return (start: number, length: number) => {
      this.partReads += 1
      return this.spoil(value.slice(start, start + length))
    }
  }
}

function filledStore(keys: readonly string[], backend = new PartedBackend(), pages = PAGES) {
  const store = restoredStore(backend, pages)
  const put = (key: string, value: string) => {
    const request = putCodec.encode({ key: latin1ToBytes(key), value: latin1ToBytes(value) })
    store.put(putCodec.decode(request), new MemoryLeases([]))
  }
  for (const key of keys) put(key, `old ${key}`)
  backend.flush()
  const long = () => {
    const kvs: RangeReplyKeyValue[] = []
    const reader = new PagedRangeReader(store, ALL)
    for (let isLast = false; !isLast;) {
      const page = reader.next(100)
      kvs.push(...page.kvs)
      isLast = page.last
    }
    return valuesOf(kvs)
  }
  return { backend, store, put, readers: { long, short: () => valuesOf(range(store, ALL).kvs) } }
}

function valuesOf(kvs: readonly RangeReplyKeyValue[]): string[] {
  return replyCodec.decode(replyCodec.encode({ kvs })).kvs.map(({ value }) => bytesToLatin1(value))
}

const OLD = KEYS.map((key) => `old ${key}`)

for (const kind of ['long', 'short'] as const) {
  test(`a ${kind} range over scattered keys reads each page only a few times`, (t) => {
    for (const seed of seedsOf(t, 2)) {
      const { backend, store, readers } = filledStore(shuffled(seededRandom(seed), KEYS))
      t.strictSame(readers[kind](), OLD)
      t.ok(backend.wholeReads < 2 * store.historyStats().pages, `${backend.wholeReads} reads`)
    }
    t.end()
  })

  test(`a ${kind} range over keys that were written in order reads no record singly`, (t) => {
    const { backend, readers } = filledStore(KEYS)
    for (let round = 0; round < 2; round++) t.strictSame(readers[kind](), OLD)
    t.equal(backend.partReads, 0)
    t.end()
  })

  test(`a ${kind} range returns no record that is damaged, short or outdated`, (t) => {
    for (const seed of seedsOf(t, 2)) {
      const random = seededRandom(seed)
      const { backend, store, put, readers } = filledStore(shuffled(random, KEYS))
      readers[kind]()
      const flip = (part: Uint8Array) => part.with(0, (part[0] ?? 0) ^ 1)
      for (const spoil of [flip, (part: Uint8Array) => part.subarray(1)]) {
        backend.spoil = spoil
        backend.partReads = 0
        t.strictSame(readers[kind](), OLD)
        t.ok(backend.partReads > 0, 'records were read singly')
      }
      backend.spoil = (part) => part
      const renewed = new Set(shuffled(random, KEYS).slice(0, KEYS.length / 2))
      for (const key of renewed) put(key, `new ${key}`)
      store.compact(store.revision)
      while (!store.compactStep(100));
      backend.flush()
      const wanted = KEYS.map((key) => `${renewed.has(key) ? 'new' : 'old'} ${key}`)
      for (let round = 0; round < 2; round++) t.strictSame(readers[kind](), wanted)
    }
    t.end()
  })
}

test('large records are read singly from the first range on, also after a restart', (t) => {
  for (const seed of seedsOf(t, 1)) {
    const random = seededRandom(seed)
    const keys = KEYS.slice(0, 400)
    const values = keys.map((key) => key.padEnd(3000, '.'))
    const pages = { pageBytes: 16_000, cacheBytes: 40_000 }
    const { backend, store, put, readers } = filledStore([], undefined, pages)
    const readsFewPages = (read: () => string[], when: string) => {
      backend.flush()
      backend.wholeReads = 0
      t.strictSame(read(), values, when)
      t.ok(backend.wholeReads < 15, `${when}: ${backend.wholeReads} of 80 pages were read whole`)
    }
    for (const key of shuffled(random, keys)) put(key, key.padEnd(3000, '.'))
    readsFewPages(readers.long, 'as written')
    for (const key of shuffled(random, keys).slice(200)) put(key, key.padEnd(3000, '.'))
    store.compact(store.revision)
    while (!store.compactStep(100));
    readsFewPages(readers.long, 'after a compaction')
    readsFewPages(filledStore([], backend, pages).readers.long, 'after a restart')
    const cached = filledStore([], backend, { ...pages, cacheBytes: 1e7 })
    cached.readers.short()
    backend.partReads = backend.wholeReads = 0
    t.strictSame(cached.readers.short(), values)
    t.equal(backend.partReads + backend.wholeReads, 0, 'a store that fits the cache is read once')
  }
  t.end()
})

test('a step of a compaction reads few pages, however large their records are', (t) => {
  const { backend, store, put } = filledStore([], undefined, { ...PAGES, pageBytes: 64 * 1024 })
  const keys = KEYS.slice(0, 200)
  const everyOther = keys.filter((_, at) => at % 2 === 0)
  for (const key of [...keys, ...everyOther]) put(key, key.padEnd(50_000, '.'))
  store.compact(store.revision)
  let mostReads = 0
  for (let isDone = false; !isDone;) {
    backend.wholeReads = 0
    isDone = store.compactStep(500)
    mostReads = Math.max(mostReads, backend.wholeReads)
  }
  t.ok(mostReads > 0 && mostReads <= 6, `${mostReads} pages of 200 kB in one step`)
  t.equal(store.historyStats().records, keys.length)
  t.end()
})
