// The continuous backup of one member: what a restore gives, and what it refuses.
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { connect, type Client } from '../../../src/client/index.ts'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { startUp } from '../../harness/up.ts'
import { present } from '../../harness/values.ts'
import {
  backupMetric,
  CHANGES,
  filesIn,
  keysOf,
  restoreAlone,
  startSaving,
  timeBetween,
  untilSaved,
} from './saved-changes.ts'

void test('a restore gives the keys, leases and users of any time or revision', async (t) => {
  const { place, store, client, save, ctl } = await startSaving(t)
  const first = await save('a')
  const lease = await store.grant(0, 600)
  await store.put(0, 'leased', 'value', lease)
  await ctl('user', 'add', 'alice:secret')
  const then = await timeBetween()
  await client.lease.revoke(lease)
  await ctl('user', 'delete', 'alice')
  await client.compact(await save('b'), { physical: true })
  await save('c')

  const newest = await (await restoreAlone(t, place)).serve()
  t.equal(await keysOf(newest), 'a,b,c')
  t.same(await newest.lease.list(), [])
  const early = await (await restoreAlone(t, place, `--to=${first}`)).serve()
  t.equal(await keysOf(early), 'a')
  const middle = await (await restoreAlone(t, place, `--to=${then}`)).serve()
  t.equal(await keysOf(middle), 'a,leased')
  t.same(await middle.lease.list(), [lease])
  const users = (one: Client) => keelson(t, ['user', 'list', `--endpoints=${one.endpoints.join()}`])
  t.same([(await users(middle)).out, (await users(newest)).out], ['alice\n', ''])

  const old = await restoreAlone(t, place, '--to=1d')
  t.match(old, { code: 1, err: /the oldest point that they have is 20\S+ \(revision 1\)/ })
  const late = await restoreAlone(t, place, '--to=1000')
  t.match(late, { code: 1, err: /do not reach revision 1000; they end at / })
  const local = await startUp(t, join(temporaryDir(t), 'up'), [
    '--no-objects',
    '--members=1',
    `--restore=${place}`,
  ])
  t.match((await keelson(t, ['get', 'c', `--endpoints=${local.endpoints.join()}`])).out, 'value')
})

void test('an idle store writes nothing, and a restart continues the same chain', async (t) => {
  const { place, store, save } = await startSaving(t)
  await save('a')
  const files = filesIn(place, /./)
  await store.member(0).end('SIGTERM')
  await store.start()
  t.equal(await backupMetric(store.member(0), 'unsaved_seconds'), 0, 'it knows that at once')
  await wait(500)
  t.same(filesIn(place, /./), files)
  await save('b')
  t.same([filesIn(place, /\.db$/).length, filesIn(place, CHANGES).length], [1, 2])
})

void test('a missing, damaged or foreign file is named, and never skipped', async (t) => {
  const { place, store, save } = await startSaving(t)
  const revisions = [await save('a'), await save('b'), await save('c')]
  await store.member(0).end('SIGTERM')
  const other = await startSaving(t)
  for (const key of ['x', 'y']) await other.save(key)
  const faults: Record<string, (file: string) => void> = {
    'is missing': (file) => rmSync(file),
    'is damaged': (file) => writeFileSync(file, readFileSync(file).fill(0, 200, 201).subarray(1)),
    'belongs to another backup': (file) => cpSync(present(filesIn(other.place, CHANGES)[1]), file),
  }
  for (const [fault, cause] of Object.entries(faults)) {
    const copy = join(temporaryDir(t), 'copy')
    cpSync(place, copy, { recursive: true })
    cause(present(filesIn(copy, CHANGES)[1]))
    const last = `the last point that can be restored is (\\S+) \\(revision ${revisions[0]}\\)`
    const said = new RegExp(`\\.changes/000002-\\S+ ${fault}; ${last}`)
    const refused = await restoreAlone(t, copy)
    t.match(refused, { code: 1, err: said }, fault)
    t.match(await keelson(t, ['backup', 'verify', copy]), { code: 1, out: said })
    t.match(await keelson(t, ['snapshot', 'list', copy, '--verify']), { code: 1, err: said })
    const allowed = await restoreAlone(t, copy, `--to=${said.exec(refused.err)?.[1]}`)
    t.equal(await keysOf(await allowed.serve()), 'a')
  }
})

