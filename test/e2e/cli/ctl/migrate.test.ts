import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { seededRandom } from '../../../../src/base/index.ts'
import { connect, op, prefix, type Client, type Login } from '../../../../src/client/index.ts'
import { realClock, realRandom } from '../../../../src/os/index.ts'
import {
  compareKeys,
  copyUsers,
  KeyMigration,
  openSource,
} from '../../../../src/store/move/key-copy/index.ts'
import { method } from '../../../../src/proto/index.ts'
import { RpcError, type RpcChannel } from '../../../../src/rpc/index.ts'
import { http2Engine } from '../../../../src/rpc/http2/index.ts'
import { freshSeed } from '../../../harness/seeds.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { etcdMissing } from '../../../harness/etcdctl.ts'
import { freeAddress } from '../../../harness/store/address.ts'
import { startLoneMember, type ServingMember } from '../../../harness/store/lone-member.ts'
import { startKeelson, temporaryDir } from '../../../harness/processes.ts'
import { until } from '../../../harness/until.ts'

// A running etcd moves into Keelson and back, while everything is killed in between.

const missing = etcdMissing()
const other = missing === undefined ? 'etcd' : 'keelson'
if (missing !== undefined) console.error(`NOT MIGRATED FROM ETCD, BUT FROM KEELSON: ${missing}`)

const KEYS = 3000
/** What is killed may take long to be back on a busy machine. */
const PATIENT = '--command-timeout=60s'
const addRole = method('etcdserverpb.Auth', 'RoleAdd')
const addUser = method('etcdserverpb.Auth', 'UserAdd')
const grantRole = method('etcdserverpb.Auth', 'UserGrantRole')
const getUser = method('etcdserverpb.Auth', 'UserGet')
const changePassword = method('etcdserverpb.Auth', 'UserChangePassword')
const enableAuth = method('etcdserverpb.Auth', 'AuthEnable')
const authenticate = method('etcdserverpb.Auth', 'Authenticate')
const grantPermission = method('etcdserverpb.Auth', 'RoleGrantPermission')

const dir = temporaryDir(t)

const connectTo = (url: string): RpcChannel => http2Engine.connect(url)

interface Ways {
  readonly login?: Login
  readonly openChannel?: typeof connectTo
}

function clientOf({ url }: ServingMember, { login, openChannel = connectTo }: Ways = {}): Client {
  const client = connect({
    login,
    endpoints: [url],
    openChannel,
    clock: realClock,
    random: realRandom(),
  })
  t.teardown(() => client.close())
  return client
}

/** All keys with values and leases, and the leases with their times. */
async function contentOf(client: Client): Promise<readonly string[]> {
  const { kvs } = await client.getPrefix('')
  const ids = await client.lease.list()
  const leases = ids.map(async (id) => `${id} ${(await client.lease.timeToLive(id)).grantedTtl}`)
  const keys = kvs.map(({ key, value, lease }) => {
    return `${Buffer.from(key).toString('hex')} ${Buffer.from(value).toString('hex')} ${lease}`
  })
  return [...keys, ...(await Promise.all(leases)).toSorted()]
}

async function fill(client: Client): Promise<void> {
  for (let at = 0; at < KEYS; at += 100) {
    const keys = Array.from({ length: 100 }, (_, of) => `k/${String(at + of).padStart(6, '0')}`)
    await client
      .txn()
      .then(...keys.map((key) => op.put(key, `value of ${key}`)))
      .commit()
  }
  await client.put(Uint8Array.of(0xff, 0), Uint8Array.of(0, 0xff))
  await client.put('large', 'x'.repeat(1_400_000))
  const { id } = await client.lease.grant(3600, { id: 77n })
  await client.put('leased', 'v', { lease: id })
}

