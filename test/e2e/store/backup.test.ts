import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { method } from '../../../src/proto/index.ts'
import { freshSeed } from '../../harness/seeds.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { putOf } from '../../store/state/mvcc/requests.ts'
import { etcdMissing, Etcdctl } from '../../harness/etcdctl.ts'
import { freeAddress, freeAddresses } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { fill, restoreFlags, storyOf } from './store-story.ts'

// Backups between Keelson and Debian's etcd, both ways: what one saves the other serves.

const put = method('etcdserverpb.KV', 'Put')
const snapshot = method('etcdserverpb.Maintenance', 'Snapshot')

async function keelsonOut(t: Test, args: readonly string[]): Promise<string> {
  const { code, err, out } = await keelson(t, args)
  t.equal(code, 0, `keelson ${args.join(' ')}: ${err}`)
  return out
}

const dir = temporaryDir(t)
const file = join(dir, 'keelson.db')
const first = await startLoneMember(t, 'keelson', join(dir, 'first'), await freeAddress())
await fill(first, 70n)
const story = await storyOf(first)

const missing = etcdMissing()
if (missing !== undefined) console.error(`NOT RESTORED BY ETCD: ${missing}`)

test(
  "etcd and Keelson each restore and serve the other's snapshots",
  { skip: missing ?? false },
  async (t) => {
    const ctl = new Etcdctl(t, [first.url])
    await ctl.out(['snapshot', 'save', file])
    const theirs = (await ctl.json(['snapshot', 'status', file])) as Record<string, unknown>
    const ours = JSON.parse(await keelsonOut(t, ['snapshot', 'status', file, '-w', 'json']))
    const { hash, revision, totalSize } = theirs
    const totalKey = story.filter((line) => / \d+\/\d+\/\d+/.test(line)).length
    t.match(ours, { hash, revision, totalSize, totalKey, version: '3.7.0' })

    const place = await freeAddress()
    const restored = join(dir, 'etcd')
    await ctl.out(['snapshot', 'restore', file, ...restoreFlags(place, restored)])
    const etcd = await startLoneMember(t, 'etcd', restored, place)
    t.strictSame(await storyOf(etcd), story, 'etcd serves what Keelson has saved')

    await fill(etcd, 80n)
    const later = await storyOf(etcd)
    const back = join(dir, 'etcd.db')
    const saved = await keelsonOut(t, ['snapshot', 'save', back, '--endpoints', etcd.url])
    t.match(saved, `Snapshot saved at ${back}`)
    const named = async (path: string) => (await keelson(t, ['snapshot', 'status', path])).err
    t.match(await named(file), /a snapshot of the store [\da-f]{16}/)
    t.equal(await named(back), '', "what etcd has written since is not that store's")
    await etcd.program.stop()
    for (const [name, source, flags] of [
      ['a snapshot', back, []],
      ['a copy of its database', join(restored, 'member/snap/db'), ['--skip-hash-check']],
    ] as const) {
      const there = await freeAddress()
      const dataDir = join(dir, name)
      const all = [...restoreFlags(there, dataDir), '--bump-revision=0', ...flags]
      await keelsonOut(t, ['snapshot', 'restore', source, ...all])
      const again = await startLoneMember(t, 'keelson', dataDir, there)
      t.strictSame(await storyOf(again), later, `Keelson serves ${name} of etcd`)
      await again.program.stop()
    }
  },
)

test(
  'users and roles survive a snapshot restore in etcd and in Keelson',
  { skip: missing ?? false },
  async (t) => {
    const home = await freeAddress()
    let member = await startLoneMember(t, 'keelson', join(dir, 'auth'), home)
    const open = new Etcdctl(t, [home.url])
    await open.out(['user', 'add', 'root:secret'])
    await open.out(['user', 'add', 'ann:pass'])
    for (const role of ['root', 'reader']) await open.out(['role', 'add', role])
    await open.out(['role', 'grant-permission', 'reader', '--prefix=true', 'read', 'public/'])
    await open.out(['user', 'grant-role', 'root', 'root'])
    await open.out(['user', 'grant-role', 'ann', 'reader'])
    await open.out(['put', 'public/a', 'one'])
    await open.out(['auth', 'enable'])
    const root = '--user=root:secret'
    let url = home.url
    for (const kind of ['etcd', 'keelson'] as const) {
      const backup = join(dir, `auth for ${kind}`)
      await new Etcdctl(t, [url]).out([root, 'snapshot', 'save', backup])
      await member.program.stop()
      const place = await freeAddress()
      const dataDir = join(dir, `auth of ${kind}`)
      const restore = ['snapshot', 'restore', backup, ...restoreFlags(place, dataDir)]
      if (kind === 'etcd') await open.out(restore)
      else await keelsonOut(t, restore)
      member = await startLoneMember(t, kind, dataDir, place)
      url = place.url
      const ctl = new Etcdctl(t, [url])
      t.equal(await ctl.out([root, 'user', 'list']), 'ann\nroot\n', kind)
      t.match(await ctl.out([root, 'role', 'get', 'reader']), 'public/')
      t.equal(await ctl.out(['--user=ann:pass', 'get', 'public/a']), 'public/a\none\n')
      t.match((await ctl.run(['--user=ann:pass', 'get', 'other'])).err, 'permission denied')
      t.match((await ctl.run(['--user=ann:wrong', 'get', 'public/a'])).err, 'invalid user ID')
    }
  },
)

