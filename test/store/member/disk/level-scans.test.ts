import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Level } from 'level'
import { test } from 'tap'
import { SILENT_LOG, type OrderedKeyValueDb } from '../../../../src/base/index.ts'
import { openStateStore } from '../../../../src/store/member/disk/checksummed-store.ts'
import { createLevelDisk } from '../../../../src/store/member/disk/level/level-disk.ts'
import { newFolder, NO_VALUE_FILES } from './disk-kinds.ts'
import { collect } from './fixture.ts'

const KEYS = 600
const VERSIONS = 4
const NO_SYNC = { sync: false }

const diskIn = (folder: string) => createLevelDisk(folder, SILENT_LOG, NO_VALUE_FILES)
const keyOf = (at: number) => Uint8Array.of(0x6b, at >> 8, at)

function put(store: OrderedKeyValueDb, at: number, version: number): Promise<void> {
  const value = new Uint8Array(20_000).fill(version)
  return store.batch([{ type: 'put', key: keyOf(at), value }], NO_SYNC)
}

function isNewest(store: OrderedKeyValueDb, at: number): boolean {
  try {
    return store.get(keyOf(at))?.[0] === VERSIONS
  } catch {
    return false
  }
}

/** Writes each key several times, as a member does its open page, until one reads wrong. */
async function findOutdated(store: OrderedKeyValueDb): Promise<number | undefined> {
  for (let at = 0; at < KEYS; at++) {
    // A member also writes a small record with each batch, which makes its tables overlap.
    await store.batch([{ type: 'del', key: Uint8Array.of(2) }], NO_SYNC)
    for (let version = 1; version <= VERSIONS; version++) await put(store, at, version)
    if (at % 20 < 19) continue
    for (let old = 0; old <= at; old++) if (!isNewest(store, old)) return old
  }
  return undefined
}

test('a get finds the newest value of a key that was overwritten during a snapshot', async (t) => {
  const store = await diskIn(newFolder()).open('state')
  store.snapshot()
  t.equal(await findOutdated(store), undefined)
  await store.close()
})

test('a get finds the newest value of a key that was overwritten during a scan', async (t) => {
  const store = await diskIn(newFolder()).open('state')
  await put(store, 0, 0)
  await store.scan({})[Symbol.asyncIterator]().next()
  t.equal(await findOutdated(store), undefined)
  await store.close()
})

test('a state puts the versions in order that an earlier release has left reversed', async (t) => {
  const disk = diskIn(newFolder())
  const store = await openStateStore(disk, 'state')
  // Those releases kept LevelDB's snapshot.
  const take = t.capture(Level.prototype, 'iterator', function (this: Level) {
    this.snapshot()
    return { close: async () => {} } as never
  })
  store.snapshot()
  take.restore()
  const outdated = await findOutdated(store)
  t.type(outdated, 'number', 'LevelDB still has the fault')
  await store.close()

  const next = await openStateStore(disk, 'state')
  t.ok(isNewest(next, outdated ?? 0))
  await next.close()
})

test('a scan of a part of a snapshot fails if it had to skip a table', async (t) => {
  const folder = newFolder()
  const filled = await diskIn(folder).open('state')
  for (let at = 0; at < KEYS; at++) await put(filled, at, 1)
  await filled.compact()
  await filled.close()

  const store = await diskIn(folder).open('state')
  const view = store.snapshot()
  const [first = ''] = readdirSync(join(folder, 'state')).filter((name) => name.endsWith('.ldb'))
  rmSync(join(folder, 'state', first))
  await t.rejects(collect(view.scan({ lt: keyOf(KEYS / 2) })), { code: 'damaged' })
  await store.close()
})
