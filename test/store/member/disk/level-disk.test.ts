import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test, type Test } from 'tap'
import {
  concatBytes,
  DiskError,
  latin1ToBytes,
  seededRandom,
  SILENT_LOG,
} from '../../../../src/base/index.ts'
import { createLevelDisk } from '../../../../src/store/member/disk/level/level-disk.ts'
import { levelError } from '../../../../src/store/member/disk/level/errors.ts'
import { checkLevelWal } from '../../../../src/store/member/disk/level/wal-check.ts'
import { readCut } from '../../../../src/store/member/disk/cut-marker.ts'
import { openStateStore } from '../../../../src/store/member/disk/checksummed-store.ts'
import { openRaftLog } from '../../../../src/store/raft/log/index.ts'
import { freshSeed } from '../../../harness/seeds.ts'
import { LevelFactory, newFolder, NO_VALUE_FILES, warningLog } from './disk-kinds.ts'
import { fragment, leftBehind, prefixOf, walBatch, withWal } from './wal-fixture.ts'
import type { LeftBehind } from './wal-fixture.ts'
import { tableFault } from '../../../../src/store/member/disk/level/format/table.ts'
import { inspectWal } from '../../../../src/store/member/disk/level/format/wal.ts'

const seed = freshSeed()
const ADVICE = /delete the data directory of this member/
const SYNC = { sync: true }
const LOG_OPTIONS = { path: 'log', snapshot: () => undefined }

test('a LevelDB WAL truncated at any byte reads as its complete batches plus a torn tail', async (t) => {
  const left = await leftBehind([10, 300, 0, 70_000, 32_700, 50, 5])
  const bytes = walOf(left)
  t.equal(inspectWal(bytes).verdict.type, 'whole')
  const random = seededRandom(seed)
  t.comment(`seed ${seed}`)
  const everywhere = Array.from({ length: 1000 }, () => random.below(bytes.length + 1))
  const nearEnds = left.ends.flatMap((end) => [end - 1, end, end + 1, end + 6, end + 7, end + 8])
  for (const length of [...everywhere, ...nearEnds].filter((at) => at <= bytes.length)) {
    const report = inspectWal(bytes.subarray(0, length))
    const batches = left.ends.filter((end) => end <= length).length
    const whole = batches === 0 ? 0 : (left.ends[batches - 1] ?? 0)
    if (report.batches !== batches) t.fail(`cut at ${length}: ${report.batches} batches`)
    const { verdict } = report
    // Up to six bytes at the end of a block are filling.
    if (verdict.type === 'whole') t.ok(length - whole < 7, `whole at ${length}`)
    else if (verdict.type === 'damaged') t.fail(`cut at ${length}: damaged`)
    else t.ok(verdict.offset - whole < 7 && verdict.offset + verdict.bytes === length)
  }
})

test('a zeroed last WAL batch is recorded as a possible loss of acknowledged writes', async (t) => {
  const left = await leftBehind([10, 300])
  const harmed = withWal(left, walOf(left).fill(0, left.ends[0]))
  const { found, warnings, isCut } = await openLeft(harmed, 2)
  t.match({ found, warnings, isCut }, { found: { count: 1 }, warnings: [{}], isCut: true })
  // The file after it was just begun.
  const two = withWal(left, walOf(left).fill(0, left.ends[0]))
  writeFileSync(join(two, 'log', '900000.log'), walOf(left).subarray(0, 9))
  t.match(await openLeft(two, 2), { found: { count: 1 }, isCut: true })
})

test('a LevelDB store with a truncated WAL opens with the intact batches and warns of a torn one', async (t) => {
  const left = await leftBehind([10, 300, 40_000, 5])
  const bytes = walOf(left)
  const [beforeLast = 0, last = 0] = left.ends.slice(-2)
  const random = seededRandom(seed)
  t.comment(`seed ${seed}`)
  const offsets = Array.from({ length: last - beforeLast + 1 }, (_, at) => beforeLast + at)
  for (let count = 0; count < 15; count++) offsets.push(random.below(beforeLast))
  for (const length of offsets) {
    const harmed = withWal(left, bytes.subarray(0, length))
    const { found, warnings, isCut } = await openLeft(harmed, 4)
    const expected = left.ends.filter((end) => end <= length).length
    t.strictSame(found, { count: expected, whole: true }, `cut at ${length}`)
    const torn = length > 0 && !left.ends.includes(length)
    t.equal(warnings.length, torn ? 1 : 0, `cut at ${length}: said once if it tore a batch`)
    t.equal(isCut, false, 'who was writing it has promised nothing')
    if (!torn) continue
    const { file, offset, bytes: cut } = warnings[0] ?? {}
    t.match(String(file), left.walName)
    t.equal(Number(offset) + Number(cut), length)
  }
})