test('migrate from etcd completes after the command, source and target are killed', async (t) => {
  const here = await freeAddress()
  const there = await freeAddress()
  let source = await startLoneMember(t, other, join(dir, 'source'), here)
  let target = await startLoneMember(t, 'keelson', join(dir, 'target'), there)
  const from = clientOf(source)
  const to = clientOf(target)
  await fill(from)
  await from.call(addRole, { name: 'reader' })
  const perm = { permType: 0, key: Buffer.from('k/'), rangeEnd: Buffer.from('k0') }
  await from.call(grantPermission, { name: 'reader', perm })
  await from.call(addUser, { name: 'ann', password: 'secret' })
  await from.call(grantRole, { user: 'ann', role: 'reader' })

  const args = ['migrate', PATIENT, `--endpoints=${there.url}`, `--from=${here.url}`]
  const first = startKeelson(t, args)
  await until('some keys', async () => (await to.getPrefix('k/', { countOnly: true })).count > 0)
  await first.end('SIGKILL')
  await from.put('k/000001', 'changed')
  await from.delete(prefix('k/0001'))
  await Promise.all([source, target].map(({ program }) => program.end('SIGKILL')))
  const second = startKeelson(t, args)
  target = await startLoneMember(t, 'keelson', join(dir, 'target'), there)
  source = await startLoneMember(t, other, join(dir, 'source'), here)
  await second.says('; following changes')
  await source.program.end('SIGKILL')
  await second.says('the source is not responding')
  source = await startLoneMember(t, other, join(dir, 'source'), here)
  await from.put('k/000002', 'changed too')
  await until('the change', async () => (await to.get('k/000002'))?.valueText === 'changed too')
  t.equal((await to.getPrefix('k/0001', { countOnly: true })).count, 0, 'what was deleted is gone')

  // What changes while nobody copies, and is forgotten, is found by comparing.
  await second.end('SIGKILL')
  await from.delete(prefix('k/0002'))
  const { revision } = await from.put('k/000003', 'changed last')
  await from.compact(revision)
  const last = await keelson(t, [...args, '--cut-over'])
  t.match(last, { code: 0, out: /moved \d+ keys, 1 leases, 1 roles, 1 users/ }, last.err)
  t.match(last.out, /set them with "user passwd": ann/)
  t.strictSame(await contentOf(to), await contentOf(from))
  t.same((await to.call(getUser, { name: 'ann' })).roles, ['reader'])
})

/** Writes until it is told to end, and answers what was acknowledged last of each key. */
function startLoad(client: Client): () => Promise<ReadonlyMap<string, string>> {
  const acked = new Map<string, string>()
  let isOn = true
  const write = async (key: string, value: string): Promise<void> => {
    acked.delete(key)
    await client.put(key, value)
    acked.set(key, value)
  }
  /** A lease with a key goes, or is given back, while others come. */
  const lend = async (at: number): Promise<void> => {
    const { id } = await client.lease.grant(at % 3 === 0 ? 2 : 3600)
    await client.put(`lent/${at % 10}`, `${at}`, { lease: id })
    if (at % 3 === 1) await client.lease.revoke(id)
  }
  const writing = (async () => {
    for (let at = 0; isOn; at++) {
      await write(`load/${at % 700}`, `${at}`).catch(() => {})
      if (at % 50 === 0) await lend(at / 50).catch(() => {})
    }
  })()
  return async () => {
    isOn = false
    await writing
    return acked
  }
}

/** `way` is the flag that tells of the other cluster. */
async function killOnTheWay(t: Test, way: 'from' | 'to'): Promise<void> {
  const seed = freshSeed()
  t.comment(`seed ${seed} (SEED=${seed} repeats it)`)
  const random = seededRandom(seed)
  const here = await freeAddress()
  const there = await freeAddress()
  const [fromKind, toKind] = way === 'from' ? [other, 'keelson'] : ['keelson', other]
  const fromDir = join(dir, `busy-${way}`)
  const toDir = join(dir, `filled-${way}`)
  let source = await startLoneMember(t, fromKind, fromDir, here)
  let target = await startLoneMember(t, toKind, toDir, there)
  const from = clientOf(source)
  const to = clientOf(target)
  await fill(from)
  const endLoad = startLoad(from)
  const [own, far] = way === 'from' ? [there, here] : [here, there]
  const args = ['migrate', PATIENT, `--endpoints=${own.url}`, `--${way}=${far.url}`]
  let migration = startKeelson(t, args)
  for (let round = 0; round < 8; round++) {
    await wait(random.below(800))
    const victim = random.below(3)
    await [migration, source.program, target.program][victim]?.end('SIGKILL')
    if (victim === 0) migration = startKeelson(t, args)
    else if (victim === 1) source = await startLoneMember(t, fromKind, fromDir, here)
    else target = await startLoneMember(t, toKind, toDir, there)
    t.equal(migration.ending, undefined, migration.stderr)
  }
  const acked = await endLoad()
  await until('the short leases to end', async () => {
    const ids = await from.lease.list()
    const leases = await Promise.all(ids.map((id) => from.lease.timeToLive(id)))
    return leases.every(({ grantedTtl }) => grantedTtl === 3600)
  })
  await migration.end('SIGKILL')
  const cut = startKeelson(t, [...args, '--cut-over'])
  await wait(random.below(500))
  await cut.end('SIGKILL')
  const last = await keelson(t, [...args, '--cut-over'])
  // Where it had just ended, nothing of it is left that could go on.
  if (last.code !== 0) t.match(last.err, /the target holds \d+ keys/)
  const content = await contentOf(to)
  t.strictSame(content, await contentOf(from), `seed ${seed}`)
  const hex = (text: string): string => Buffer.from(text).toString('hex')
  const lost = [...acked].filter(([key, value]) => {
    return !content.includes(`${hex(key)} ${hex(value)} 0`)
  })
  t.same(lost, [], `of ${acked.size}`)
}

