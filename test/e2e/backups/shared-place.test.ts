// Stores with the same flags have the same cluster id. Their identity keeps their backups apart.
import { cpSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { test, type Test } from 'tap'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { launchLoneMember, startLoneMember } from '../../harness/store/lone-member.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { contents, reach, timeBetweenWrites } from '../past/set-up.ts'
import { mainOf, needsRelease } from '../promises/releases.ts'
import { filesIn, keysOf, restoreAlone, untilSavedAt } from './saved-changes.ts'

const SNAPSHOTS = /\.db$/
const saving = (place: string): string[] => [`--backup-to=${place}`, '--backup-changes=100ms']
const OFTEN = ['--backup-schedule=1s', '--backup-keep=1']

/** One member. All of them advertise the same peer URL, and so have the same cluster id. */
async function twin(t: Test) {
  const address = await freeAddress()
  const dataDir = join(temporaryDir(t), 'data')
  const peer = 'http://127.0.0.1:1'
  const same = ['--name=m', `--initial-advertise-peer-urls=${peer}`, `--initial-cluster=m=${peer}`]
  const store = reach(t, address.url)
  return {
    ...store,
    dataDir,
    launch: (flags: readonly string[]) => {
      return launchLoneMember(t, 'keelson', dataDir, address, [...same, ...flags])
    },
    start: async (flags: readonly string[], kind = 'keelson') => {
      return (await startLoneMember(t, kind, dataDir, address, [...same, ...flags])).program
    },
    save: async (key: string, value = 'value') => {
      const { revision } = await store.client.put(key, value)
      await untilSavedAt(address.url)
      return revision
    },
  }
}

function bytesOf(paths: readonly string[]): readonly Buffer[] {
  return paths.map((path) => readFileSync(path))
}

/** Resolves once retention has deleted a snapshot that is not among `others`. */
async function untilPruned(place: string, others: readonly string[] = []): Promise<void> {
  const seen = new Set<string>()
  await until('retention has deleted snapshots', () => {
    const own = filesIn(place, SNAPSHOTS).filter((path) => !others.includes(path))
    for (const path of own) seen.add(path)
    return seen.size > own.length + 1
  })
}

void test('two stores with one cluster id share a folder', async (t) => {
  const place = join(temporaryDir(t), 'backups')
  const a = await twin(t)
  const b = await twin(t)
  // A store is not founded beside the other's backups, so it gets the place later.
  await (await b.start([])).end('SIGTERM')
  await a.start(saving(place))
  await a.save('/app/db', 'A-1')
  await a.save('/app/only-a')
  const [ofA = ''] = filesIn(place, SNAPSHOTS)
  await (await b.start(saving(place))).says('also holds backups of the store')
  for (const value of ['B-1', 'B-2', 'B-3']) await b.save('/app/db', value)
  const ofB = present(filesIn(place, SNAPSHOTS).find((path) => path !== ofA))
  t.equal(basename(ofA).split('-')[1], basename(ofB).split('-')[1], 'the cluster ids are equal')
  const time = await timeBetweenWrites()
  await b.save('/app/db', 'B-4')
  for (const value of ['A-2', 'A-3']) await a.save('/app/db', value)
  await a.client.compact(await a.save('/app/db', 'A-4'))

  await t.test("a rewind puts back the store's own keys", async (t) => {
    for (const source of ['', ` --from-backup ${place}`]) {
      await a.client.put('/app/db', 'A-5')
      t.match(await a.ctl(`rewind --prefix /app/ --to ${time} --yes${source}`), { code: 0 })
      t.same(await contents(a.client, '/app/'), ['/app/db=A-1', '/app/only-a=value'])
    }
    t.match(await a.ctl(`get /app/db --at ${time} --from-backup ${ofB}`), {
      out: '/app/db\nB-3\n',
      err: 'and not of the store that answers',
    })
  })

  await t.test("verification proves the store's own backup", async (t) => {
    for (const [{ url }, own, other] of [
      [a, ofA, ofB],
      [b, ofB, ofA],
    ] as const) {
      const env = { ...process.env, ETCDCTL_ENDPOINTS: url }
      const { code, out } = await keelson(t, ['backup', 'verify', place], { env })
      t.match({ code, out }, { code: 0, out: /its hash equals the store's/ })
      t.same(
        [own, other].map((path) => out.includes(basename(path))),
        [true, false],
      )
    }
  })

  await t.test('a restore refuses, and each choice that it names works', async (t) => {
    for (const [flags, ...wanted] of [
      [[], 'A-1', 'B-4'],
      [[`--to=${time}`], 'A-1', 'B-3'],
    ] as const) {
      const { code, err } = await restoreAlone(t, place, ...flags)
      t.match({ code, err }, { code: 1, err: 'holds backups of 2 unrelated stores' })
      const values: unknown[] = []
      for (const [, file = '', to] of err.matchAll(/name (\S+) --to ([^\s;]+)/g)) {
        const restored = await (await restoreAlone(t, file, `--to=${to}`)).serve()
        values.push((await restored.get('/app/db'))?.valueText)
      }
      t.same(values, wanted)
    }
  })
})

void test('a member that has lost its disk names its backups, and they stay', async (t) => {
  const place = join(temporaryDir(t), 'backups')
  const store = await twin(t)
  const lost = await store.start(saving(place))
  await untilSavedAt(store.url)
  await store.save('precious')
  await lost.end('SIGKILL')
  rmSync(store.dataDir, { recursive: true })
  const files = filesIn(place, /\.db$|\.chain$|\.changes\/\d/)
  const before = bytesOf(files)
  const [snapshot = ''] = filesIn(place, SNAPSHOTS)

  const refused = store.launch([...saving(place), ...OFTEN])
  await refused.says(`the newest of which is ${basename(snapshot)}`)
  await refused.says(`keelson snapshot restore ${place}`)
  t.equal((await refused.exited).code, 1)

  // The store is founded all the same if its place is away at that moment.
  await (await store.start([])).end('SIGTERM')
  await (await store.start([...saving(place), ...OFTEN])).says('also holds backups of the store')
  for (const key of ['a', 'b', 'c']) await store.client.put(key, 'new')
  await untilPruned(place, [snapshot])
  t.same(bytesOf(files), before)
  t.equal(await keysOf(await (await restoreAlone(t, snapshot, '--to=2')).serve()), 'precious')
})

void test('a store whose disk is set back keeps the backup of what it has lost', async (t) => {
  const place = join(temporaryDir(t), 'backups')
  const copy = join(temporaryDir(t), 'copy')
  const store = await twin(t)
  const first = await store.start(saving(place))
  await untilSavedAt(store.url)
  await store.save('a')
  await first.end('SIGTERM')
  cpSync(store.dataDir, copy, { recursive: true })
  const second = await store.start(saving(place))
  await store.save('b')
  const last = await store.save('c')
  await second.end('SIGKILL')
  const [snapshot = ''] = filesIn(place, SNAPSHOTS)
  rmSync(store.dataDir, { recursive: true })
  cpSync(copy, store.dataDir, { recursive: true })
  await store.start([...saving(place), ...OFTEN])
  await until('it has a new snapshot', () =>
    filesIn(place, SNAPSHOTS).some((one) => one !== snapshot),
  )
  for (const key of ['x', 'y', 'z']) await store.client.put(key, 'new')
  await untilPruned(place, [snapshot])
  t.equal(await keysOf(await (await restoreAlone(t, snapshot, `--to=${last}`)).serve()), 'a,b,c')
})

void test("a restored store reads its parent's backups only up to the parting", async (t) => {
  const place = join(temporaryDir(t), 'backups')
  const parent = await twin(t)
  const program = await parent.start(saving(place))
  await untilSavedAt(parent.url)
  const early = await parent.save('/a', 'early')
  await parent.save('/a', 'restored')
  const time = await timeBetweenWrites()
  const late = await parent.save('/a', 'late')
  await program.end('SIGKILL')
  const [ofParent = ''] = filesIn(place, SNAPSHOTS)
  const restored = await (
    await restoreAlone(t, place, `--to=${time}`)
  ).serve(...saving(place), ...OFTEN)
  await untilPruned(place, [ofParent])
  const { ctl } = reach(t, restored.endpoints.join())
  t.match(await ctl(`get /a --at ${early}`), { out: '/a\nearly\n' })
  t.match(await ctl(`get /a --at ${late}`), { code: 3, err: 'does not reach back that far' })
  t.match(await ctl(`get /a --at ${late} --from-backup ${place}`), { out: '/a\nlate\n' })
  await restored.put('/a', 'own')
  const { out } = await ctl('history --key /a --since 1')
  t.match(out, /early -> restored[^]*restored -> own/)
  t.notMatch(out, 'late')
})

void test(
  'an upgraded store reads and prunes its old backups',
  needsRelease('0.6.0'),
  async (t) => {
    const place = join(temporaryDir(t), 'backups')
    const store = await twin(t)
    const old = await store.start(saving(place), mainOf('0.6.0'))
    await untilSavedAt(store.url)
    const early = await store.save('/a', 'early')
    await old.end('SIGTERM')
    const [ofOld = ''] = filesIn(place, SNAPSHOTS)
    const upgraded = await store.start([
      ...saving(place),
      '--backup-schedule=1s',
      '--backup-keep=0',
    ])
    await until(
      'a backup names the store',
      () => filesIn(place, /-[\da-f]{16}-[\da-f]{16}-.*\.db$/).length > 0,
    )
    await store.client.compact(await store.save('/b'))
    t.match(await store.ctl(`get /a --at ${early}`), { out: '/a\nearly\n' })
    await upgraded.end('SIGTERM')
    t.equal(await keysOf(await (await restoreAlone(t, place)).serve()), '/a,/b')
    await store.start([...saving(place), ...OFTEN])
    await until('the old backup has expired', () => !filesIn(place, SNAPSHOTS).includes(ofOld))
  },
)