test('a zeroed WAL sector is a torn write in the last batch, and corruption before it', async (t) => {
  const left = await leftBehind([1000, 3000, 1000, 3000])
  const bytes = walOf(left)
  const lastStart = left.ends[2] ?? 0
  for (let sector = 0; sector < bytes.length; sector += 512) {
    const harmed = new Uint8Array(bytes)
    harmed.fill(0, sector, sector + 512)
    const folder = withWal(left, harmed)
    if (sector >= lastStart) {
      const { found, warnings } = await openLeft(folder, 4)
      t.strictSame(found, { count: 3, whole: true }, `sector at ${sector}`)
      t.equal(warnings.length, 1)
    } else if (sector + 512 < lastStart) {
      const whole = left.ends.filter((end) => end <= sector).at(-1) ?? 0
      await refused(t, folder, left, whole)
    }
  }
  const { found, warnings } = await openLeft(
    withWal(left, concatBytes([bytes, new Uint8Array(4096)])),
    4,
  )
  t.strictSame(found, { count: 4, whole: true }, 'zeros after the last batch')
  t.match(warnings[0], { offset: bytes.length, bytes: 4096 })
})

test('a flipped bit in the middle of the WAL fails the open, naming the file and offset', async (t) => {
  const left = await leftBehind([10, 300, 70_000, 20, 20])
  const bytes = walOf(left)
  const beforeLast = left.ends[3] ?? 0
  const random = seededRandom(seed)
  t.comment(`seed ${seed}`)
  for (let count = 0; count < 300; count++) {
    const at = random.below(beforeLast)
    const harmed = new Uint8Array(bytes)
    harmed[at] = (harmed[at] ?? 0) ^ (1 << random.below(8))
    const { verdict } = inspectWal(harmed)
    // The filling at the end of a block holds nothing that could be lost.
    const filling = at % 32_768 > 32_768 - 7 && verdict.type === 'whole'
    if (verdict.type !== 'damaged' && !filling)
      t.fail(`seed ${seed}: flip at ${at} is ${verdict.type}`)
    if (count % 50 > 0 || verdict.type !== 'damaged') continue
    t.ok(verdict.offset <= at, 'what is named is at or before the flip')
    await refused(t, withWal(left, harmed), left, verdict.offset)
  }
})

test('a corrupted last WAL batch is fatal for the raft log, but only a torn tail for the state', async (t) => {
  const left = await leftBehind([1000, 300])
  const bytes = walOf(left)
  const start = left.ends[0] ?? 0
  for (let at = start; at < bytes.length; at++) {
    const harmed = new Uint8Array(bytes)
    harmed[at] = (harmed[at] ?? 0) ^ (1 << (at % 8))
    t.match(inspectWal(harmed).verdict, { type: 'torn', offset: start, how: 'changed' })
    if (at % 100 > 0) continue
    const folder = withWal(left, harmed)
    await refused(t, folder, left, start)
    t.match(await checkLevelWal(join(folder, 'log')), { offset: start })
  }
})

test('a last WAL batch with a corrupted length is not mistaken for an incomplete write', async (t) => {
  const left = await leftBehind([1000, 300])
  const start = left.ends[0] ?? 0
  for (let bit = 0; bit < 16; bit++) {
    const harmed = new Uint8Array(walOf(left))
    const at = start + 4 + (bit >> 3)
    harmed[at] = (harmed[at] ?? 0) ^ (1 << (bit % 8))
    t.match(inspectWal(harmed).verdict, { how: 'changed' }, `bit ${bit}`)
    const begun = concatBytes([harmed, walBatch(3, 1).subarray(0, 15)])
    t.match(inspectWal(begun).verdict, { how: 'changed' }, 'also where the next one was begun')
  }
  for (let byte = 1; byte < 256; byte++) {
    const foreign = walOf(left)
      .fill(byte, start)
      .subarray(0, start + 200)
    t.match(inspectWal(foreign).verdict, { how: 'changed' }, `a foreign block of ${byte}s`)
  }
})

