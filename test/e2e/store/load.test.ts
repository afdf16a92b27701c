// `top --clients`, `limit` and `status` against real members.
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { connect, prefix, type Client, type Login } from '../../../src/client/index.ts'
import { method, PermissionType } from '../../../src/proto/index.ts'
import { etcdMissing } from '../../harness/etcdctl.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson, type CommandResult } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { bytes } from '../../harness/values.ts'

const REFUSED = /too many requests/
const ODD_USER = 'eve\u001b[2J'

type Run = (line: string, ...words: string[]) => Promise<CommandResult>

function runnerOf(t: Test, url: string, ...flags: string[]): Run {
  return (line, ...words) =>
    keelson(t, [...line.split(' '), ...words, `--endpoints=${url}`, ...flags])
}

function clientOf(t: Test, url: string, login?: Login): Client {
  const client = connect({ endpoints: [url], login })
  t.teardown(() => client.close())
  return client
}

/** Resolves once the store has created the watcher, which stays open. */
async function openWatch(client: Client, start: string): Promise<void> {
  const watch = client.watch(prefix(start), { startRevision: 1 })
  await watch[Symbol.asyncIterator]().next()
}

void test('an operator finds a load, limits it, and lifts the limit', async (t) => {
  const store = await startStore(t, 3)
  const { url } = store.member(0)
  const run = runnerOf(t, url)
  const client = clientOf(t, url)
  await Promise.all(Array.from({ length: 200 }, (_, at) => client.put(`/jobs/${at}`, 'v')))

  await t.test('top names the connection and the prefix, without waiting', async (t) => {
    const { out } = await run('top --clients --prefixes --since 5m --interval 1h')
    t.match(out, /^ +\d+% 127\.[\d.]+ .*\n +\d+% port \d+ to \S+, prefix \/jobs\//m)
    t.match(out, /^ +\d+% \/jobs\/ .* 200\b/m)
    t.match(await run('top --clients --since 6m'), { code: 128, err: /at most 5m/ })
  })

  await t.test('each kind of limit on a prefix refuses, without a restart', async (t) => {
    const set = await run('limit set --prefix /jobs/ --watchers 1 --leases 1')
    t.match(set, { code: 0, out: 'Limited prefix /jobs/: 1 watcher, 1 lease\n' })
    await openWatch(client, '/jobs/')
    await t.rejects(openWatch(client, '/jobs/'), REFUSED)
    await store.put(0, '/jobs/a', 'v', await store.grant(0, 600))
    await t.rejects(store.put(0, '/jobs/b', 'v', await store.grant(0, 600)), REFUSED)
    await run('limit set --prefix /big/ --bytes 1kB')
    await client.put('/big/a', 'v'.repeat(500_000))
    await t.rejects(client.put('/big/a', 'v'), REFUSED)
    const json = JSON.parse((await run('limit set --prefix /jobs/ --requests 0 -w json')).out)
    t.match(json.limits[0], { prefix: '/jobs/', requestsPerSecond: 0, watchers: 1 })
    for (const at of [0, 1, 2]) await t.rejects(store.get(at, '/jobs/1'), REFUSED)
    await t.resolves(client.put('/other', 'v'))
    const status = await run('status')
    t.match(status, { code: 0, err: /^Note: The store has refused \d+ requests/m })
    t.match(status.out, /^[^\n]+\n$/, 'stdout keeps one line for each endpoint')
  })

  await t.test('a limit never leaves a lock with a client that has given it up', async (t) => {
    const channel = store.channel(0)
    const name = bytes('/locks/a')
    const lock = async (signal?: AbortSignal) => {
      const request = { name, lease: await store.grant(0, 600) }
      return channel.unary(method('v3lockpb.Lock', 'Lock'), request, signal && { signal })
    }
    const queued = async (count: number): Promise<void> => {
      const isQueued = async () => (await client.range(prefix('/locks/'))).count === count
      await until(`${count} keys wait`, isQueued)
    }
    const first = await lock()
    const leaving = new AbortController()
    const left = t.rejects(lock(leaving.signal))
    await queued(2)
    const third = lock()
    await queued(3)
    await run('limit set --prefix /locks/ --requests 0')
    leaving.abort()
    await left
    await channel.unary(method('v3lockpb.Lock', 'Unlock'), { key: first.key })
    t.match(Buffer.from((await third).key).toString(), '/locks/a/')
    await t.rejects(lock(), REFUSED)
    await run('limit remove --prefix /locks/')
  })

  await t.test('a member that is down is named, and has the limits after its start', async (t) => {
    const down = (await store.leader()) === 2 ? 1 : 2
    await store.member(down).end('SIGTERM')
    const removal = await run('limit remove --prefix /big/')
    t.match(removal, { code: 1, err: /is stored, but these members have not confirmed it: \S+ \(/ })
    t.equal(removal.out, '')
    t.match((await run('top --clients')).out, /^not counted: member /m)
    await store.start()
    await t.rejects(store.get(down, '/jobs/1'), REFUSED)
  })

  await t.test('no change of keys touches the limits, and a backup has them', async (t) => {
    const { out } = await run('limit list')
    t.match(await run('limit remove --prefix /jobs/'), { code: 0 })
    t.match(await run('limit set --for-user ann --requests 5'), { code: 0 })
    await client.put('__keelson/limits', '{"limits":[]}')
    await client.delete(prefix(''))
    const listed = await run('limit list')
    t.match(listed, { code: 0, out: /user ann/ })
    t.not(listed.out, out)

    const dir = temporaryDir(t)
    const place = await freeAddress()
    t.match(await run(`snapshot save ${dir}/saved.db`), { code: 0 })
    const into = `--data-dir=${dir}/data --name=${place.name} --initial-cluster=${place.cluster}`
    const peer = `--initial-advertise-peer-urls=${place.peer}`
    t.match(await run(`snapshot restore ${dir}/saved.db ${into} ${peer}`), { code: 0 })
    await startLoneMember(t, 'keelson', `${dir}/data`, place)
    t.equal((await runnerOf(t, place.url)('limit list')).out, listed.out)

    t.match(await run('limit remove --all'), { code: 0, out: 'Removed all limits\n' })
    await t.resolves(client.get('/jobs/1'))
  })
})

void test('with auth, a user sees only its own load, and root limits it', async (t) => {
  const store = await startStore(t, 1, ['--bcrypt-cost=4'])
  const { url } = store.member(0)
  const channel = store.channel(0)
  const perm = { permType: PermissionType.READWRITE, key: bytes('/e'), rangeEnd: bytes('/f') }
  for (const name of ['root', ODD_USER]) {
    await channel.unary(method('etcdserverpb.Auth', 'UserAdd'), { name, password: 'pw' })
    await channel.unary(method('etcdserverpb.Auth', 'RoleAdd'), { name })
    await channel.unary(method('etcdserverpb.Auth', 'RoleGrantPermission'), { name, perm })
    await channel.unary(method('etcdserverpb.Auth', 'UserGrantRole'), { user: name, role: name })
  }
  await channel.unary(method('etcdserverpb.Auth', 'AuthEnable'), {})
  const asRoot = runnerOf(t, url, '--user=root:pw')
  const asEve = runnerOf(t, url, `--user=${ODD_USER}:pw`)
  const root = clientOf(t, url, { user: 'root', password: 'pw' })
  const eve = clientOf(t, url, { user: ODD_USER, password: 'pw' })
  for (let at = 0; at < 10; at++) {
    await Promise.all([root.put(`/secret/${at}`, 'v'), eve.put(`/e\u0007/${at}`, 'v')])
  }

  const all = (await asRoot('top --clients --prefixes --since 5m')).out
  for (const name of ['root at', '"eve\\x1b[2J" at', '/secret/', '"/e\\a/"']) t.match(all, name)
  t.notMatch(all, /[^\P{Cc}\n]/u)
  const own = (await asEve('top --clients --prefixes --since 5m -w json')).out
  t.match(JSON.parse(own), { clients: [{ user: ODD_USER }], prefixes: [{ prefix: '/e\u0007/' }] })
  t.notMatch(own, /root|secret/)
  t.match(await asEve('limit remove --all'), { code: 1, err: /permission denied/ })
  t.match(JSON.parse((await runnerOf(t, url)('status -w json')).out).findings, {
    length: 1,
    0: { code: 'StoreRefuses' },
  })

  const limit = (bounds: string) => asRoot(`limit set ${bounds} --for-user`, ODD_USER)
  t.match(await limit('--watchers 0 --leases 1'), { code: 0 })
  await t.rejects(openWatch(eve, '/e'), REFUSED)
  await eve.lease.grant(600)
  await t.rejects(eve.lease.grant(600), REFUSED)
  await limit('--bytes 0')
  await t.rejects(eve.put('/e', 'v'), REFUSED)
  await limit('--bytes 1MB --requests 0')
  await store.member(0).end('SIGTERM')
  await store.start()
  await t.rejects(eve.get('/e'), REFUSED)
  await t.rejects(eve.lease.list(), REFUSED)
  await t.resolves(root.get('/e'))
  t.equal(
    (await asRoot('limit list')).out,
    'user "eve\\x1b[2J": 0 requests/s, 1.0 MB/s, 0 watchers, 1 lease\n',
  )
  t.match(await asRoot('limit remove --for-user', ODD_USER), { code: 0 })
  await t.resolves(eve.get('/e'))
})

void test('status names a client that reads too much, and its prefix', async (t) => {
  const store = await startStore(t, 1)
  const { url } = store.member(0)
  const client = clientOf(t, url)
  await client.put('/big/a', 'v'.repeat(1_000_000))
  const advice = /^Note: The client at .* of the store's load.*\n.* limit set --prefix \/big\/ /m
  await until('status names the client', async () => {
    for (let reads = 0; reads < 120; reads++) await client.get('/big/a')
    return advice.test((await runnerOf(t, url)('status')).err.replace('Warning', 'Note'))
  })
  t.pass('status gives the command')
})

void test(
  'top and limit refuse etcd, and status is silent',
  { skip: etcdMissing() ?? false },
  async (t) => {
    const place = await freeAddress()
    const { url } = await startLoneMember(t, 'etcd', join(temporaryDir(t), 'etcd'), place)
    const run = runnerOf(t, url)
    for (const line of ['top --prefixes', 'limit set --prefix /a --requests 1']) {
      t.match(await run(line), { code: 4, err: /the endpoint is etcd/ })
    }
    t.match(await run('status'), { code: 0, err: /^$/ })
  },
)