test('the Snapshot RPC streams 32 KiB blobs and then a checksum, as etcd does', async (t) => {
  const stream = first.channel.stream(snapshot)
  stream.send({})
  stream.end()
  const replies = []
  for await (const reply of stream) replies.push(reply)
  const total = replies.reduce((sum, { blob }) => sum + blob.length, -32)
  let sent = 0
  for (const [at, { blob, header, remainingBytes, version }] of replies.entries()) {
    const isSum = at === replies.length - 1
    if (!isSum) sent += blob.length
    const bytes = isSum ? 32 : Math.min(32 * 1024, total - (sent - blob.length))
    t.strictSame(
      [blob.length, remainingBytes, version, header],
      [bytes, total - sent, '3.7.0', undefined],
    )
  }
})

test('a killed snapshot restore leaves no data that a member starts on, and can be rerun', async (t) => {
  const backup = join(dir, 'whole.db')
  await keelsonOut(t, ['snapshot', 'save', backup, '--endpoints', first.url])
  const place = await freeAddress()
  const dataDir = join(dir, 'restored')
  const wal = join(dir, 'fast-disk')
  const flags = [...restoreFlags(place, dataDir), `--wal-dir=${wal}`]
  const restore = ['snapshot', 'restore', backup, ...flags]
  const killed = startKeelson(t, restore)
  await until('a beginning', () => existsSync(dataDir) && readdirSync(dataDir).length > 0)
  await killed.end('SIGKILL')
  if (!existsSync(join(dataDir, 'member'))) {
    const server = ['server', `--data-dir=${dataDir}`, `--listen-peer-urls=${place.peer}`]
    t.match(await keelson(t, server), { code: 1, err: /run it again/ }, 'no empty member starts')
    t.match(await keelsonOut(t, restore), /^added member default=http:/, 'as etcdutl')
  }
  t.ok(existsSync(join(wal, 'log', 'CURRENT')), 'the log is where it shall be')
  const defrag = ['defrag', `--data-dir=${dataDir}`]
  t.match(await keelsonOut(t, defrag), /^finished defragmenting directory/)
  const found = await startLoneMember(t, 'keelson', dataDir, place)
  t.match(await keelson(t, defrag), { code: 1, err: /in use|locked|open/ }, 'it runs')
  const [revision, , ...rest] = await storyOf(found)
  t.strictSame(rest, story.slice(2), 'keys and leases are as they were')
  t.equal(Number(revision), Number(story[0]) + 1_000_000_000, 'behind all that clients have seen')
  t.match(await keelson(t, restore), { code: 1, err: /is not empty/ }, 'data is not written over')
})

test('a snapshot restore killed at a random moment is complete, or no member starts on it', async (t) => {
  const seed = freshSeed()
  t.comment(`seed ${seed} (SEED=${seed} repeats it)`)
  const random = seededRandom(seed)
  const backup = join(dir, 'again.db')
  await keelsonOut(t, ['snapshot', 'save', backup, '--endpoints', first.url])
  for (let round = 0; round < 6; round++) {
    const place = await freeAddress()
    const dataDir = join(dir, `killed-${round}`)
    const restore = ['snapshot', 'restore', backup, ...restoreFlags(place, dataDir)]
    const killed = startKeelson(t, restore)
    await until('a beginning', () => existsSync(dataDir) && readdirSync(dataDir).length > 0)
    // It takes as long as that where little else runs; then it may have ended by itself.
    await wait(random.below(60))
    await killed.end('SIGKILL')
    const isWhole = existsSync(join(dataDir, 'member'))
    if (!isWhole) {
      const server = ['server', `--data-dir=${dataDir}`, `--listen-peer-urls=${place.peer}`]
      t.match(await keelson(t, server), { code: 1, err: /run it again/ }, 'no empty member starts')
      await keelsonOut(t, restore)
    }
    const found = await startLoneMember(t, 'keelson', dataDir, place)
    const [revision, , ...rest] = await storyOf(found)
    t.strictSame(rest, story.slice(2), `round ${round}, ${isWhole ? 'whole' : 'again'}`)
    t.equal(Number(revision), Number(story[0]) + 1_000_000_000, 'behind all that was seen')
    t.match(await keelson(t, restore), { code: 1, err: /is not empty/ }, 'nothing is written over')
    await found.program.end('SIGKILL')
  }
})

