import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import {
  aroundStore,
  bytesToLatin1,
  concatBytes,
  latin1ToBytes,
  loadRange,
  seededRandom,
  type DiskScanOptions,
  type DiskStoreReadView,
  type DiskWrite,
  type MemberDataDisk,
  type OrderedKeyValueDb,
  type Random,
} from '../../../src/base/index.ts'
import { openHistoryLast } from '../../../src/store/member/disk/history-last-store.ts'
import { openStateStore } from '../../../src/store/member/disk/checksummed-store.ts'
import { packRecord } from '../../../src/store/member/disk/snapshot-chunks.ts'
import { pageKey } from '../../../src/store/state/mvcc/history/history-page.ts'
import { MemoryDisk } from '../../../src/store/member/disk/memory/index.ts'
import { LevelFactory, rushingClock } from './disk/disk-kinds.ts'
import { oneOf } from '../state/mvcc/random-requests.ts'
import { seedsOf } from '../../harness/seeds.ts'

const POSITION = latin1ToBytes('aposition')
/** What a flush saves each time, and a rare one beside. */
const MARKS = [Uint8Array.of(0), POSITION, latin1ToBytes('aconf'), latin1ToBytes('aalarm')]
const OTHERS = ['K1', 'j1', 'l1', 'l2', 'm1', 'v'].map(latin1ToBytes)

test('the ordered store matches a plain map under random writes and crashes', async (t) => {
  for (const seed of seedsOf(t, 15)) {
    const random = seededRandom(seed)
    const disk = new MemoryDisk({ clock: rushingClock(), random })
    let store = await openHistoryLast(disk, 'state')
    // As it was after each batch that a crash may take with it.
    let past = [new Map<string, string>()]
    let main = 1
    for (let step = 0; step < 60; step++) {
      const now = new Map(past.at(-1))
      const writes: DiskWrite[] = []
      const pages = random.below(7)
      for (let at = 0; at < pages; at++) writes.push(put(pageKey({ main: main++, sub: 0 }), random))
      if (random.below(8) === 0) writes.push(put(pageKey({ main: main - 1, sub: 0 }), random))
      if (random.below(8) === 0) writes.push({ type: 'del', key: pageKey({ main: 1, sub: 0 }) })
      if (random.below(8) === 0) writes.push(put(oneOf(random, OTHERS), random))
      if (random.below(12) === 0) writes.push({ type: 'del', key: oneOf(random, MARKS) })
      for (const key of MARKS.slice(0, random.below(4))) writes.push(put(key, random))
      for (const write of writes) {
        if (write.type === 'del') now.delete(bytesToLatin1(write.key))
        else now.set(bytesToLatin1(write.key), bytesToLatin1(write.value))
      }
      const sync = random.below(4) === 0
      const pinned = store.snapshot()
      await store.batch(writes, { sync })
      t.match(await difference(pinned, past.at(-1), random), undefined, 'a snapshot stays')
      await pinned.close()
      past = sync ? [now] : [...past, now]
      t.equal(await difference(store, now, random), undefined, `seed ${seed}, step ${step}`)
      if (random.below(10) > 0) continue
      const crashes = random.below(2) === 0
      if (crashes) disk.crash(random)
      else await store.close()
      const found = new Map<string, string>()
      store = await openHistoryLast(disk, 'state', (key, value) => {
        t.notOk(found.has(bytesToLatin1(key)), 'each record is shown once')
        found.set(bytesToLatin1(key), bytesToLatin1(value))
      })
      const same = past.findLastIndex((each) => textOf(each) === textOf(found))
      t.ok(crashes ? same >= 0 : same === past.length - 1, `seed ${seed}, step ${step}, anew`)
      past = past.slice(0, same + 1)
    }
    await store.close()
  }
})

