import { mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import {
  equalBytes,
  loadRange,
  seededRandom,
  SILENT_LOG,
  type OrderedKeyValueDb,
} from '../../../../src/base/index.ts'
import { writeMirrored } from '../../../../src/store/member/disk/checksummed-file.ts'
import { IDENTITY, readIdentity } from '../../../../src/store/member/disk/data-dir.ts'
import { openStateStore } from '../../../../src/store/member/disk/checksummed-store.ts'
import { ValueFiles } from '../../../../src/store/member/disk/level/value-files.ts'
import { encodePointer } from '../../../../src/store/member/disk/values/pointer.ts'
import { createReadAhead } from '../../../../src/store/member/disk/values/read-ahead.ts'
import { VALUE_LIMITS } from '../../../../src/store/member/index.ts'
import { readMember } from '../../../../src/store/member/disk/migrations/format-4.ts'
import { readCut } from '../../../../src/store/member/disk/cut-marker.ts'
import { HEAD_KEY } from '../../../../src/store/raft/log/index.ts'
import { bytes, collect, del, noise } from './fixture.ts'
import { MemoryDisk } from '../../../../src/store/member/disk/memory/index.ts'
import { LevelFactory, newFolder, rushingClock } from './disk-kinds.ts'

const SYNC = { sync: true }
const VALUE = noise(10_000, 1)
const PAGE = noise(70_000, 2)
const FIRST_FILE = '000001.val'
const factory = new LevelFactory()

/** One batch of a log: a record of `value`, and the head. */
function append(store: OrderedKeyValueDb, at: number, value = VALUE): Promise<void> {
  const record = { type: 'put', key: bytes(`e${at}`), value } as const
  return store.batch([record, { type: 'put', key: HEAD_KEY, value: Uint8Array.of(at) }], SYNC)
}

function putPage(store: OrderedKeyValueDb, name: string, value = PAGE): Promise<void> {
  return store.batch([{ type: 'put', key: bytes(name), value }], { sync: false })
}

function change(file: string, edit: (content: Buffer) => unknown): void {
  const content = readFileSync(file)
  edit(content)
  writeFileSync(file, content)
}

function valueFiles(folder: string): readonly string[] {
  return readdirSync(folder).filter((name) => name.endsWith('.val'))
}

test('journal recovery tells torn writes, lost writes and corruption apart, as for the WAL', async (t) => {
  const running = await factory.make()
  const store = await running.open('log')
  const end = join(factory.folderOf(running), 'log', 'END')
  for (const at of [1, 2]) await append(store, at)
  const noteBefore = readFileSync(end)
  await append(store, 3)
  const size = readFileSync(join(factory.folderOf(running), 'log', FIRST_FILE)).length
  const third = (size / 3) * 2
  const flip = (at: number) => (file: string) =>
    change(file, (all) => all.writeUInt8(all.readUInt8(at) ^ 1, at))
  const zero = (from: number, to: number) => (file: string) =>
    change(file, (all) => all.fill(0, from, to))
  const shorten = (length: number) => (file: string) => truncateSync(file, length)
  const lost = { loss: 'the log has lost 1 of its synced writes' }
  const unsure = { loss: undefined }
  const cases = [
    ['a whole journal', () => {}, true, { head: 3, cut: undefined }],
    ['an unfinished frame', shorten(size - 9), false, { head: 2, cut: undefined }],
    ['an unfinished header', shorten(third + 5), false, { head: 2, cut: undefined }],
    ['a shortened acknowledged frame', shorten(size - 9), true, { head: 2, cut: lost }],
    ['a missing acknowledged frame', shorten(third), true, { head: 2, cut: lost }],
    ['zeros in the last frame', zero(size - 2000, size - 600), false, { head: 2, cut: unsure }],
    ['zeros for an acknowledged frame', zero(third, size), true, { head: 2, cut: lost }],
    ['a flipped bit in the last frame', flip(size - 9), true, 'damaged'],
    ['a flipped bit in the last header', flip(third + 13), true, 'damaged'],
    ['zeros in an earlier frame', zero(1024, 2048), true, 'damaged'],
    ['zeros in an earlier header', zero(0, 512), true, 'damaged'],
    [
      'a missing file',
      rmSync,
      true,
      { head: undefined, cut: { loss: lost.loss.replace('1', '3') } },
    ],
  ] as const
  for (const [name, harm, isAcknowledged, expected] of cases) {
    const disk = await factory.crash(running)
    const folder = join(factory.folderOf(disk), 'log')
    harm(join(folder, FIRST_FILE))
    if (!isAcknowledged) writeFileSync(join(folder, 'END'), noteBefore)
    if (expected === 'damaged') {
      await t.rejects(disk.open('log'), { code: 'damaged', message: /000001\.val/ }, name)
      continue
    }
    const next = await disk.open('log')
    t.strictSame({ head: next.get(HEAD_KEY)?.[0], cut: await readCut(disk) }, expected, name)
    await next.close()
  }
  await store.close()
})

test('journal frames that follow a lost LevelDB batch are not replayed', async (t) => {
  // The second batch goes to LevelDB.
  const factory = new LevelFactory(SILENT_LOG, {
    valueLimits: { ...VALUE_LIMITS, pendingWrites: 1 },
  })
  const running = await factory.make()
  const store = await running.open('log')
  const folder = join(factory.folderOf(running), 'log')
  const wal = readdirSync(folder).find((name) => name.endsWith('.log')) ?? ''
  await append(store, 1)
  const { length } = readFileSync(join(folder, wal))
  await append(store, 2, bytes('small'))
  await append(store, 3)
  const disk = await factory.crash(running)
  truncateSync(join(factory.folderOf(disk), 'log', wal), length)
  const next = await disk.open('log')
  t.strictSame([next.get(HEAD_KEY)?.[0], next.get(bytes('e3'))], [1, undefined])
  t.match(await readCut(disk), { loss: /lost 2 of/ })
  await Promise.all([store.close(), next.close()])
})

test('a corrupt, truncated or missing value file in the state store is detected', async (t) => {
  const running = await factory.make()
  const store = await openStateStore(running, 'state-1')
  await putPage(store, 'k1')
  const file = join('state-1', FIRST_FILE)
  for (const harm of [
    (path: string) => change(path, (all) => all.fill(0, 100, 104)),
    (path: string) => truncateSync(path, 5000),
    (path: string) => rmSync(path),
  ]) {
    const disk = await factory.crash(running)
    harm(join(factory.folderOf(disk), file))
    await t.rejects(openStateStore(disk, 'state-1'), { code: 'damaged' })
  }
  const path = join(factory.folderOf(running), file)
  change(path, (all) => all.fill(0, 100, 104))
  t.throws(() => store.get(bytes('k1')), { code: 'damaged' })
  await t.rejects(collect(store.scan({})), { code: 'damaged' })
  rmSync(path)
  await t.rejects(store.scrubFiles()[Symbol.asyncIterator]().next(), { message: /val: it is gone/ })
  await store.close()
})

test('a stored value that looks like a value-file pointer reads back unchanged', async (t) => {
  const disk = await factory.make()
  const value = encodePointer({ file: 1, offset: 0, length: 5 })
  for (const path of ['log', 'state-1']) {
    const store = await disk.open(path)
    await putPage(store, 'k', value)
    t.strictSame(store.get(bytes('k')), value)
    await store.close()
  }
})

test('value files are deleted only after snapshots release them, and keep no descriptor', async (t) => {
  const folder = newFolder()
  const disk = factory.at(folder)
  const names = Array.from({ length: 40 }, (_, at) => `k${at}`)
  for (const name of names) {
    // Each start begins a file.
    const opened = await disk.open('state-1')
    await putPage(opened, name)
    await opened.close()
  }
  const store = await disk.open('state-1')
  const descriptors = readdirSync('/dev/fd').length
  const readPart = store.partsOf?.(bytes('k0'))
  t.same(readPart?.(3, 10, new Uint8Array(10)), PAGE.slice(3, 13))
  const pinned = store.snapshot()
  await store.batch(names.map(del), SYNC)
  await store.compact()
  const get = await loadRange(pinned, {})
  t.ok(names.every((name) => equalBytes(get(bytes(name)) ?? VALUE, PAGE)))
  await pinned.close()
  await store.compact()
  t.strictSame(valueFiles(join(folder, 'state-1')), ['000041.val'])
  t.ok((await store.size()) < PAGE.length)
  t.equal(readPart?.(0, 10, new Uint8Array(10)).length, 0)
  t.ok(readdirSync('/dev/fd').length - descriptors < 3)
  await store.close()
})

test('value files take only a share of the descriptors that the process may have', async (t) => {
  const folder = newFolder()
  mkdirSync(folder, { recursive: true })
  const files = new ValueFiles(folder, true, () => 640)
  for (let file = 1; file <= 100; file++) writeFileSync(files.nameOf(file), 'value')
  const descriptors = readdirSync('/dev/fd').length
  for (let file = 1; file <= 100; file++) files.readNow({ file, offset: 0, length: 5 })
  t.equal(readdirSync('/dev/fd').length - descriptors, 40)
  await files.close()
})

test('a pass over a store prefetches each next value file once, when the folder is free', (t) => {
  const asked: number[] = []
  const prefetch = (file: number) => (asked.push(file) === 2 ? undefined : Promise.resolve())
  const readAhead = createReadAhead({ prefetch })
  for (const file of [1, 1, 5, 5, 5, 1, 2]) readAhead(file)
  t.strictSame(asked, [2, 6, 6, 3])
  t.end()
})

const LINUX = { skip: process.platform !== 'linux' && 'it needs /proc' }

void test('a prefetch reads a whole value file, and keeps no descriptor', LINUX, async (t) => {
  const folder = newFolder()
  mkdirSync(folder, { recursive: true })
  const files = new ValueFiles(folder, true)
  writeFileSync(files.nameOf(1), new Uint8Array(VALUE_LIMITS.fileBytes))
  const readBytes = () => Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))?.[1])
  const descriptors = readdirSync('/dev/fd').length
  const before = readBytes()
  const running = files.prefetch(1)
  t.equal(files.prefetch(1), undefined, 'only one runs at a time')
  await running
  await files.prefetch(2)
  t.ok(readBytes() - before >= VALUE_LIMITS.fileBytes)
  t.equal(readdirSync('/dev/fd').length, descriptors)
})