test('a WAL header with a wrong checksum and length does not hide the batches after it', async (t) => {
  const first = walBatch(1, 1)
  const bytes = concatBytes([first, walBatch(2, 1), walBatch(3, 1)])
  bytes.fill(0x33, first.length, first.length + 6)
  t.match(inspectWal(bytes).verdict, { type: 'damaged', offset: first.length })
})

test('the WAL check reports missing batches within or between files as corruption', async (t) => {
  const cut = (bytes: Uint8Array): Uint8Array => bytes.subarray(0, bytes.length - 3)
  const part = new Uint8Array(40).fill(7)
  const a = walBatch(1, 3)
  const b = walBatch(4, 1)
  const c = walBatch(5, 2)
  const cases: readonly (readonly [string, readonly Uint8Array[], string])[] = [
    ['one after the other', [concatBytes([a, b]), c], 'whole'],
    ['torn at the end', [a, concatBytes([b, cut(c)])], 'torn'],
    ['the first lacks its end', [a, c], 'damaged'],
    ['the first is torn', [concatBytes([a, cut(b)]), c], 'damaged'],
    ['the first is nothing but torn', [cut(a), b], 'damaged'],
    ['torn, replayed, and gone on from', [concatBytes([a, cut(b)]), walBatch(4, 2)], 'torn'],
    ['torn, and nothing after it', [concatBytes([a, cut(b)]), new Uint8Array(0)], 'torn'],
    ['batches missing within one', [concatBytes([a, c])], 'damaged'],
    ['a batch without its start', [concatBytes([a, fragment(4, b)])], 'damaged'],
    ['a batch without its end', [concatBytes([a, fragment(2, b), c])], 'damaged'],
    ['a batch that is too short', [concatBytes([a, fragment(1, b.subarray(0, 11))])], 'damaged'],
    [
      'later parts of a torn batch',
      [concatBytes([a, cut(fragment(2, part)), fragment(4, part)])],
      'torn',
    ],
  ]
  for (const [name, files, expected] of cases) {
    const folder = newFolder()
    writeFileSync(join(folder, 'CURRENT'), 'MANIFEST-000002\n')
    for (const [at, bytes] of files.entries())
      writeFileSync(join(folder, `00000${at + 8}.log`), bytes)
    const verdict = await checkLevelWal(folder).then(
      (torn) => (torn === undefined ? 'whole' : 'torn'),
      (error: unknown) => (error instanceof DiskError ? error.code : String(error)),
    )
    t.equal(verdict, expected, name)
  }
})

test('a flipped bit anywhere in an SSTable is detected before LevelDB reads it', async (t) => {
  const folder = newFolder()
  const disk = createLevelDisk(folder, warningLog().log)
  const store = await disk.open('log')
  for (let at = 0; at < 40; at++) {
    const value = new Uint8Array(1000).fill(at)
    await store.batch([{ type: 'put', key: Uint8Array.of(at), value }], { sync: true })
  }
  await store.compact()
  await store.close()
  const place = join(folder, 'log')
  const name = readdirSync(place).find((each) => each.endsWith('.ldb')) ?? ''
  const whole = readFileSync(join(place, name))
  t.equal(tableFault(whole), undefined)
  // The end has room that nobody reads.
  for (let at = 0; at < whole.length - 48; at++) {
    const harmed = new Uint8Array(whole)
    harmed[at] = (harmed[at] ?? 0) ^ (1 << (at % 8))
    if (tableFault(harmed) === undefined) t.fail(`a flip at ${at} is not found`)
    if (at % 5000 > 0) continue
    writeFileSync(join(place, name), harmed)
    await t.rejects(disk.open('log'), { code: 'damaged', message: ADVICE })
  }
  writeFileSync(join(place, name), whole)
  writeFileSync(join(place, '000999.ldb'), whole.subarray(0, 100))
  const again = await disk.open('log')
  t.equal(
    again.get(Uint8Array.of(7))?.length,
    1000,
    'what a crash left of a table is not looked at',
  )
  await again.close()
})

