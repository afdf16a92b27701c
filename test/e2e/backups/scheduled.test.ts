import { copyFileSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { test } from 'tap'
import { originOf } from '../../../src/store/backup/archive/catalog.ts'
import { connect, prefix } from '../../../src/client/index.ts'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { readLog, type LogLine } from '../store/log-lines.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { present, text } from '../../harness/values.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { startUp } from '../../harness/up.ts'
import { backupMetric } from './saved-changes.ts'

const dir = temporaryDir(t)
const folder = join(dir, 'backups')
const copy = join(dir, 'under-load.db')
const flags = [`--backup-to=${folder}`, '--backup-schedule=1s', '--backup-keep=2']
const cluster = await startStore(t, 3, flags)
const MEMBERS = [0, 1, 2]

const logged = (at: number, message: string): readonly LogLine[] =>
  readLog(cluster.member(at).logFile).filter(({ msg }) => msg === message)
const saved = (at: number): string[] =>
  logged(at, 'saved a backup').map((line) => line['file'] as string)

const metric = (at: number, name: string) => backupMetric(cluster.member(at), name)

test('a backup under load has every write that was acknowledged before it began', async (t) => {
  const acknowledged = new Map<string, number>()
  const load = new AbortController()
  const writers = Array.from({ length: 6 }, async (_, writer) => {
    for (let count = 0; !load.signal.aborted; count++) {
      const key = `load/${writer}/${count}`
      await cluster.put(writer % 3, key, key.repeat(20))
      acknowledged.set(key, Date.now())
    }
  })
  await until('there is load', () => acknowledged.size > 100)
  const loaded = Date.now()
  const underLoad = (): string | undefined =>
    MEMBERS.flatMap(saved).find((name) => present(originOf(name)).time > loaded)
  await until('a backup is taken under load', () => underLoad() !== undefined)
  const name = present(underLoad())
  copyFileSync(join(folder, name), copy)
  load.abort()
  await Promise.all(writers)

  const up = await startUp(t, join(dir, 'new'), [
    '--no-objects',
    '--members=1',
    `--restore=${copy}`,
  ])
  const client = connect({ endpoints: up.endpoints })
  t.teardown(() => client.close())
  const { kvs } = await client.range(prefix('load/'))
  const restored = new Map(kvs.map(({ key, value }) => [text(key), text(value)]))
  const before = [...acknowledged].filter(([, time]) => time <= present(originOf(name)).time)
  const lost = before.filter(([key]) => restored.get(key) !== key.repeat(20))
  t.same(lost, [], `${before.length} writes before it, and ${acknowledged.size} in all`)
  t.ok(before.length > 100)
})

const skip = findProgram('etcdctl') === undefined && 'NOT TRIED: there is no etcdctl'
test('etcdctl snapshot restore accepts a scheduled backup', { skip }, async (t) => {
  await runProgram(['etcdctl', 'snapshot', 'restore', copy, `--data-dir=${join(dir, 'etcd')}`])
  t.same(readdirSync(join(dir, 'etcd/member/snap')).includes('db'), true)
})

test('only the leader takes scheduled backups, and the next leader continues them', async (t) => {
  const leader = await cluster.leader()
  await until('three backups are taken', () => saved(leader).length >= 3)
  const others = MEMBERS.filter((at) => at !== leader)
  t.same(others.flatMap(saved), [])
  t.equal(await metric(leader, 'interval_seconds'), 1)
  t.ok((await metric(leader, 'last_size_bytes')) > 10_000)
  for (const name of ['last_size_bytes', 'failures_total']) {
    t.equal(await metric(present(others[0]), name), 0, `a follower's ${name}`)
  }
  await cluster.member(leader).end('SIGKILL')
  await until('another member takes one', () => others.flatMap(saved).length > 0)
  t.same(
    others.filter((at) => saved(at).length > 0),
    [await cluster.leader()],
  )
  const times = MEMBERS.flatMap(saved).map((name) => originOf(name)?.time)
  t.equal(new Set(times).size, times.length, 'none is taken twice')
  const { kvs } = await cluster.get(present(others[0]), '\0', { rangeEnd: Uint8Array.of(0) })
  t.same(
    kvs.map(({ key }) => text(key)).filter((key) => !key.startsWith('load/')),
    [],
  )

  await cluster.start()
  const remembered = await metric(leader, 'last_success_timestamp_seconds')
  t.ok(remembered * 1000 >= present(originOf(present(saved(leader).at(-1)))).time, 'it is kept')
  t.equal(await metric(leader, 'last_size_bytes'), 0, 'a former leader shows no size')
})

test('a failing backup location is logged once per cause, and backups resume later', async (t) => {
  const leader = await cluster.leader()
  // Right after a backup, so that no job is running.
  const count = saved(leader).length
  await until('a backup is taken', () => saved(leader).length > count)
  renameSync(folder, `${folder}.away`)
  writeFileSync(folder, '')
  await until('it fails three times', async () => (await metric(leader, 'failures_total')) >= 3)
  const causes = logged(leader, 'the backup failed; retrying').map(({ error }) => error)
  t.match(causes.at(-1), /ENOTDIR/)
  t.equal(new Set(causes).size, causes.length)
  const follower = (leader + 1) % 3
  await cluster.member(follower).end('SIGKILL')
  await t.resolves(cluster.start(), 'a member starts all the same')
  t.match(logged(follower, 'this member cannot take backups'), [{ error: /EEXIST/ }])
  renameSync(folder, `${folder}.file`)
  const failed = saved(leader).length
  await until('it resumes', () => saved(leader).length > failed)
  await Promise.all(cluster.processes.members.map((member) => member.end('SIGTERM')))
  t.same(
    readdirSync(folder).filter((name) => !/^head-.*\.json$|\.db$/.test(name)),
    [],
    'no partial file stays',
  )
})

test('snapshot list shows what retention has kept, and finds a damaged file', async (t) => {
  const list = (...args: string[]) => keelson(t, ['snapshot', 'list', `${folder}.away`, ...args])
  const listed = JSON.parse((await list('-w=json')).out) as { name: string; location: string }[]
  t.ok(listed.length === 2 || listed.length === 3, 'two, and one more before it is verified')
  t.match(listed[0], { time: /^\d{4}-.*Z$/, size: Number, revision: Number, hasKeys: false })
  const { name, location } = present(listed.at(-1))
  writeFileSync(location, readFileSync(location).fill('x', 9000, 9001))
  const { code, out, err } = await list('--verify', '-w=table')
  t.match(out, new RegExp(`NAME .* STATUS[^]* ok [^]*${name} .* damaged`))
  t.match({ code, err }, { code: 1, err: /1 of \d backups are not intact/ })
})

test('the server refuses to start with an invalid backup flag', async (t) => {
  const to = `--backup-to=${dir}`
  const cases = [
    [['--backup-keep=3'], /--backup-keep needs --backup-to/],
    [[to, '--backup-schedule=daily'], /--backup-schedule: want an interval such as 6h/],
    [[to, '--backup-keys'], /--backup-keys needs the Kubernetes API/],
    [['--backup-to=gs://bucket'], /--backup-to: a backup location must be a folder or s3:/],
    [[`--backup-to=${copy}`], /--backup-to: EEXIST/],
    [['--backup-to=s3://bucket', '--backup-s3-endpoint=http://203.0.113.1'], /S3 needs AWS_ACCESS/],
  ] as const
  for (const [args, err] of cases) {
    const all = ['server', `--data-dir=${join(dir, 'never')}`, ...args]
    t.match(await keelson(t, all, { env: { HOME: dir } }), { code: 2, err }, args.join(' '))
  }
})