test('garbage in value files stays bounded even if every file holds a live value', async (t) => {
  const valueLimits = { valueBytes: 100, appendBytes: 100, fileBytes: 10_000, pendingWrites: 256 }
  const disk = new MemoryDisk({ clock: rushingClock(), random: seededRandom(1), valueLimits })
  const store = await disk.open('state-1')
  const valueOf = (at: number): Uint8Array => PAGE.subarray(at, at + 1000)
  for (let at = 0; at < 1000; at++) await putPage(store, at % 10 ? 'hot' : `k${at}`, valueOf(at))
  await store.releaseMemory()
  t.ok((await store.size()) < 1.5 * 101_000 + 4 * valueLimits.fileBytes)
  await store.compact()
  t.ok((await store.size()) < 1.1 * 101_000)
  const kept = Array.from({ length: 100 }, (_, at) => 10 * at)
  t.ok(kept.every((at) => equalBytes(store.get(bytes(`k${at}`)) ?? VALUE, valueOf(at))))
  await store.close()
})

test("a defragmentation waits for a short scan, such as the scrubber's, and finishes", async (t) => {
  const valueLimits = { valueBytes: 100, appendBytes: 100, fileBytes: 10_000, pendingWrites: 256 }
  const disk = new MemoryDisk({ clock: rushingClock(), random: seededRandom(1), valueLimits })
  const store = await disk.open('state-1')
  const value = PAGE.subarray(0, 1000)
  for (let at = 0; at < 200; at++) await putPage(store, at % 5 ? `k${at}` : 'hot', value)
  const before = await store.size()
  const scan = store.scan({ limit: 12 })[Symbol.asyncIterator]()
  await scan.next()
  const sizeAfter = store.compact().then(() => store.size())
  await wait(100)
  await scan.return?.()
  t.ok((await sizeAfter) < before - 2 * valueLimits.fileBytes)
  await store.close()
})