test('record checksums catch corruption that a LevelDB compaction has copied to a new table', async (t) => {
  const folder = newFolder()
  const disk = createLevelDisk(folder, SILENT_LOG, NO_VALUE_FILES)
  const state = await openStateStore(disk, 'state-1')
  const log = await openRaftLog(await disk.open('log'), LOG_OPTIONS)
  const marked = latin1ToBytes('marked'.repeat(1000))
  const key = (at: number): Uint8Array => Uint8Array.of(107, at)
  await state.batch([{ type: 'put', key: key(5), value: marked }], { sync: true })
  const entry = { type: 'normal', index: 1, term: 1, data: marked } as const
  const hardState = { term: 1, vote: 1n, commit: 1 }
  await log.append([{ entries: [entry], hardState, snapshot: undefined, replies: [] }])
  await state.close()
  await log.close()
  for (const path of ['state-1', 'log']) {
    const store = await disk.open(path)
    const place = join(folder, path)
    for (const name of readdirSync(place).filter((each) => each.endsWith('.ldb'))) {
      const bytes = readFileSync(join(place, name))
      bytes.write('M', bytes.indexOf('markedmarked') + 3000)
      writeFileSync(join(place, name), bytes)
    }
    // Its neighbours are written anew, and it with them.
    const around = [Uint8Array.of(0, 0), Uint8Array.of(0xfe)]
    await store.batch(
      around.map((each) => ({ type: 'put', key: each, value: each })),
      { sync: true },
    )
    await store.batch(
      around.map((each) => ({ type: 'del', key: each })),
      { sync: true },
    )
    await store.compact()
    await store.close()
  }
  const damaged = { code: 'damaged', message: /the record 6b05 is unreadable/ }
  await t.rejects(openStateStore(disk, 'state-1'), damaged)
  const store = await disk.open('log')
  await t.rejects(openRaftLog(store, LOG_OPTIONS), { code: 'damaged' })
  await store.close()
})

test('a large LevelDB batch yields to the event loop while it is built, and keeps write order', async (t) => {
  const store = await (await new LevelFactory().make()).open('log')
  let othersHadTheirs = false
  const value = new Uint8Array(1024 * 1024)
  const written = store.batch(
    [
      { type: 'put', key: Uint8Array.of(1), value },
      {
        type: 'put',
        key: Uint8Array.of(2),
        get value() {
          return Uint8Array.of(othersHadTheirs ? 1 : 0)
        },
      },
    ],
    { sync: false },
  )
  setImmediate(() => (othersHadTheirs = true))
  await Promise.all([
    written,
    store.batch([{ type: 'del', key: Uint8Array.of(1) }], { sync: true }),
  ])
  t.same(store.get(Uint8Array.of(2)), Uint8Array.of(1))
  t.equal(store.get(Uint8Array.of(1)), undefined, 'who comes later waits for all of it')
  await store.close()
})

test('a LevelDB store with a missing file fails to open as damaged', async (t) => {
  for (const lost of [/^CURRENT$/, /^MANIFEST/, /\.ldb$/, /\.log$/]) {
    const factory = new LevelFactory()
    const disk = await factory.make()
    // Closed and opened again, so that its records are in a table.
    const store = await disk.open('log')
    await store.batch([{ type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(2) }], {
      sync: true,
    })
    await store.close()
    await (await disk.open('log')).close()
    const log = join(factory.folderOf(disk), 'log')
    const names = readdirSync(log).filter((name) => lost.test(name))
    t.ok(names.length > 0, String(lost))
    for (const name of names) rmSync(join(log, name))
    await t.rejects(disk.open('log'), { code: 'damaged', message: ADVICE }, String(lost))
  }
})

test('a LevelDB manifest that lost its last edits is detected as damage', async (t) => {
  const factory = new LevelFactory()
  const disk = await factory.make()
  const store = await disk.open('log')
  const log = join(factory.folderOf(disk), 'log')
  const manifest = join(log, readdirSync(log).find((name) => name.startsWith('MANIFEST')) ?? '')
  const { length } = readFileSync(manifest)
  await store.batch([{ type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(2) }], SYNC)
  // A table takes the place of the first write-ahead file.
  await store.compact()
  await store.close()
  writeFileSync(manifest, readFileSync(manifest).fill(0, length))
  await t.rejects(disk.open('log'), { code: 'damaged', message: /000003\.log: it is gone/ })
})