test('members restored from one snapshot form a cluster and reject one from another snapshot', async (t) => {
  const backup = join(dir, 'one.db')
  const other = join(dir, 'other.db')
  await keelsonOut(t, ['snapshot', 'save', backup, '--endpoints', first.url])
  await first.channel.unary(put, putOf({ key: 'later', value: '' }))
  await keelsonOut(t, ['snapshot', 'save', other, '--endpoints', first.url])
  const places = await freeAddresses(['m1', 'm2', 'm3'])
  const served = places.map(async (place, at) => {
    const dataDir = join(dir, place.name)
    const source = at === 2 ? other : backup
    await keelsonOut(t, ['snapshot', 'restore', source, ...restoreFlags(place, dataDir)])
    if (at < 2) return startLoneMember(t, 'keelson', dataDir, place)
    const flags = ['server', ...restoreFlags(place, dataDir), `--listen-peer-urls=${place.peer}`]
    const stranger = startKeelson(t, flags)
    await stranger.says('rejected a peer: clusterMismatch')
    return undefined
  })
  for (const member of await Promise.all(served)) {
    if (member === undefined) continue
    const [, , ...rest] = await storyOf(member)
    t.strictSame(rest, story.slice(2))
  }
})

test('snapshot restore rejects a damaged or truncated file with a clear error', async (t) => {
  const backup = join(dir, 'sound.db')
  await keelsonOut(t, ['snapshot', 'save', backup, '--endpoints', first.url])
  const bytes = readFileSync(backup)
  const damaged = Buffer.from(bytes)
  damaged[20_000] = (damaged[20_000] ?? 0) ^ 1
  for (const [name, content, error] of [
    ['damaged', damaged, /^Error: expected sha256 \w{64}, got \w{64}: .* is damaged/],
    ['cut', bytes.subarray(0, -32), /has no checksum, so it is truncated/],
    ['text', Buffer.from('hello'), /text is not a snapshot/],
  ] as const) {
    const path = join(dir, name)
    writeFileSync(path, content)
    const restore = ['snapshot', 'restore', path, `--data-dir=${join(dir, 'never')}`]
    t.match(await keelson(t, restore), { code: 1, err: error }, name)
    t.notOk(existsSync(join(dir, 'never')))
  }
})

test('HashKV at a revision is the same before and after a compaction there', async (t) => {
  const { channel } = await startLoneMember(t, 'keelson', temporaryDir(t), await freeAddress())
  const write = (key: string, value: string) =>
    channel.unary(method('etcdserverpb.KV', 'Put'), putOf({ key, value }))
  await write('a', '1')
  await write('a', '2')
  await write('b', '1')
  await channel.unary(method('etcdserverpb.KV', 'DeleteRange'), { key: Buffer.from('a') })
  await write('c', '1')
  await write('c', '2')
  const hashAt = async (revision: number): Promise<string> => {
    const reply = await channel.unary(method('etcdserverpb.Maintenance', 'HashKV'), { revision })
    return `${reply.hash} ${reply.compactRevision}`
  }
  const compactAt = (revision: number) =>
    channel.unary(method('etcdserverpb.KV', 'Compact'), { revision, physical: true })
  // The expected values are the answers of etcd 3.8-alpha. Revision 5 is the delete.
  t.equal(await hashAt(5), '475587494 -1')
  await compactAt(5)
  t.equal(await hashAt(5), '475587494 -1')
  await compactAt(7)
  t.equal(await hashAt(7), '4166340653 5', 'also when it was not asked for before')
  t.equal(await hashAt(5), '475587494 -1', 'earlier compactions are remembered')
  await t.rejects(hashAt(6), /compacted/)
  t.equal(await hashAt(0), '1360465444 7', 'revision 0 hashes what is left')
})
