// Small batches overwrite the zeros with which a journal's file is filled ahead.
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { test } from 'tap'
import { DiskError, SILENT_LOG, type OrderedKeyValueDb } from '../../../../src/base/index.ts'
import { VALUE_LIMITS } from '../../../../src/store/member/index.ts'
import { readCut } from '../../../../src/store/member/disk/cut-marker.ts'
import { HEAD_KEY } from '../../../../src/store/raft/log/index.ts'
import { LevelFactory } from './disk-kinds.ts'
import { bytes, noise } from './fixture.ts'
import { journalEnd, ofAnotherBoot } from './log-files.ts'

const SECTOR = 512
const factory = new LevelFactory()

function append(store: OrderedKeyValueDb, at: number): Promise<void> {
  const record = { type: 'put', key: bytes(`e${at}`), value: noise(1200, at) } as const
  const head = { type: 'put', key: HEAD_KEY, value: Uint8Array.of(at) } as const
  return store.batch([record, head], { sync: true })
}

const running = await factory.make()
const store = await running.open('log')
const folder = join(factory.folderOf(running), 'log')
const appendAndLook = async (at: number) => {
  await append(store, at)
  const { file, end } = journalEnd(folder)
  return { end, size: statSync(file).size, note: readFileSync(join(folder, 'END')) }
}
const empty = readFileSync(join(folder, 'END'))
const first = await appendAndLook(1)
const second = await appendAndLook(2)
const third = await appendAndLook(3)
t.teardown(() => store.close())

/** What a start finds after a crash that left this note, and a journal that `edit` has changed. */
async function restart(note: Uint8Array, edit: (journal: Buffer) => Buffer, from = running) {
  const disk = await factory.crash(from)
  const copy = join(factory.folderOf(disk), 'log')
  const { file } = journalEnd(copy)
  writeFileSync(file, edit(readFileSync(file)))
  writeFileSync(join(copy, 'END'), note)
  try {
    const next = await disk.open('log')
    const head = next.get(HEAD_KEY)?.[0]
    await next.close()
    const cut = await readCut(disk)
    return `${head} ${cut === undefined ? 'sure' : (cut.loss ?? 'unsure')}`
  } catch (error) {
    if (error instanceof DiskError) return error.code
    throw error
  }
}

/** The starts of the sectors that the third frame lies in. */
const sectors = Array.from(
  { length: Math.ceil(third.end / SECTOR) - Math.floor(second.end / SECTOR) },
  (_, at) => (Math.floor(second.end / SECTOR) + at) * SECTOR,
)

test('the journal file is preallocated, so only the first small batch grows it', (t) => {
  t.ok(first.size > third.end)
  t.equal(third.size, first.size)
  t.end()
})

test('journal recovery handles any unwritten sectors in the last frame after a power loss', async (t) => {
  const all = 2 ** sectors.length - 1
  t.ok(sectors.length >= 3)
  for (let unwritten = 0; unwritten <= all; unwritten++) {
    const found = await restart(ofAnotherBoot(second.note), (journal) => {
      for (const [at, start] of sectors.entries()) {
        if (unwritten & (1 << at)) journal.fill(0, Math.max(start, second.end), start + SECTOR)
      }
      return journal
    })
    const expected = unwritten === 0 ? '3 sure' : unwritten === all ? '2 sure' : '2 unsure'
    t.equal(found, expected, `sectors ${unwritten.toString(2)}`)
  }
})

const noBootId = process.platform !== 'linux' && 'only Linux names its boots'
test(
  'a journal frame torn by a process kill is not treated as possible data loss',
  { skip: noBootId },
  async (t) => {
    for (const start of sectors.slice(1)) {
      t.equal(await restart(second.note, (journal) => journal.fill(0, start)), '2 sure')
    }
  },
)

test('acknowledged journal frames that were zeroed or truncated are reported as lost', async (t) => {
  const lost = (count: number): string =>
    `${3 - count} the log has lost ${count} of its synced writes`
  for (const note of [third.note, ofAnotherBoot(third.note)]) {
    for (const from of [first.end, ...sectors, second.end]) {
      const expected = lost(from < second.end ? 2 : 1)
      t.equal(await restart(note, (journal) => journal.fill(0, from)), expected, `zeros at ${from}`)
      t.equal(
        await restart(note, (journal) => journal.subarray(0, from)),
        expected,
        `cut at ${from}`,
      )
    }
  }
  t.equal(await restart(third.note, (journal) => journal.subarray(0, third.end)), '3 sure')
})

test('a zeroed first journal frame counts as possible loss, even if the END marker is stale', async (t) => {
  t.equal(await restart(ofAnotherBoot(empty), (journal) => journal.fill(0)), 'undefined unsure')
})

test("zeros over the journal's write position count as possible loss, even with a stale END marker", async (t) => {
  const disk = await factory.make()
  const store = await disk.open('log')
  const folder = join(factory.folderOf(disk), 'log')
  await append(store, 1)
  for await (const _ of store.scrubFiles());
  const cursor = journalEnd(folder).end
  const note = ofAnotherBoot(readFileSync(join(folder, 'END')))
  const zeroSectors = (journal: Buffer): Buffer => journal.fill(0, cursor - (cursor % SECTOR))
  t.equal(await restart(note, (journal) => journal, disk), '1 sure', 'the filling is no loss')
  await append(store, 2)
  t.equal(await restart(note, zeroSectors, disk), '1 unsure')
  await store.close()
})

test('a flipped bit in a journal frame, or zeros before a later frame, count as corruption', async (t) => {
  for (const at of [5, first.end + 100, second.end + 5, third.end - 9]) {
    const flip = (journal: Buffer): Buffer => journal.fill(journal.readUInt8(at) ^ 1, at, at + 1)
    t.equal(await restart(third.note, flip), 'damaged', `a bit at ${at}`)
  }
  const zeroSecond = (journal: Buffer): Buffer => journal.fill(0, first.end, second.end)
  t.equal(await restart(third.note, zeroSecond), 'damaged')
})

test('old journal files are deleted once their writes are in LevelDB', async (t) => {
  const valueLimits = { ...VALUE_LIMITS, fileBytes: 10_000 }
  const factory = new LevelFactory(SILENT_LOG, { valueLimits })
  const disk = await factory.make()
  const store = await disk.open('log')
  for (let at = 0; at < 100; at++) await append(store, at)
  await store.releaseMemory()
  const names = readdirSync(join(factory.folderOf(disk), 'log'))
  t.equal(names.filter((name) => name.endsWith('.val')).length, 1)
  const next = await (await factory.crash(disk)).open('log')
  for (const at of [0, 50, 99]) t.same(next.get(bytes(`e${at}`)), noise(1200, at))
  await Promise.all([store.close(), next.close()])
})

test('the scrubber replaces a journal file that was deleted while in use', async (t) => {
  const disk = await factory.make()
  const store = await disk.open('log')
  await append(store, 1)
  const { file } = journalEnd(join(factory.folderOf(disk), 'log'))
  rmSync(file)
  const mended = []
  for await (const one of store.scrubFiles()) if (one.isMended) mended.push(one.file)
  t.same(mended, [file])
  await append(store, 2)
  const crashed = await factory.crash(disk)
  const next = await crashed.open('log')
  t.same([next.get(bytes('e1')), next.get(bytes('e2'))], [noise(1200, 1), noise(1200, 2)])
  t.notOk(await readCut(crashed))
  await Promise.all([store.close(), next.close()])
})