test('a raft log with a torn WAL ends early, and fails to start if a lost entry was applied', async (t) => {
  const factory = new LevelFactory(SILENT_LOG, NO_VALUE_FILES)
  const disk = await factory.make()
  const log = await openRaftLog(await disk.open('log'), LOG_OPTIONS)
  for (const index of [1, 2, 3]) {
    const entry = { type: 'normal', index, term: 1, data: new Uint8Array(100) } as const
    const hardState = { term: 1, vote: 1n, commit: index - 1 }
    await log.append([{ entries: [entry], hardState, snapshot: undefined, replies: [] }])
  }
  const copy = factory.folderOf(await factory.crash(disk))
  const wal = readdirSync(join(copy, 'log')).find((name) => name.endsWith('.log')) ?? ''
  truncateSync(join(copy, 'log', wal), readFileSync(join(copy, 'log', wal)).length - 1)
  const { log: warnLog, warnings } = warningLog()
  const torn = await openRaftLog(await createLevelDisk(copy, warnLog).open('log'), LOG_OPTIONS)
  t.strictSame([torn.lastIndex(), torn.hardState().commit], [2, 1])
  t.equal(warnings.length, 1)
  const conf = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
  t.throws(() => torn.start({ applied: 3, conf }), { code: 'damaged' }, 'a lost entry was applied')
  await torn.close()
  await log.close()
})

test('opening a LevelDB directory that is in use fails with a locked error', async (t) => {
  const factory = new LevelFactory()
  const disk = await factory.make()
  const store = await disk.open('log')
  const other = factory.at(factory.folderOf(disk))
  await t.rejects(other.open('log'), { code: 'locked', message: /in use by another process/ })
  await store.close()
  await (await other.open('log')).close()
})

test('after one write fails for lack of space, a LevelDB store rejects all later writes', (t) => {
  const script = fileURLToPath(new URL('./fill-disk.ts', import.meta.url))
  const folder = newFolder()
  // Of files of 256 KiB; without what a test runner has its children load and write.
  const command = `ulimit -f 512; exec env -i '${process.execPath}' '${script}' '${folder}'`
  const { stdout, stderr, status } = spawnSync('sh', ['-c', command], { encoding: 'utf8' })
  t.equal(status, 0, stderr)
  const result = JSON.parse(stdout || '{}') as Record<string, unknown>
  t.match(result, {
    codes: ['io', 'io'],
    same: true,
    text: /the device failed at .*file too large/i,
  })
  t.ok(Number(result['written']) > 5, 'what fits is written')
  t.end()
})

test('LevelDB errors are mapped to messages that say what failed and what to do', (t) => {
  const coded = (code: string, message: string): Error =>
    Object.assign(new Error('Database failed to open'), {
      code: 'LEVEL_DATABASE_NOT_OPEN',
      cause: Object.assign(new Error(message), { code }),
    })
  const cases: readonly (readonly [Error, string, RegExp])[] = [
    [coded('LEVEL_LOCKED', 'IO error: lock /d/LOCK: already held'), 'locked', /stop that one/],
    [
      coded('LEVEL_CORRUPTION', 'Corruption: bad block'),
      'damaged',
      /\(Corruption: bad block\); with/,
    ],
    [new Error('IO error: /d/3.ldb: No such file or directory'), 'damaged', ADVICE],
    [coded('LEVEL_IO_ERROR', 'IO error: /d/3.ldb: No such file or directory'), 'damaged', ADVICE],
    [
      coded('LEVEL_IO_ERROR', 'IO error: /d/4.log: No space left on device'),
      'noSpace',
      /free some space/,
    ],
    [coded('LEVEL_IO_ERROR', 'IO error: /d/4.log: Input/output error'), 'io', /check it/],
    [Object.assign(new Error('ENOSPC: no space left'), { code: 'ENOSPC' }), 'noSpace', /free/],
    [Object.assign(new Error('EACCES: permission denied'), { code: 'EACCES' }), 'io', /EACCES/],
  ]
  for (const [error, code, message] of cases) t.match(levelError(error, '/d'), { code, message })
  const known = new DiskError('locked', 'as it is')
  t.equal(levelError(known, '/d'), known)
  t.end()
})