test('opening a state replaces its riders, also if a crash interrupts it', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    const random = seededRandom(seed)
    const disk = new MemoryDisk({ clock: rushingClock(), random })
    const wanted = new Map<string, string>()
    const want = (key: Uint8Array): Extract<DiskWrite, { type: 'put' }> => {
      const text = String(random.below(1e9))
      wanted.set(bytesToLatin1(key), text)
      return { type: 'put', key, value: latin1ToBytes(text) }
    }
    const old = await disk.open('state')
    await old.batch(MARKS.map(want), { sync: true })
    for (const last of [3, 6, 9]) {
      const pages = [last - 2, last - 1, last].map((main) => want(pageKey({ main, sub: 0 })))
      const key = concatBytes([pageKey({ main: last, sub: 0 }), Uint8Array.of(0)])
      const marks = MARKS.slice(0, 2).flatMap((mark) => packRecord(mark, want(mark).value))
      await old.batch([...pages, { type: 'put', key, value: concatBytes(marks) }], { sync: true })
    }
    await old.close()

    const crashing: MemberDataDisk = Object.create(disk)
    crashing.open = async (path, visit) => {
      const opened = await disk.open(path, visit)
      return aroundStore(opened, {
        batch: async (writes) => {
          await opened.batch(writes, { sync: false })
          disk.crash(random)
          throw new Error('crashed')
        },
        close: async () => {},
      })
    }
    await t.rejects(openHistoryLast(crashing, 'state'), /crashed/)

    const visited = new Map<string, string>()
    const store = await openHistoryLast(disk, 'state', (key, value) => {
      visited.set(bytesToLatin1(key), bytesToLatin1(value))
    })
    t.equal(textOf(visited), textOf(wanted), 'opening shows the newest marks, and no rider')
    t.equal(await difference(store, wanted, random), undefined, 'so do reads')
    await store.close()

    const plain = await disk.open('state')
    t.equal(await difference(plain, wanted, random), undefined, 'no rider is left')
    await plain.close()
  }
})

test('the state store writes history once, and gives LevelDB only pointers', async (t) => {
  const factory = new LevelFactory()
  const disk = await factory.make()
  const store = await openStateStore(disk, 'state-1')
  const value = new Uint8Array(16 * 1024).fill(7)
  const put = (key: Uint8Array): DiskWrite => ({ type: 'put', key, value })
  await store.batch([...OTHERS, POSITION].map(put), { sync: true })
  for (let main = 1; main < 4000; main += 40) {
    const pages = Array.from({ length: 40 }, (_, at) => put(pageKey({ main: main + at, sub: 0 })))
    await store.batch([...pages, put(POSITION)], { sync: false })
  }
  await store.close()
  const place = join(factory.folderOf(disk), 'state-1')
  const bytesOf = (kind: RegExp): number =>
    readdirSync(place)
      .filter((name) => kind.test(name))
      .reduce((sum, name) => sum + statSync(join(place, name)).size, 0)
  const history = 4000 * value.length
  t.ok(bytesOf(/\.val$/) < 1.05 * history)
  t.ok(bytesOf(/\.(ldb|log)$/) < 0.01 * history)
})

function put(key: Uint8Array, random: Random): DiskWrite {
  return { type: 'put', key, value: latin1ToBytes(String(random.below(1e9))) }
}

/** Where reads and the map differ, in words. */
async function difference(
  reads: DiskStoreReadView | OrderedKeyValueDb,
  map: ReadonlyMap<string, string> | undefined,
  random: Random,
): Promise<string | undefined> {
  const all = [...(map ?? [])].toSorted(([a], [b]) => (a < b ? -1 : 1))
  for (const key of [...MARKS, ...OTHERS, pageKey({ main: 3, sub: 0 })]) {
    const value = 'get' in reads ? reads.get(key) : (await loadRange(reads, { gte: key }))(key)
    if ((value && bytesToLatin1(value)) !== map?.get(bytesToLatin1(key))) return `get ${key.join()}`
  }
  const bound = (): Uint8Array =>
    oneOf(random, [...MARKS, ...OTHERS, pageKey({ main: 5, sub: 0 }), latin1ToBytes('k')])
  const gte = bound()
  const lt = bound()
  const limit = random.below(9)
  const reverse = random.below(2) === 0 && 'get' in reads
  const ranges: DiskScanOptions[] = [
    {},
    { gte, limit },
    { lt, reverse },
    { gte, lt },
    { limit, reverse },
  ]
  for (const range of ranges) {
    const found: string[] = []
    for await (const slice of reads.scan(range)) {
      if (slice.length === 0) return 'an empty slice'
      for (const record of slice) found.push(bytesToLatin1(concatBytes(record)))
    }
    const within = all.filter(
      ([key]) =>
        (range.gte === undefined || key >= bytesToLatin1(range.gte)) &&
        (range.lt === undefined || key < bytesToLatin1(range.lt)),
    )
    const wanted = (range.reverse === true ? within.toReversed() : within).slice(0, range.limit)
    if (found.join() !== wanted.map(([key, value]) => key + value).join()) {
      return `scan ${JSON.stringify(range)}`
    }
  }
  return undefined
}

function textOf(map: ReadonlyMap<string, string>): string {
  return JSON.stringify([...map].toSorted(([a], [b]) => (a < b ? -1 : 1)))
}