test('migrate --from loses no write under load and random kills of any process', (t) =>
  killOnTheWay(t, 'from'))

test('migrate --to loses no write under load and random kills of any process', (t) =>
  killOnTheWay(t, 'to'))

test('a migration that is interrupted within its first keys resumes and completes', async (t) => {
  const source = await startLoneMember(t, 'keelson', join(dir, 'heavy'), await freeAddress())
  const target = await startLoneMember(t, 'keelson', join(dir, 'light'), await freeAddress())
  const from = clientOf(source)
  const names = ['1', '2', '3', '4']
  // Each takes a write of its own.
  for (const name of names) await from.put(name, name.repeat(700_000))
  const end = new RpcError('FailedPrecondition', 'killed')
  let writes = 0
  const openChannel = (url: string): RpcChannel => {
    const channel = connectTo(url)
    const unary: RpcChannel['unary'] = (method, request, options) => {
      if (method.name === 'Txn') writes += 1
      return writes < 3 ? channel.unary(method, request, options) : Promise.reject(end)
    }
    return { unary, stream: channel.stream.bind(channel), close: () => channel.close() }
  }
  const copy = async (to: Client): Promise<void> => {
    const ending = new AbortController()
    const onFollow = (): void => ending.abort()
    const watcher = { onCopied: () => {}, onFollow, onTrouble: () => {} }
    const migration = await KeyMigration.open(await openSource(from), to, watcher)
    await migration.run(ending.signal, () => Promise.resolve())
  }
  await t.rejects(copy(clientOf(target, { openChannel })), { message: /killed/ })
  const to = clientOf(target)
  await copy(to)
  t.same(await compareKeys(await openSource(from), to), { alike: 4, differs: undefined })

  // What root may do is told as a permission that no role can be given.
  await from.call(addRole, { name: 'root' })
  await from.call(addUser, { name: 'root', password: 'secret' })
  await from.call(grantRole, { user: 'root', role: 'root' })
  await from.call(enableAuth, {})
  const root = clientOf(source, { login: { user: 'root', password: 'secret' } })
  t.same(await copyUsers(root, to), { roles: ['root'], users: ['root'], enabled: true })
  t.same((await to.call(getUser, { name: 'root' })).roles, ['root'])
})

test('migrate --to copies all keys out, but refuses a target that holds keys', async (t) => {
  const source = await startLoneMember(t, 'keelson', join(dir, 'target'), await freeAddress())
  const target = await startLoneMember(t, other, join(dir, 'back'), await freeAddress())
  const args = ['migrate', `--endpoints=${source.url}`, `--to=${target.url}`, '--cut-over']
  const moved = await keelson(t, args)
  t.equal(moved.code, 0, moved.err)
  t.strictSame(await contentOf(clientOf(target)), await contentOf(clientOf(source)))
  t.match(await keelson(t, args), { code: 0, out: /^nothing to do/ }, 'once more')
  await clientOf(source).put('k/000001', 'written since')
  const again = await keelson(t, args)
  t.match(again, { code: 1, err: /the target holds \d+ keys: it must be empty/ })
  const { url: nobody } = await freeAddress()
  const away = await keelson(t, [...args.slice(0, 2), `--to=${nobody}`, '--command-timeout=1s'])
  t.match(away, { code: 1, err: `cannot connect ECONNREFUSED ${new URL(nobody).host}` })

  // A mirror is only of keys, into a cluster that may hold others.
  const from = clientOf(source)
  const to = clientOf(target)
  for (const name of ['1', '2', '3']) await from.put(`big/${name}`, name.repeat(700_000))
  const flags = ['--prefix=big/', '--dest-prefix=copy/']
  const mirror = startKeelson(t, ['make-mirror', `--endpoints=${source.url}`, ...flags, target.url])
  const copies = async (): Promise<readonly string[]> => {
    const { kvs } = await to.getPrefix('copy/')
    return kvs.map(({ keyText, valueText }) => `${keyText} ${valueText.length}`)
  }
  await until('all copies', async () => (await copies()).length === 3)
  await from.txn().then(op.delete('big/1'), op.put('big/4', 'new')).commit()
  await until('the change', async () => (await copies()).includes('copy/4 3'))
  t.same(await copies(), ['copy/2 700000', 'copy/3 700000', 'copy/4 3'])
  await mirror.end('SIGTERM')

  // The users who came along can be given passwords, and come in with them.
  await to.call(changePassword, { name: 'ann', password: 'new' })
  await to.call(addUser, { name: 'root', password: 'root' })
  await to.call(grantRole, { user: 'root', role: 'root' })
  await to.call(enableAuth, {})
  t.ok((await to.call(authenticate, { name: 'ann', password: 'new' })).token)
})