void test('a restore refuses a place without its last file, or with a newer snapshot', async (t) => {
  const { place, store, save, ctl } = await startSaving(t)
  const first = await save('a')
  await save('b')
  await ctl('snapshot', 'save', join(place, 'manual.db'))
  await store.member(0).end('SIGTERM')
  t.match(await restoreAlone(t, place), { code: 0 }, 'the manual snapshot has nothing newer')
  rmSync(present(filesIn(place, CHANGES).at(-1)))
  const missing = new RegExp(`the last files of the backups are missing: .* add --to ${first}\\b`)
  t.match(await restoreAlone(t, place), { code: 1, err: missing })
  t.match(await keelson(t, ['backup', 'verify', place]), { code: 1, out: missing })
  rmSync(present(filesIn(place, /^head-/)[0]))
  t.match(await restoreAlone(t, place), { code: 1, err: /manual.db may be newer/ })
  t.equal(await keysOf(await (await restoreAlone(t, place, `--to=${first}`)).serve()), 'a')
})

void test('an older snapshot stands in for a lost one, and chains expire with theirs', async (t) => {
  const { place, store, save } = await startSaving(t, '--backup-schedule=1s', '--backup-keep=3')
  const [first] = filesIn(place, /\.db$/)
  let count = 0
  await until('the first backup has expired', async () => {
    await save(`key-${count++}`)
    return filesIn(place, /./).every((path) => !path.startsWith(present(first).slice(0, -3)))
  })
  await until('the newest snapshot has changes', async () => {
    await save(`key-${count++}`)
    await store.member(0).end('SIGTERM')
    const newest = present(filesIn(place, /\.db$/).at(-1)).slice(0, -3)
    if (filesIn(place, CHANGES).some((path) => path.startsWith(newest))) return true
    await store.start()
    return false
  })
  rmSync(present(filesIn(place, /\.db$/).at(-1)))
  const restored = await restoreAlone(t, place)
  t.match(restored.err, /is missing or empty; using an older snapshot and the changes since then/)
  t.equal((await keysOf(await restored.serve())).split(',').length, count)
  const verified = await keelson(t, ['backup', 'verify', place])
  t.match(verified, { code: 1, out: /^damaged, store, .* is missing or empty/ })
})

void test('writes go on while the place is absent, and the backup catches up', async (t) => {
  const { place, store, client, save } = await startSaving(t)
  await save('before')
  renameSync(place, `${place}.away`)
  writeFileSync(place, '')
  const { revision } = await client.put('during', 'value')
  await client.compact(revision)
  await until('the metrics show it', async () => {
    const read = (name: string) => backupMetric(store.member(0), name)
    return (await read('unsaved_seconds')) > 1 && (await read('failures_total')) > 0
  })
  rmSync(place)
  renameSync(`${place}.away`, place)
  await save('after')
  t.equal(
    await keysOf(await (await restoreAlone(t, place, `--to=${revision}`)).serve()),
    'before,during',
  )
})

void test('a backup stays shut for another password that is not UTF-8 either', async (t) => {
  const dir = temporaryDir(t)
  const [right, other] = [join(dir, 'right'), join(dir, 'other')]
  // Two Russian words in Windows-1251.
  writeFileSync(right, Buffer.from('efe0f0eeebfc0a', 'hex'))
  writeFileSync(other, Buffer.from('f1e5eaf0e5f20a', 'hex'))
  const flags = [`--backup-password-file=${right}`, '--backup-encrypt']
  const { place, store, save } = await startSaving(t, ...flags)
  await save('key')
  await store.member(0).end('SIGTERM')
  t.match(await restoreAlone(t, place, `--password-file=${other}`), { code: 1, err: /password/ })
  t.match(await restoreAlone(t, place, `--password-file=${right}`), { code: 0 })
})

