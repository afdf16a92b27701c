import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, cpSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { prefix } from '../../../src/client/index.ts'
import {
  AlarmAction,
  AlarmType,
  CompareResult,
  CompareTarget,
  method,
} from '../../../src/proto/index.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { putOf } from '../../store/state/mvcc/requests.ts'
import { Etcdctl, etcdMissing } from '../../harness/etcdctl.ts'
import { freeAddress, freeAddresses, type MemberAddress } from '../../harness/store/address.ts'
import {
  launchLoneMember,
  startLoneMember,
  type ServingMember,
} from '../../harness/store/lone-member.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { fill, restoreFlags, storyOf } from './store-story.ts'

// Keelson starts on data directories that the etcd on the PATH has written.

const missing = etcdMissing()
if (missing !== undefined) console.error(`NO DIRECTORY OF A REAL ETCD IS ADOPTED: ${missing}`)
const withEtcd = { skip: missing ?? false }

const put = method('etcdserverpb.KV', 'Put')
const txn = method('etcdserverpb.KV', 'Txn')
const memberList = method('etcdserverpb.Cluster', 'MemberList')
const FAST_ELECTION = ['--heartbeat-interval=50', '--election-timeout=500']

test(
  "Keelson adopts a killed single-member etcd's data directory and replays its WAL",
  withEtcd,
  async (t) => {
    const root = temporaryDir(t)
    const dir = join(root, 'data')
    const walDir = join(root, 'wal')
    const database = join(dir, 'member', 'snap', 'db')
    const flags = [`--wal-dir=${walDir}`, ...FAST_ELECTION]
    const place = await freeAddress()
    const early = await startLoneMember(t, 'etcd', dir, place, flags)
    await fill(early, 70n)
    t.match(
      await refusal(t, dir, await freeAddress(), flags),
      /etcd is running on .*: stop it first/,
    )
    await early.program.stop()
    copyFileSync(database, join(root, 'early.db'))

    const etcd = await startLoneMember(t, 'etcd', dir, place, flags)
    const ctl = new Etcdctl(t, [place.url])
    await fill(etcd, 80n)
    await ctl.out(['txn'], 'version("large") > "0"\n\nput won yes\ndel large\n\nput won no\n\n')
    await ctl.out(['lease', 'revoke', '46'])
    for (const command of [
      'user add root:secret',
      'user grant-role root root',
      'user add app:first',
      'role add app',
      'role grant-permission app readwrite app/ --prefix',
      'user grant-role app app',
      'auth enable',
      '--user=app:first put app/allowed yes',
    ]) {
      await ctl.out(command.split(' '))
    }
    t.not((await ctl.run(['--user=app:first', 'put', 'denied', 'no'])).code, 0)
    await ctl.out(
      ['--user=root:secret', 'user', 'passwd', 'app', '--interactive=false'],
      'second\n',
    )
    await ctl.out(['--user=root:secret', 'auth', 'disable'])
    const story = await storyOf(etcd)
    const before = await etcd.channel.unary(memberList, {})
    await ctl.out(['auth', 'enable'])
    await etcd.program.end('SIGKILL')
    // As if etcd had committed nothing to its database in this run: all of it is only in the WAL.
    copyFileSync(join(root, 'early.db'), database)
    const etcdFiles = (): string[] => [join(dir, 'member', 'snap'), walDir].flatMap(fileHashes)
    const untouched = etcdFiles()

    t.match(await refusal(t, dir, place), /holds no WAL \(if etcd ran with --wal-dir/)
    const adopted = await startLoneMember(t, 'keelson', dir, place, flags)
    t.notMatch(adopted.program.stderr, /file is missing/, 'the start reports no damage')
    t.equal(await ctl.out(['--user=app:second', 'get', 'app/allowed']), 'app/allowed\nyes\n')
    t.match((await ctl.run(['--user=app:second', 'get', 'won'])).err, /permission denied/)
    await ctl.out(['--user=root:secret', 'auth', 'disable'])
    t.strictSame(await storyOf(adopted), story, 'the same revision, history, keys and leases')
    const after = await adopted.channel.unary(memberList, {})
    t.strictSame(after.members, before.members)
    t.equal(after.header?.clusterId, before.header?.clusterId)
    t.ok(Number(after.header?.raftTerm) > Number(before.header?.raftTerm), 'the term goes on')
    const { header } = await adopted.channel.unary(put, putOf({ key: 'by', value: 'keelson' }))
    t.equal(header?.revision, Number(story[0]) + 1, 'revisions go on')
    await adopted.program.end('SIGKILL')

    const again = await startLoneMember(t, 'keelson', dir, place)
    t.equal(await ctl.out(['get', 'by']), 'by\nkeelson\n', 'a restart does not adopt again')
    await again.program.stop()
    t.strictSame(etcdFiles(), untouched, "etcd's files are untouched")

    const rolledBack = await startLoneMember(t, 'etcd', dir, place, flags)
    await rolledBack.program.end('SIGKILL')
    t.match(await refusal(t, dir, place), /have changed since Keelson took the directory over/)
    rmSync(join(dir, 'member', 'snap'), { recursive: true })
    await startLoneMember(t, 'keelson', dir, place, flags)
    t.equal(await ctl.out(['get', 'by']), 'by\nkeelson\n', "without etcd's files it starts again")
  },
)

test(
  "after adoption, snapshot restore and status refuse etcd's stale database file",
  withEtcd,
  async (t) => {
    const dir = temporaryDir(t)
    const place = await freeAddress()
    const database = join(dir, 'member', 'snap', 'db')
    const restore = () =>
      keelson(t, [
        'snapshot',
        'restore',
        database,
        '--skip-hash-check',
        `--data-dir=${temporaryDir(t)}`,
      ])
    const status = () => keelson(t, ['status', `--endpoints=${place.url}`])
    await (await startLoneMember(t, 'etcd', dir, place, FAST_ELECTION)).program.stop()
    t.match(await restore(), { code: 0 }, 'before the adoption it is current')

    await startLoneMember(t, 'keelson', dir, place, FAST_ELECTION)
    for (const { code, err } of [
      await restore(),
      await keelson(t, ['snapshot', 'status', database]),
    ]) {
      t.not(code, 0)
      t.match(err, /is etcd's old file.*run keelson recover /)
    }
    t.match(await status(), { code: 0, err: /member.snap.db in the data directory is etcd's old/ })

    rmSync(join(dir, 'member', 'snap'), { recursive: true })
    t.match(await restore(), { err: /does not exist, because Keelson.*run keelson recover / })
    t.match(await status(), { code: 0, err: /^$/ })
  },
)

/** etcd then keeps its latest writes only in the WAL. */
const LATE_COMMITS = [...FAST_ELECTION, '--backend-batch-interval=10m']

const putOp = (key: string) => ({ requestPut: { key: Buffer.from(key) } })

test("adoption replays etcd transactions that exceed Keelson's limits", withEtcd, async (t) => {
  const dir = temporaryDir(t)
  const place = await freeAddress()
  const etcd = await startLoneMember(t, 'etcd', dir, place, [...LATE_COMMITS, '--max-txn-ops=1000'])
  for (let batch = 0; batch < 101; batch++) {
    const success = Array.from({ length: 1000 }, (_, at) => putOp(`k/${batch}/${at}`))
    await etcd.channel.unary(txn, { success })
  }
  const all = prefix('k/')
  const read = { requestRange: all }
  const isOld = { ...all, target: CompareTarget.MOD, result: CompareResult.LESS, modRevision: 1000 }
  await etcd.channel.unary(txn, {
    compare: [isOld, isOld, isOld],
    success: [putOp('acked/compare')],
  })
  await etcd.channel.unary(txn, { success: [read, read, read, putOp('acked/range')] })
  await etcd.program.end('SIGKILL')
  const { channel, program } = await startLoneMember(t, 'keelson', dir, place)
  t.notMatch(program.stderr, /"replayed-entries":[01],/, 'both were only in the WAL')
  const acked = await channel.unary(method('etcdserverpb.KV', 'Range'), prefix('acked/'))
  t.match(acked, { count: 2, header: { revision: 104 } })
})

test(
  'adoption refuses a WAL entry whose outcome depends on the etcd version',
  withEtcd,
  async (t) => {
    const dir = temporaryDir(t)
    const place = await freeAddress()
    const ctl = new Etcdctl(t, [place.url])
    const etcd = await startLoneMember(t, 'etcd', dir, place, LATE_COMMITS)
    const full = { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 1n }
    await etcd.channel.unary(method('etcdserverpb.Maintenance', 'Alarm'), full)
    const nested = { success: [{ requestTxn: { success: [putOp('nested')] } }] }
    await etcd.channel.unary(txn, nested).catch(() => undefined)
    const inEtcd = await ctl.out(['get', 'nested'])
    t.comment(`this etcd has ${inEtcd === '' ? 'refused' : 'applied'} the put`)
    await etcd.program.end('SIGKILL')
    t.match(await refusal(t, dir, place), /refuses entry \d+ of its WAL .* Start etcd/)

    const again = await startLoneMember(t, 'etcd', dir, place, FAST_ELECTION)
    await ctl.out(['alarm', 'disarm'])
    await ctl.out(['put', 'any', 'key'])
    await again.program.stop()
    await startLoneMember(t, 'keelson', dir, place)
    t.equal(await ctl.out(['get', 'nested']), inEtcd)
  },
)

test(
  'members that etcd restored form a Keelson cluster only if their snapshot is the same',
  withEtcd,
  async (t) => {
    const root = temporaryDir(t)
    const source = await startLoneMember(
      t,
      'etcd',
      join(root, 'source'),
      await freeAddress(),
      FAST_ELECTION,
    )
    const ctl = new Etcdctl(t, [source.url])
    await source.channel.unary(put, putOf({ key: 'a', value: 'older' }))
    await ctl.out(['snapshot', 'save', join(root, 'older.db')])
    await fill(source, 70n)
    await ctl.out(['snapshot', 'save', join(root, 'newer.db')])
    const story = await storyOf(source)
    await source.program.stop()

    const places = await freeAddresses(['a', 'b', 'stale'])
    // Since 3.6 only etcdutl restores.
    const tool = spawnSync('etcdutl', ['version']).status === 0 ? 'etcdutl' : 'etcdctl'
    for (const place of places) {
      const file = join(root, place.name === 'stale' ? 'older.db' : 'newer.db')
      const flags = restoreFlags(place, join(root, place.name))
      execFileSync(tool, ['snapshot', 'restore', file, ...flags], { stdio: 'ignore' })
    }
    const [a, b, stale] = places as [MemberAddress, MemberAddress, MemberAddress]
    const outsider = launchLoneMember(t, 'keelson', join(root, stale.name), stale)
    const members = await Promise.all(
      [a, b].map((at) => startLoneMember(t, 'keelson', join(root, at.name), at)),
    )
    for (const member of members) t.strictSame(await storyOf(member), story)
    await outsider.says('clusterMismatch')
    t.notMatch(
      outsider.stderr,
      'ready to serve client requests',
      'the other snapshot stays outside',
    )
  },
)

test(
  'adoption refuses a member of a multi-member etcd cluster, and suggests working commands',
  withEtcd,
  async (t) => {
    const root = temporaryDir(t)
    const [a, b] = (await freeAddresses(['a', 'b'])) as [MemberAddress, MemberAddress]
    // Raft snapshots are frequent, so the members are not in the WAL's entries alone.
    const start = (place: MemberAddress): Promise<ServingMember> =>
      startLoneMember(t, 'etcd', join(root, place.name), place, [
        '--snapshot-count=50',
        '--strict-reconfig-check=false',
      ])
    const [first, second] = await Promise.all([start(a), start(b)])
    await fill(first, 70n)
    const story = await storyOf(first)
    await first.program.stop()
    const text = await refusal(t, first.dataDir, a)
    t.match(text, /belongs to an etcd cluster of 2 members/)
    cpSync(first.dataDir, join(root, 'forced'), { recursive: true })

    const restarted = await start(a)
    const commands = Array.from(
      text.matchAll(/\\"keelson (.*?)\\"/g),
      ([, command = '']) => command,
    )
    t.equal(commands.length, 2)
    for (const command of commands) {
      const args = command.replace(/etcd\.db|NEW-DIR/g, (name) => join(root, name)).split(' ')
      t.match(await keelson(t, args), { code: 0 }, command)
    }

    const { header } = await second.channel.unary(memberList, {})
    await new Etcdctl(t, [a.url]).out(['member', 'remove', header?.memberId.toString(16) ?? ''])
    await restarted.program.end('SIGKILL')
    await second.program.stop()
    const shrunk = await startLoneMember(t, 'keelson', first.dataDir, a)
    t.strictSame(await storyOf(shrunk), story, 'once the other member is removed, it is adopted')
    await shrunk.program.stop()

    const forced = await startLoneMember(t, 'keelson', join(root, 'forced'), a, [
      '--force-new-cluster',
    ])
    t.strictSame(await storyOf(forced), story, '--force-new-cluster adopts it alone')
    t.equal((await forced.channel.unary(memberList, {})).members.length, 1)
  },
)

/** What Keelson logs when it refuses to start. */
async function refusal(
  t: Test,
  dir: string,
  place: MemberAddress,
  flags: readonly string[] = [],
): Promise<string> {
  const program = launchLoneMember(t, 'keelson', dir, place, flags)
  t.equal((await program.exited).code, 1)
  t.notMatch(program.stderr, '"level":"fatal"', 'after which a start script would erase the data')
  return program.stderr
}

function fileHashes(folder: string): string[] {
  const files = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile())
  return files
    .filter(({ name }) => name !== 'reserve')
    .map(({ name }) => {
      const hash = createHash('sha256').update(readFileSync(join(folder, name)))
      return `${name} ${hash.digest('hex')}`
    })
}
