import fs, { cpSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { aroundStore, SILENT_LOG } from '../../../../src/base/index.ts'
import { createLevelDisk } from '../../../../src/store/member/disk/level/level-disk.ts'
import { walFiles } from '../../../../src/store/member/disk/level/files.ts'
import type * as logEnd from '../../../../src/store/member/disk/level/log-end.ts'
import { forgetCut, readCut } from '../../../../src/store/member/disk/cut-marker.ts'
import { openRaftLog } from '../../../../src/store/raft/log/index.ts'
import { HEAD_KEY } from '../../../../src/store/raft/log/log-key.ts'
import { until } from '../../../harness/until.ts'
import { newFolder, NO_VALUE_FILES } from './disk-kinds.ts'
import { ofAnotherBoot } from './log-files.ts'

const hardState = { term: 3, vote: 1n, commit: 0 }
const noteOf = (folder: string): string => join(folder, 'log', 'END')

/** Appends an entry a batch; answers the length of the file and the note as each was reported. */
async function append(folder: string, indexes: readonly number[], term = 1) {
  const store = await createLevelDisk(folder, SILENT_LOG, NO_VALUE_FILES).open('log')
  const log = await openRaftLog(store, { path: 'log', snapshot: () => undefined })
  const [wal = ''] = await walFiles(join(folder, 'log'))
  const moments = []
  for (const index of indexes) {
    const entries = [{ type: 'normal', index, term, data: new Uint8Array(9).fill(1) } as const]
    await log.append([{ entries, hardState, snapshot: undefined, replies: [] }])
    moments.push({ length: statSync(wal).size, note: readFileSync(noteOf(folder)) })
  }
  await log.close()
  return { wal: basename(wal), moments }
}

const whole = newFolder()
await append(whole, [1])
const { wal, moments } = await append(whole, [2, 3])
const [second, third] = moments
if (second === undefined || third === undefined) throw new Error('two batches were written')

/** Opens a copy whose file has this length, beside this note. */
async function openWith(length: number, note: Uint8Array | undefined) {
  const folder = newFolder()
  cpSync(whole, folder, { recursive: true })
  truncateSync(join(folder, 'log', wal), length)
  if (note === undefined) rmSync(noteOf(folder))
  else writeFileSync(noteOf(folder), note)
  const disk = createLevelDisk(folder, SILENT_LOG)
  await (await disk.open('log')).close()
  return { disk, cut: await readCut(disk) }
}

test("S28: truncating the raft log's WAL at any synced byte is reported as lost writes", async (t) => {
  for (let length = 0; length < third.length; length++) {
    const lost = length < second.length ? 2 : 1
    const loss = `the log has lost ${lost} of its synced writes`
    t.same((await openWith(length, third.note)).cut, { loss }, `at ${length}`)
  }
})

const noBootId = process.platform !== 'linux' && 'only Linux names its boots'
test(
  'a WAL batch torn by a process kill is not treated as possible data loss',
  { skip: noBootId },
  async (t) => {
    for (const length of [second.length, second.length + 1, third.length - 1, third.length]) {
      t.notOk((await openWith(length, second.note)).cut, `at ${length}`)
    }
  },
)

test('with a stale or missing END marker, a torn WAL batch counts as possible data loss', async (t) => {
  const stale = ofAnotherBoot(second.note)
  t.strictSame((await openWith(third.length - 1, stale)).cut, { loss: undefined })
  t.notOk((await openWith(third.length, stale)).cut, 'a whole log is not doubted')
  for (const lost of [new Uint8Array(third.note.length), undefined]) {
    t.strictSame((await openWith(second.length, lost)).cut, { loss: undefined }, 'but without one')
  }
  t.ok((await openWith(second.length, ofAnotherBoot(third.note))).cut, 'any note shows a loss')
})

test('a detected loss of log writes stays recorded across reopens until it is cleared', async (t) => {
  const { disk } = await openWith(second.length, third.note)
  await (await disk.open('log')).close()
  t.ok(await readCut(disk))
  await forgetCut(disk)
  await (await disk.open('log')).close()
  t.notOk(await readCut(disk))
})

test('the loss of a log batch that overwrote newer raft entries is detected too', async (t) => {
  const folder = newFolder()
  await append(folder, [1], 2)
  truncateSync(join(folder, 'log', (await append(folder, [1], 1)).wal), 0)
  const disk = createLevelDisk(folder, SILENT_LOG)
  await (await disk.open('log')).close()
  t.match(await readCut(disk), { loss: 'lost 1 of' })
})

test('the END marker is written after its batch, and a failed marker sync stops all writes', async (t) => {
  let syncs = 0
  const fdatasync = (_: number, done: (error: Error) => void): void => {
    done(new Error('EIO'))
    syncs += 1
  }
  // The query loads a second copy of the module, which keeps the failing fdatasync.
  const copy = new URL(
    '../../../../src/store/member/disk/level/log-end.ts?failing',
    import.meta.url,
  )
  const original = fs.fdatasync
  Object.assign(fs, { fdatasync })
  syncBuiltinESMExports()
  const { readNotedEnd, withEndNote } = (await import(copy.href)) as typeof logEnd
  Object.assign(fs, { fdatasync: original })
  syncBuiltinESMExports()
  const folder = newFolder()
  const noted = () => readNotedEnd(folder)
  const inner = await createLevelDisk(folder, SILENT_LOG).open('inner')
  const slow = aroundStore(inner, {
    batch: async () => {
      await wait(10)
      t.match(await noted(), { batches: 0 })
    },
  })
  const store = await withEndNote(slow, folder, false)
  const batch = [{ type: 'put', key: HEAD_KEY, value: new Uint8Array(1) } as const]
  await store.batch(batch, { sync: true })
  t.match(await noted(), { batches: 1 })
  await until('the note is synced unasked', () => syncs > 0)
  await t.rejects(store.batch(batch, { sync: true }), /EIO/)
  await store.close()
})
