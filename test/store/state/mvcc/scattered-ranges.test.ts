import { test } from 'tap'
import { bytesToLatin1, latin1ToBytes, seededRandom } from '../../../../src/base/index.ts'
import { codec } from '../../../../src/proto/index.ts'
import {
  PlainRangeScan,
  PagedRangeReader,
  range,
  type RangeReplyKeyValue,
} from '../../../../src/store/state/mvcc/index.ts'
import { shuffled } from '../../../../src/verify/sim/draw.ts'
import { seedsOf } from '../../../harness/seeds.ts'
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
  wholeBytes = 0
  partReads = 0
  /** Changes each part that is read. */
  spoil = (part: Uint8Array): Uint8Array => part

  override get(key: Uint8Array) {
    const value = super.get(key)
    this.wholeReads += 1
    this.wholeBytes += value?.length ?? 0
    return value
  }

  partsOf(key: Uint8Array) {
    const value = super.get(key)
    if (value === undefined) return undefined
    return (start: number, length: number, into: Uint8Array) => {
      this.partReads += 1
      const part = this.spoil(value.slice(start, start + length))
      into.set(part)
      return into.subarray(0, part.length)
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
      kvs.push(...decoded(page.kvs))
      isLast = page.last
    }
    reader.release()
    return valuesOf(kvs)
  }
  return { backend, store, put, readers: { long, short: () => valuesOf(range(store, ALL).kvs) } }
}

function decoded(kvs: readonly RangeReplyKeyValue[]) {
  return replyCodec.decode(replyCodec.encode({ kvs })).kvs
}

function valuesOf(kvs: readonly RangeReplyKeyValue[]): string[] {
  return decoded(kvs).map(({ value }) => bytesToLatin1(value))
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

/** Its windows hold about 1,500 records, and its history has about 270 pages. */
function storeWithWindows(seed: number, backend = new PartedBackend(), cacheBytes = 50_000) {
  const keys = Array.from({ length: 8000 }, (_, at) => `key${String(at).padStart(4, '0')}`)
  const random = seededRandom(seed)
  const world = filledStore(shuffled(random, keys), backend, { ...PAGES, cacheBytes })
  const reads = (read: () => unknown) => {
    backend.wholeReads = backend.partReads = 0
    read()
    return backend.wholeReads + backend.partReads
  }
  return { ...world, keys, random, reads, old: keys.map((key) => `old ${key}`) }
}

test('a long range reads the records that share a page together', (t) => {
  for (const seed of seedsOf(t, 2)) {
    const withoutParts = Object.assign(new PartedBackend(), { partsOf: () => undefined })
    for (const backend of [new PartedBackend(), withoutParts]) {
      const { keys, old, readers, reads } = storeWithWindows(seed, backend)
      for (let round = 0; round < 2; round++) {
        const count = reads(() => t.strictSame(readers.long(), old))
        t.ok(count < keys.length / 2.5, `${count} reads of the disk`)
      }
    }
  }
  t.end()
})

test('a range that reads ahead returns no record that is damaged or short', (t) => {
  for (const seed of seedsOf(t, 2)) {
    const { backend, old, random, readers } = storeWithWindows(seed)
    const flip = (part: Uint8Array) => {
      const at = random.below(part.length)
      return part.with(at, (part[at] ?? 0) ^ 1)
    }
    for (const spoil of [flip, (part: Uint8Array) => part.subarray(0, -1)]) {
      backend.spoil = spoil
      backend.partReads = 0
      t.strictSame(readers.long(), old)
      t.ok(backend.partReads > 0)
    }
  }
  t.end()
})

for (const kind of ['stream', 'long range'] as const)
  test(`a ${kind} that reads ahead keeps its revision and limit beside writes and compactions`, (t) => {
    for (const seed of seedsOf(t, 3)) {
      const { backend, keys, put, random, store } = storeWithWindows(seed)
      const remove = (key: string) => {
        const request = { key: latin1ToBytes(key), rangeEnd: new Uint8Array(0), prevKv: false }
        store.deleteRange(request, new MemoryLeases([]))
      }
      for (const key of shuffled(random, keys).slice(4000)) put(key, key.repeat(random.below(8)))
      for (const key of shuffled(random, keys).slice(7000)) remove(key)
      const request = { ...ALL, limit: [0, 7000, 3000 + random.below(4000)][random.below(3)] ?? 0 }
      const wanted = range(store, request)
      const stream = new PagedRangeReader(store, request)
      const scan = new PlainRangeScan(store, request)
      while (!scan.measure(100));
      store.compact(store.revision)
      const kvs: RangeReplyKeyValue[] = []
      let end: { count: number; more: boolean } | undefined
      let rewritesAhead = 0
      while (end === undefined) {
        const keysMax = 1 + random.below(100)
        if (kind === 'stream') {
          const page = stream.next(keysMax, 1 + random.below(3000))
          kvs.push(...decoded(page.kvs))
          if (page.last) end = page
        } else {
          scan.next(kvs, keysMax, 1 + random.below(3000))
          if (scan.left === 0) end = scan
        }
        // The index knows only the size of a key's newest value, so older ones overflow a window.
        for (let write = 0; write < 5; write++) put(keys[random.below(keys.length)] ?? '', '')
        remove(keys[random.below(keys.length)] ?? '')
        const { isReadAhead, rewrites } = store.pages
        if (isReadAhead) store.compactStep(1000)
        rewritesAhead += store.pages.rewrites - rewrites
        if (rewritesAhead > 0 && random.below(50) === 0)
          (kind === 'stream' ? stream : scan).release()
        backend.flush()
      }
      t.ok(rewritesAhead > 0, 'pages were rewritten while windows were open')
      t.ok(Buffer.from(replyCodec.encode({ kvs })).equals(replyCodec.encode({ kvs: wanted.kvs })))
      t.match(end, { count: wanted.count, more: wanted.more })
    }
    t.end()
  })

test('one range at a time reads ahead, until it is released', (t) => {
  for (const seed of seedsOf(t, 1)) {
    const { keys, old, readers, reads, store } = storeWithWindows(seed)
    const stalled = new PagedRangeReader(store, ALL)
    for (let part = 0; part < 20; part++) stalled.next(100)
    t.ok(reads(() => t.strictSame(readers.long(), old)) > keys.length / 2)
    stalled.release()
    t.ok(reads(() => t.strictSame(readers.long(), old)) < keys.length / 2.5)
  }
  t.end()
})

test('a step of a range that reads ahead reads few bytes, however large its records are', (t) => {
  for (const seed of seedsOf(t, 1)) {
    const { backend, keys, put, random, store } = storeWithWindows(seed, undefined, 10_000_000)
    for (const key of shuffled(random, keys.slice(-30))) put(key, key.padEnd(300_000, '.'))
    backend.flush()
    const restarted = restoredStore(backend, { ...PAGES, cacheBytes: 10_000_000 })
    const reader = new PagedRangeReader(restarted, ALL)
    let mostBytes = 0
    for (let isLast = false; !isLast;) {
      backend.wholeBytes = 0
      isLast = reader.next(100, 100_000).last
      mostBytes = Math.max(mostBytes, backend.wholeBytes)
    }
    t.ok(restarted.pages.isReadAhead)
    t.ok(mostBytes < 1_000_000, `${mostBytes} bytes in one step`)
    const cached = new PagedRangeReader(store, ALL)
    range(store, ALL)
    while (!cached.next(100).last);
    t.notOk(store.pages.isReadAhead, 'a range over cached pages does not read ahead')
  }
  t.end()
})
