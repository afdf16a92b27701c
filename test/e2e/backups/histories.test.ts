// A place can hold several histories: of a lost store, of its successor, and of a restored copy.
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { READY } from '../../harness/store/member.ts'
import { persistently, startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import {
  filesIn,
  keysOf,
  loseDisks,
  restoreAlone,
  restoreMembers,
  startSaving,
  timeBetween,
  untilSaved,
} from './saved-changes.ts'

void test('a snapshot without changes wins over older changes of the same revision', async (t) => {
  const { place, store, save, ctl } = await startSaving(t)
  await ctl('role', 'add', 'former')
  await save('a')
  await store.member(0).end('SIGTERM')
  await store.member(0).launch('--backup-changes=0', '--backup-schedule=1s').says(READY)
  await ctl('role', 'delete', 'former')
  const { length } = filesIn(place, /\.db$/)
  await until('two more snapshots are taken', () => filesIn(place, /\.db$/).length > length + 1)
  const restored = await (await restoreAlone(t, place)).serve()
  const roles = await keelson(t, ['role', 'list', `--endpoints=${restored.endpoints.join()}`])
  t.match(roles, { code: 0, out: /^$/ })
})

void test('a restore does not choose between a store and an older copy of it that has run on', async (t) => {
  const { place, store, save } = await startSaving(t)
  const { dataDir } = store.member(0)
  await store.member(0).end('SIGTERM')
  cpSync(dataDir, `${dataDir}.copy`, { recursive: true })
  await store.start()
  for (const key of ['a', 'b', 'c']) await save(key)
  const { length } = filesIn(place, /\.db$/)
  await loseDisks([store.member(0)])
  cpSync(`${dataDir}.copy`, dataDir, { recursive: true })
  await wait(1000)
  await store.start()
  await until('the copy has a snapshot', () => filesIn(place, /\.db$/).length > length)
  await persistently(() => store.put(0, 'new', 'value'))
  await untilSaved(store)
  const refused = await restoreAlone(t, place)
  const [, end] = /revision fell .* ends at (\S+)/.exec(refused.err) ?? []
  t.equal(await keysOf(await (await restoreAlone(t, place, `--to=${end}`)).serve()), 'a,b,c')
  t.equal(await keysOf(await (await restoreAlone(t, place, '--to=1ms')).serve()), 'new')
})

void test('a restore does not choose between a cluster and its restored copy', async (t) => {
  const { place, store, save } = await startSaving(t)
  await save('shared')
  const [original = ''] = filesIn(place, /\.db$/)
  const drill = await (
    await restoreAlone(t, place)
  ).serve(`--backup-to=${place}`, '--backup-changes=100ms')
  await until('the copy has a snapshot', () => filesIn(place, /\.db$/).length > 1)
  await drill.put('of-drill', 'value')
  await wait(1500)
  await save('of-original')
  await store.member(0).end('SIGTERM')
  for (const flags of [[], ['--to=1ms']]) {
    t.match(await restoreAlone(t, place, ...flags), { code: 1, err: /two stores have saved/ })
  }
  const named = await restoreAlone(t, original, '--to=1ms')
  t.equal(await keysOf(await named.serve()), 'of-original,shared')
  t.match((await restoreAlone(t, original)).err, /changes after this snapshot are saved until/)
})

void test('a time between a lost cluster and its successor is refused with both ends', async (t) => {
  const { place, store, save } = await startSaving(t)
  await save('a')
  await loseDisks([store.member(0)])
  const between = await timeBetween()
  await wait(1000)
  await (await restoreAlone(t, place)).serve(`--backup-to=${place}`, '--backup-changes=100ms')
  await until('the successor has a snapshot', () => filesIn(place, /\.db$/).length > 1)
  const refused = await restoreAlone(t, place, `--to=${between}`)
  const ends = /lack the changes between (\S+) \(revision 2\) and (\S+) /.exec(refused.err) ?? []
  t.equal(ends.length, 3, refused.err)
  for (const end of ends.slice(1)) t.match(await restoreAlone(t, place, `--to=${end}`), { code: 0 })
})

void test('the command that a rewind from a lost store prints carries out its plan', async (t) => {
  const { place, store, save } = await startSaving(t)
  await save('/shop/a')
  await save('/shop/b')
  const then = await timeBetween()
  await save('later')
  await loseDisks([store.member(0)])
  const fresh = await startStore(t, 1)
  for (const key of ['x', 'y', 'z']) await fresh.put(0, key, 'value')
  const flags = [`--to=${then}`, `--from-backup=${place}`, `--endpoints=${fresh.member(0).url}`]
  const { out } = await keelson(t, ['rewind', '--prefix=/shop/', '--dry-run', ...flags])
  const printed = present(/To carry out this plan: keelson (.*)/.exec(out)?.[1])
  t.match(await keelson(t, printed.replaceAll("'", '').split(' ')), { code: 0 })
  t.same([...(await fresh.all(0, '/shop/')).keys()], ['/shop/a', '/shop/b'])
})

void test('a restored store can be verified, and a second restore lies above it', async (t) => {
  const { place, store, save, ctl } = await startSaving(t)
  const first = await save('a')
  t.match((await ctl('status')).err, 'would lose the last 0 s of changes.')
  await loseDisks([store.member(0)])
  await wait(1000)
  const restored = await (
    await restoreAlone(t, place)
  ).serve(`--backup-to=${place}`, '--backup-changes=100ms')
  await until('it has a snapshot', () => filesIn(place, /\.db$/).length > 1)
  const env = { ...process.env, ETCDCTL_ENDPOINTS: restored.endpoints.join() }
  let seen = 0
  for (const compacts of [false, true]) {
    seen = (await restored.put('b', 'value')).revision
    if (compacts) await restored.compact(seen)
    await until(
      'it is saved',
      () => filesIn(place, new RegExp(`\\.changes/.*-r${seen}-`)).length > 0,
    )
    const verified = await keelson(t, ['backup', 'verify', place], { env })
    t.match(verified, { code: 0, out: /read all 2 keys; its hash equals the store's/ })
  }
  const again = await (await restoreAlone(t, place, `--to=${first}`)).serve()
  t.ok((await again.put('c', 'value')).revision > seen + 1e8)
  const future = await restoreAlone(
    t,
    place,
    `--to=${new Date(Date.now() + 3_600_000).toISOString()}`,
  )
  t.match(future, { code: 1, err: /is in the future/ })
})

void test('the last member can be restored after the others have started', async (t) => {
  const place = join(temporaryDir(t), 'backups')
  const store = await startStore(t, 3, [`--backup-to=${place}`, '--backup-changes=100ms'])
  const { members } = store.processes
  await store.put(0, 'key', 'value')
  await untilSaved(store)
  const to = await timeBetween()
  await loseDisks(members)
  await wait(1000)
  const [printed] = await restoreMembers(t, members.slice(0, 2), [place, `--to=${to}`])
  await until('they have a snapshot', () => filesIn(place, /\.db$/).length > 1)
  const flags = present(/other members with (.*)/.exec(printed ?? '')?.[1]).split(' ')
  await restoreMembers(t, members.slice(2), [place, ...flags])
  t.equal(await persistently(() => store.value(2, 'key')), 'value')
})