test('defragmentation uses almost no extra space while a snapshot pins the old value files', async (t) => {
  const valueLimits = { valueBytes: 100, appendBytes: 100, fileBytes: 10_000, pendingWrites: 256 }
  const disk = new MemoryDisk({ clock: rushingClock(), random: seededRandom(1), valueLimits })
  const store = await disk.open('state-1')
  const value = PAGE.subarray(0, 1000)
  for (let at = 0; at < 200; at++) await putPage(store, at % 5 ? `k${at}` : 'hot', value)
  const before = await store.size()
  const pinned = store.snapshot()
  await store.compact()
  t.ok((await store.size()) < before + 2 * valueLimits.fileBytes)
  await pinned.close()
  await store.releaseMemory()
  t.ok((await store.size()) < before - 2 * valueLimits.fileBytes, 'it goes on afterwards')
  await store.close()
})

test('a format 4 data directory is upgraded only after the old member process has stopped', async (t) => {
  const folder = newFolder()
  const older = factory.at(folder)
  await writeMirrored(older, IDENTITY, '{"format":4,"memberId":"1","clusterId":"2"}')
  const log = await older.open('log')
  await t.rejects(readMember(factory.at(folder)), { code: 'locked' })
  t.match(await readIdentity(older), { oldFormat: 4 })
  await log.close()
  await readMember(factory.at(folder))
  t.hasStrict(await readIdentity(older), { memberId: 1n, clusterId: 2n, oldFormat: undefined })
})
