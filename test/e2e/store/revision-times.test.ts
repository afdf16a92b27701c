import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { connect, prefix, type Client, type Login } from '../../../src/client/index.ts'
import { method, type Stamp } from '../../../src/proto/index.ts'
import { Etcdctl } from '../../harness/etcdctl.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { until } from '../../harness/until.ts'
import { bytes, present } from '../../harness/values.ts'
import { ETCDUTL, NEEDS_ETCD, NEW_ETCD } from '../move/test-move.ts'
import { restoreFlags } from './store-story.ts'

const STAMPS = method('keelson.past.Past', 'Stamps')
const REVISION_AT = method('keelson.past.Past', 'RevisionAt')

function clientOf(t: Test, url: string, login?: Login): Client {
  const client = connect({ endpoints: [url], login, timeoutMs: 60_000 })
  t.teardown(() => client.close())
  return client
}

async function stampOf(client: Client, revision: number, key = ''): Promise<Stamp> {
  const { stamps } = await client.call(STAMPS, { writes: [{ revision, key: bytes(key) }] })
  return present(stamps[0])
}

async function timesOf(client: Client, revisions: readonly number[]): Promise<readonly number[]> {
  const writes = revisions.map((revision) => ({ revision }))
  return (await client.call(STAMPS, { writes })).stamps.map(({ time }) => time)
}

/** Puts keys one after the other, so that their stamps fill several pages. */
async function putMany(client: Client, count = 600): Promise<readonly number[]> {
  const revisions: number[] = []
  for (let at = 0; at < count; at++)
    revisions.push((await client.put(`k/${at % 50}`, 'v')).revision)
  return revisions
}

async function startAlone(t: Test, flags: readonly string[] = []): Promise<string> {
  const dataDir = join(temporaryDir(t), 'data')
  return (await startLoneMember(t, 'keelson', dataDir, await freeAddress(), flags)).url
}

void test('a revision has the time of its write until it is compacted', async (t) => {
  const client = clientOf(t, await startAlone(t))
  const before = Date.now()
  const { revision } = await client.put('a', '1')
  const { time, user } = await stampOf(client, revision, 'a')
  t.ok(before <= time && time <= Date.now())
  t.equal(user, '', 'and no author without auth')
  await until('the clock has moved on', () => Date.now() > time)
  const later = await client.put('a', '2')
  t.match(await client.call(REVISION_AT, { time }), { revision })
  t.match(await client.call(REVISION_AT, {}), { revision: later.revision })
  t.strictSame(await timesOf(client, [-1, 0, later.revision + 1]), [0, 0, 0])

  await client.compact(later.revision)
  t.equal((await stampOf(client, revision)).time, 0)
  t.match(await client.call(REVISION_AT, { time }), {
    revision: 0,
    next: { revision: later.revision },
    compactRevision: later.revision,
  })
  await t.rejects(timesOf(client, Array(10_001).fill(2)), /at most 10000 stamps/)
})

void test('a revision names its author, but only to a user that may read its key', async (t) => {
  const url = await startAlone(t, [`--backup-to=${join(temporaryDir(t), 'backups')}`])
  const open = clientOf(t, url)
  const auth = 'etcdserverpb.Auth'
  for (const name of ['root', 'ann']) {
    await open.call(method(auth, 'UserAdd'), { name, password: 'secret' })
    await open.call(method(auth, 'RoleAdd'), { name })
    await open.call(method(auth, 'UserGrantRole'), { user: name, role: name })
  }
  const perm = { permType: 2, key: bytes('ann/'), rangeEnd: bytes('ann0') } as const
  await open.call(method(auth, 'RoleGrantPermission'), { name: 'ann', perm })
  await open.call(method(auth, 'AuthEnable'), {})
  const root = clientOf(t, url, { user: 'root', password: 'secret' })
  const ann = clientOf(t, url, { user: 'ann', password: 'secret' })
  const authorOf = async (client: Client, revision: number, key: string): Promise<string> =>
    (await stampOf(client, revision, key)).user

  const own = await ann.put('ann/a', '')
  const hidden = await root.put('vault', '')
  const deleted = await root.delete(prefix('ann/'))
  t.equal(await authorOf(root, own.revision, 'ann/a'), 'ann')
  t.equal(await authorOf(ann, deleted.revision, 'ann/a'), 'root')
  await t.rejects(authorOf(ann, hidden.revision, 'vault'), /permission denied/)
  t.equal(
    await authorOf(ann, hidden.revision, 'ann/a'),
    '',
    'the revision has not written that key',
  )
  t.equal(await authorOf(ann, hidden.revision, ''), '')
  await t.rejects(stampOf(open, own.revision), /user name is empty/)
  await t.rejects(open.call(REVISION_AT, {}), /user name is empty/)
  t.match((await root.call(REVISION_AT, {})).backups, { url: /backups$/ })
  t.equal((await ann.call(REVISION_AT, {})).backups, undefined)

  const { id } = await ann.lease.grant(2)
  const lock = await ann.call(method('v3lockpb.Lock', 'Lock'), { name: bytes('ann/l'), lease: id })
  const key = Buffer.from(lock.key).toString()
  const locked = present(lock.header).revision
  await until('the lease expires', async () => (await root.get(key)) === undefined)
  t.equal(await authorOf(root, locked, key), 'ann', 'a lock is written by its caller')
  t.match(await stampOf(root, locked + 1, key), { time: /^[1-9]/, user: /^$/ }, 'an expiry by none')
})

void test(
  'a snapshot keeps the times for Keelson, and opens in etcd 3.4 and 3.7',
  NEEDS_ETCD,
  async (t) => {
    const dir = temporaryDir(t)
    const url = await startAlone(t)
    const client = clientOf(t, url)
    const revisions = await putMany(client)
    const file = join(dir, 'snapshot.db')
    t.match(await keelson(t, ['snapshot', 'save', file, '--endpoints', url]), { code: 0 })
    const restorers: Readonly<Record<string, (args: readonly string[]) => Promise<unknown>>> = {
      etcd: (args) => new Etcdctl(t, [url]).out(args),
      [present(NEW_ETCD).command[0]]: (args) => startProgram(t, ETCDUTL, args).exited,
      keelson: (args) => keelson(t, [...args, '--bump-revision=0']),
    }
    for (const [at, [kind, restore]] of Object.entries(restorers).entries()) {
      const address = await freeAddress()
      const dataDir = join(dir, `restored-${at}`)
      await restore(['snapshot', 'restore', file, ...restoreFlags(address, dataDir)])
      t.ok(existsSync(dataDir), `${kind} restores it`)
      const restored = clientOf(t, (await startLoneMember(t, kind, dataDir, address)).url)
      t.match(await restored.getPrefix('k/'), { count: 50, revision: revisions.at(-1) })
      await restored.put('more', '')
      if (kind !== 'keelson') continue
      t.strictSame(await timesOf(restored, revisions), await timesOf(client, revisions))
    }
  },
)