test('a store directory half removed by a crash is never listed, and is cleaned up later', async (t) => {
  const factory = new LevelFactory()
  const disk = await factory.make()
  const state = join(factory.folderOf(disk), 'state')
  mkdirSync(join(state, '1.removing'), { recursive: true })
  writeFileSync(join(state, '1.removing', 'CURRENT'), 'half')
  t.strictSame(await disk.list('state'), [])
  await (await disk.open('state/2')).close()
  t.strictSame(readdirSync(state), ['2'])
  t.throws(() => disk.writeFile('../outside', new Uint8Array(0)), /relative, of plain names/)
})

test(
  "releaseMemory unmaps all of a LevelDB store's files",
  { skip: process.platform !== 'linux' },
  async (t) => {
    const folder = newFolder()
    const store = await createLevelDisk(folder, warningLog().log).open('log')
    const value = new Uint8Array(1024 * 1024).fill(1)
    const keys = Array.from({ length: 24 }, (_, at) => Uint8Array.of(at))
    for (const key of keys) await store.batch([{ type: 'put', key, value }], { sync: false })
    // What is left to tidy up would be read again.
    await store.compact()
    const mapped = (): number => readFileSync('/proc/self/maps', 'utf8').split(folder).length - 1
    for await (const slice of store.scan({})) t.ok(slice.length > 0)
    t.ok(mapped() > 0, 'LevelDB maps what it reads')
    await store.releaseMemory()
    t.equal(mapped(), 0)
    await store.close()
  },
)

function walOf({ folder, walName }: LeftBehind): Uint8Array {
  return readFileSync(join(folder, 'log', walName))
}

async function openLeft(
  folder: string,
  batches: number,
): Promise<{
  found: ReturnType<typeof prefixOf>
  warnings: Record<string, unknown>[]
  isCut: boolean
}> {
  const { log, warnings } = warningLog()
  const disk = createLevelDisk(folder, log)
  const store = await disk.open('log')
  const found = prefixOf(store, batches)
  await store.close()
  const isCut = (await readCut(disk)) !== undefined
  rmSync(folder, { recursive: true })
  return { found, warnings, isCut }
}

async function refused(t: Test, folder: string, left: LeftBehind, offset: number): Promise<void> {
  const before = readdirSync(join(folder, 'log')).join()
  const error = await createLevelDisk(folder, warningLog().log)
    .open('log')
    .then(
      () => undefined,
      (reason: unknown) => reason,
    )
  t.match(error, {
    code: 'damaged',
    message: new RegExp(`${left.walName} is damaged at byte ${offset} `),
  })
  t.match(error, { message: ADVICE })
  t.equal(readdirSync(join(folder, 'log')).join(), before, 'nothing was touched')
}

test("the scrubber checks an open LevelDB store's files and repairs a damaged WAL", async (t) => {
  const folder = newFolder()
  const disk = createLevelDisk(folder, warningLog().log)
  let store = await disk.open('log')
  const value = new Uint8Array(1000).fill(7)
  for (const at of [1, 2]) await store.batch([{ type: 'put', key: Uint8Array.of(at), value }], SYNC)
  const fileOf = (kind: RegExp): string =>
    join(folder, 'log', readdirSync(join(folder, 'log')).find((each) => kind.test(each)) ?? '')
  const flip = (kind: RegExp): void => {
    const bytes = readFileSync(fileOf(kind))
    bytes[10] = (bytes[10] ?? 0) ^ 0x40
    writeFileSync(fileOf(kind), bytes, { flag: 'r+' })
  }
  const mended = async (): Promise<number> => {
    let count = 0
    for await (const { isMended } of store.scrubFiles()) count += Number(isMended)
    return count
  }
  t.equal(await mended(), 0)
  flip(/\.log$/)
  t.same([await mended(), await mended()], [1, 0])
  rmSync(fileOf(/\.log$/))
  t.same([await mended(), await mended()], [1, 0], 'as after somebody has cleaned up logs')
  await store.close()
  store = await disk.open('log')
  t.same(store.get(Uint8Array.of(1)), value, 'nothing is lost')
  for (const kind of [/\.ldb$/, /^MANIFEST/, /^CURRENT$/]) {
    flip(kind)
    await t.rejects(mended(), { code: 'damaged' }, String(kind))
    flip(kind)
  }
  rmSync(fileOf(/\.ldb$/))
  await t.rejects(mended(), /it is gone/)
  await store.close()
})