void test('a password encrypts the changes and the snapshots, and can be changed', async (t) => {
  const dir = temporaryDir(t)
  const [old, fresh] = [join(dir, 'old'), join(dir, 'fresh')]
  writeFileSync(old, 'correct horse\n')
  writeFileSync(fresh, 'battery staple\n')
  const flags = [`--backup-password-file=${old}`, '--backup-schedule=3s']
  const { place, store, save } = await startSaving(t, ...flags)
  await save('first', 'a secret value')
  await until('a second snapshot has it', () => filesIn(place, /\.db$/).length > 1)
  await save('second', 'a secret value')
  await store.member(0).end('SIGTERM')
  const files = filesIn(place, /\.db$|\.chain|\.changes\/\d/)
  t.same(
    files.filter((file) => readFileSync(file).includes('secret')),
    [],
  )
  t.match(await restoreAlone(t, place), { code: 1, err: /encrypted; pass --password-file/ })
  t.match(await restoreAlone(t, place, `--password-file=${fresh}`), {
    code: 1,
    err: /password is wrong/,
  })
  t.match(await keelson(t, ['snapshot', 'list', place, '--verify']), { code: 0 })

  const change = ['backup', 'change-password', place, `--new-password-file=${fresh}`]
  const changed = await keelson(t, [...change, `--password-file=${old}`])
  t.match(changed, { code: 0, out: /the changes of \d backups and the snapshots of \d backups/ })
  t.match(await restoreAlone(t, place, `--password-file=${old}`), { code: 1 })
  const restored = await restoreAlone(t, place, `--password-file=${fresh}`)
  t.equal(await keysOf(await restored.serve()), 'first,second')

  const skip = ['openssl', 'etcdctl'].some((name) => !findProgram(name)) && 'NOT TRIED: no etcdctl'
  await t.test(
    'openssl makes an encrypted snapshot into one that etcd reads',
    { skip },
    async (t) => {
      const decrypt = 'openssl enc -d -aes-256-cbc -pbkdf2 -iter 600000 -pass "file:$2" -out "$3"'
      const [snapshot, plain] = [present(filesIn(place, /\.db$/).at(-1)), join(dir, 'plain.db')]
      await runProgram(['sh', '-c', `head -c -32 "$1" | ${decrypt}`, '-', snapshot, fresh, plain])
      await t.resolves(
        runProgram(['etcdctl', 'snapshot', 'restore', plain, `--data-dir=${dir}/etcd`]),
      )
    },
  )
})

void test('status offers the setting, and backup verify compares with the store', async (t) => {
  const dir = temporaryDir(t)
  const [data, place] = [join(dir, 'data'), join(dir, 'backups')]
  const flags = ['--no-objects', '--members=1', `--backup-to=${place}`]
  const says = (pattern: RegExp) =>
    until(`status says ${pattern}`, async () => {
      return pattern.test((await keelson(t, ['status', `--data-dir=${data}`, '-o', 'json'])).out)
    })
  const plain = await startUp(t, data, flags)
  await says(/--backup-changes 2s saves them too/)
  await plain.program.stop()
  const up = await startUp(t, data, [...flags, '--backup-changes=100ms'])
  const client = connect({ endpoints: up.endpoints })
  t.teardown(() => client.close())
  await says(/would lose the last 0 s of changes/)
  for (const key of ['a', 'b', 'a']) await client.put(key, 'value')
  await client.compact((await client.delete('b')).revision)
  const { revision } = await client.put('c', 'value')
  await says(/would lose the last 0 s of changes/)
  const verified = await keelson(t, ['backup', 'verify', place, `--data-dir=${data}`])
  const said = `keys; its hash equals the store's at revision ${revision}`
  t.match(verified, { code: 0, out: said })
})

void test('a compaction does not wait for the next interval', async (t) => {
  const place = join(temporaryDir(t), 'backups')
  const store = await startStore(t, 1, [`--backup-to=${place}`, '--backup-changes=1h'])
  const endpoints = `--endpoints=${store.member(0).url}`
  await until('there is a snapshot', () => filesIn(place, /\.db$/).length > 0)
  for (const key of ['a', 'b']) await store.put(0, key, 'value')
  const compacted = await keelson(t, [
    'compaction',
    '3',
    '--physical',
    '--command-timeout=60s',
    endpoints,
  ])
  t.match(compacted, { code: 0 })
  await untilSaved(store)
  const env = { ...process.env, ETCDCTL_ENDPOINTS: store.member(0).url }
  const verified = await keelson(t, ['backup', 'verify', place], { env })
  t.match(verified.out, "its hash equals the store's at revision 3")
})
