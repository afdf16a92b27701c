import { generateKeyPairSync } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import {
  method,
  PermissionType,
  type Encodable,
  type Method,
  type Services,
} from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { RpcError, type RpcCallOptions, type RpcChannel } from '../../../src/rpc/index.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { connectOptions } from '../../rpc/test-services.ts'
import { Etcdctl, etcdctlMissing } from '../../harness/etcdctl.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { bytes } from '../../harness/values.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { freeAddress } from '../../harness/store/address.ts'

// Who may do what, asked of real members: at each of them, after a restart, and by one that got its
// state from another.

const SECRET = 'a-password-that-is-nowhere'
const { READ, READWRITE, WRITE } = PermissionType
const NOBODY = 'InvalidArgument: etcdserver: user name is empty'
const DENIED = 'PermissionDenied: etcdserver: permission denied'
const OUTDATED = 'Unauthenticated: etcdserver: invalid auth token'
const OLD_REVISION = 'InvalidArgument: etcdserver: revision of auth store is old'
/** A lease with a key that u may not write. */
const FOREIGN_LEASE = 77n

/** Somebody's way to one member; who brings no token is nobody, or whom his certificate names. */
class User {
  readonly #channel: RpcChannel
  readonly #token: string | undefined

  constructor(channel: RpcChannel, token?: string) {
    this.#channel = channel
    this.#token = token
  }

  get #options(): RpcCallOptions {
    const metadata = this.#token === undefined ? [] : [['token', this.#token] as const]
    return { deadlineMs: 10_000, metadata: new Map(metadata) }
  }

  call<Req, Res>(called: Method<Req, Res>, request: Encodable<Req>): Promise<Res> {
    return this.#channel.unary(called, request, this.#options)
  }

  /** What a call comes to: `OK`, or its status. */
  outcome<Req, Res>(called: Method<Req, Res>, request: Encodable<Req>): Promise<string> {
    return this.call(called, request).then(() => 'OK', statusOf)
  }

  /** What a stream answers to its first request. */
  async first<Req, Res>(called: Method<Req, Res>, request: Encodable<Req>): Promise<Res | string> {
    const stream = this.#channel.stream(called, this.#options)
    stream.send(request)
    try {
      for await (const reply of stream) return reply
      return 'nothing'
    } catch (error) {
      return statusOf(error)
    }
  }
}

function statusOf(error: unknown): string {
  if (!(error instanceof RpcError)) throw error
  return `${error.code}: ${error.message}`
}

const kv = <Name extends keyof Services['etcdserverpb.KV']>(name: Name) =>
  method('etcdserverpb.KV', name)
const auth = <Name extends keyof Services['etcdserverpb.Auth']>(name: Name) =>
  method('etcdserverpb.Auth', name)
const lease = <Name extends keyof Services['etcdserverpb.Lease']>(name: Name) =>
  method('etcdserverpb.Lease', name)
const watch = method('etcdserverpb.Watch', 'Watch')

async function login(channel: RpcChannel, name: string): Promise<User> {
  const { token } = await new User(channel).call(auth('Authenticate'), { name, password: SECRET })
  return new User(channel, token)
}

/** A user whose client logs in anew when it is told that its token is of no use, as Go's does. */
class ReturningUser {
  logins = 0
  #user: User | undefined
  readonly #channel: RpcChannel
  readonly #name: string

  constructor(channel: RpcChannel, name: string) {
    this.#channel = channel
    this.#name = name
  }

  async outcome<Req, Res>(called: Method<Req, Res>, request: Encodable<Req>): Promise<string> {
    for (let tries = 1; ; tries++) {
      if (this.#user === undefined) {
        this.logins += 1
        this.#user = await login(this.#channel, this.#name)
      }
      const outcome = await this.#user.outcome(called, request)
      if (tries === 2 || ![OUTDATED, OLD_REVISION].includes(outcome)) return outcome
      this.#user = undefined
    }
  }
}

/** Users root and u; u may do all with `k..l`, read `p` alone, and write `w` alone. */
async function setUp(nobody: User): Promise<void> {
  for (const name of ['root', 'u']) await nobody.call(auth('UserAdd'), { name, password: SECRET })
  await nobody.call(auth('RoleAdd'), { name: 'r' })
  for (const [permType, key, rangeEnd] of [
    [READWRITE, 'k', 'l'],
    [READ, 'p', ''],
    [WRITE, 'w', ''],
  ] as const) {
    const perm = { permType, key: bytes(key), rangeEnd: bytes(rangeEnd) }
    await nobody.call(auth('RoleGrantPermission'), { name: 'r', perm })
  }
  await nobody.call(auth('UserGrantRole'), { user: 'u', role: 'r' })
  await nobody.call(auth('UserGrantRole'), { user: 'root', role: 'root' })
  await nobody.call(lease('LeaseGrant'), { ID: FOREIGN_LEASE, TTL: 600 })
  for (const key of ['k1', 'p', 'w']) await nobody.call(kv('Put'), { key: bytes(key) })
  await nobody.call(kv('Put'), { key: bytes('a'), lease: FOREIGN_LEASE })
  await nobody.call(auth('AuthEnable'), {})
}

/** Each way around a permission that etcd once left open, and the plain ones. */
async function enforces(t: Test, user: User, nobody: User): Promise<void> {
  const put = (key: string, more = {}) => ({ requestPut: { key: bytes(key), ...more } })
  const range = (key: string, rangeEnd = '') => ({ key: bytes(key), rangeEnd: bytes(rangeEnd) })
  const txn = (...success: object[]) => ({ success })
  const own = { key: bytes('k1') }
  // Behind it this member has applied all that was set up at another.
  t.equal(await user.outcome(kv('Range'), own), 'OK')
  const calls: readonly (readonly [string, Promise<string>, string])[] = [
    ['put', user.outcome(kv('Put'), own), 'OK'],
    ['put another key', user.outcome(kv('Put'), { key: bytes('a') }), DENIED],
    ['the old value', user.outcome(kv('Put'), { key: bytes('w'), prevKv: true }), DENIED],
    ['delete', user.outcome(kv('DeleteRange'), { key: bytes('w') }), 'OK'],
    [
      'delete, old values',
      user.outcome(kv('DeleteRange'), { ...range('w'), prevKv: true }),
      DENIED,
    ],
    ['range', user.outcome(kv('Range'), range('k', 'l')), 'OK'],
    ['range too far', user.outcome(kv('Range'), range('k', 'm')), DENIED],
    ['open range from a point', user.outcome(kv('Range'), range('p', '\0')), DENIED],
    ['read in a txn', user.outcome(kv('Txn'), txn({ requestRange: range('a') })), DENIED],
    ['put in a txn', user.outcome(kv('Txn'), txn(put('k1'))), 'OK'],
    [
      'put in a txn that is not taken, in a txn',
      user.outcome(kv('Txn'), txn({ requestTxn: { failure: [put('a')] } })),
      DENIED,
    ],
    ['old value in a txn', user.outcome(kv('Txn'), txn(put('w', { prevKv: true }))), DENIED],
    ['lease in a txn', user.outcome(kv('Txn'), txn(put('k1', { lease: FOREIGN_LEASE }))), DENIED],
    ['revoke', user.outcome(lease('LeaseRevoke'), { ID: FOREIGN_LEASE }), DENIED],
    ['keys of a lease', user.outcome(lease('LeaseTimeToLive'), { ID: 77n, keys: true }), DENIED],
    ['time of a lease', user.outcome(lease('LeaseTimeToLive'), { ID: 77n }), 'OK'],
    ['leases', user.outcome(lease('LeaseLeases'), {}), DENIED],
    ['members', user.outcome(method('etcdserverpb.Cluster', 'MemberList'), {}), 'OK'],
    ['compact', user.outcome(kv('Compact'), { revision: 2 }), DENIED],
    ['users', user.outcome(auth('UserList'), {}), DENIED],
    ['make itself root', user.outcome(auth('UserGrantRole'), { user: 'u', role: 'root' }), DENIED],
    ['range, nobody', nobody.outcome(kv('Range'), own), NOBODY],
    ['serializable, nobody', nobody.outcome(kv('Range'), { ...own, serializable: true }), NOBODY],
    ['put, nobody', nobody.outcome(kv('Put'), own), NOBODY],
    ['status, nobody', nobody.outcome(method('etcdserverpb.Maintenance', 'Status'), {}), NOBODY],
    ['members, nobody', nobody.outcome(method('etcdserverpb.Cluster', 'MemberList'), {}), NOBODY],
    ['grant, nobody', nobody.outcome(lease('LeaseGrant'), { TTL: 9 }), NOBODY],
    ['leases, nobody', nobody.outcome(lease('LeaseLeases'), {}), NOBODY],
    ['user, nobody', nobody.outcome(auth('UserAdd'), { name: 'x', password: 'x' }), NOBODY],
    ['auth status, nobody', nobody.outcome(auth('AuthStatus'), {}), 'OK'],
  ]
  for (const [name, outcome, wanted] of calls) t.equal(await outcome, wanted, name)
  const renewal = { ID: FOREIGN_LEASE }
  t.equal(await user.first(lease('LeaseKeepAlive'), renewal), DENIED, 'renewal')
  t.equal(await nobody.first(lease('LeaseKeepAlive'), renewal), NOBODY, 'renewal, nobody')
  const watched = (who: User, key: string, rangeEnd = '') =>
    who.first(watch, { createRequest: range(key, rangeEnd) })
  t.match(await watched(user, 'p'), { created: true, canceled: false })
  for (const [who, key, rangeEnd, status] of [
    [user, 'p', '\0', 'PermissionDenied desc = etcdserver: permission denied'],
    [user, 'p', 'q', 'PermissionDenied desc = etcdserver: permission denied'],
    [nobody, 'p', '', 'InvalidArgument desc = etcdserver: user name is empty'],
  ] as const) {
    const cancelReason = `rpc error: code = ${status}`
    t.match(await watched(who, key, rangeEnd), {
      created: true,
      canceled: true,
      watchId: -1,
      cancelReason,
    })
  }
}

test('a cluster enforces permissions, whichever member is asked', async (t) => {
  const flags = ['--bcrypt-cost=4', '--snapshot-count=50', '--snapshot-catchup-entries=5']
  const cluster = await startStore(t, 3, flags)
  await setUp(new User(cluster.channel(0)))

  await t.test(
    'every member enforces permissions for a token that one member issued',
    async (t) => {
      const { token } = await new User(cluster.channel(0)).call(auth('Authenticate'), {
        name: 'u',
        password: SECRET,
      })
      t.match(token, /^[a-zA-Z]{16}\.keelson\.\d+$/)
      for (const at of [1, 2, 0]) {
        await enforces(t, new User(cluster.channel(at), token), new User(cluster.channel(at)))
      }
    },
  )

  await t.test('a restarted member still enforces permissions', async (t) => {
    const u = new ReturningUser(cluster.channel(1), 'u')
    t.equal(await u.outcome(kv('Range'), { key: bytes('k') }), 'OK')
    const member = cluster.member(1)
    await member.end('SIGKILL')
    member.launch()
    await member.ready(30_000)
    t.equal(await u.outcome(kv('Range'), { key: bytes('k') }), 'OK', 'perhaps after a new login')
    await enforces(t, await login(cluster.channel(1), 'u'), new User(cluster.channel(1)))
  })

  await t.test('a member that caught up from a snapshot enforces permissions', async (t) => {
    const member = cluster.member(2)
    await member.end('SIGKILL')
    const root = await login(cluster.channel(0), 'root')
    for (let at = 0; at < 200; at++) await root.call(kv('Put'), { key: bytes('filler') })
    member.launch()
    await member.ready(30_000)
    t.match(readFileSync(member.logFile, 'utf8'), /applied snapshot/)
    await enforces(t, await login(cluster.channel(2), 'u'), new User(cluster.channel(2)))
  })

  await t.test(
    "a password change invalidates the user's token, and a new login works",
    async (t) => {
      // At one member: another would know the token until it has heard of the change.
      const channel = cluster.channel(0)
      const u = await login(channel, 'u')
      const root = await login(channel, 'root')
      await root.call(auth('UserChangePassword'), { name: 'u', password: 'another' })
      t.equal(await u.outcome(kv('Range'), { key: bytes('k') }), OUTDATED)
      const wrong =
        'InvalidArgument: etcdserver: authentication failed, invalid user ID or password'
      t.equal(await u.outcome(auth('Authenticate'), { name: 'u', password: SECRET }), wrong)
      await root.call(auth('UserChangePassword'), { name: 'u', password: SECRET })
      const again = await login(channel, 'u')
      t.equal(await again.outcome(kv('Range'), { key: bytes('k') }), 'OK')
    },
  )

  await t.test('an expired lease deletes its keys while authentication is enabled', async (t) => {
    const root = await login(cluster.channel(0), 'root')
    await root.call(lease('LeaseGrant'), { ID: 5n, TTL: 2 })
    await root.call(kv('Put'), { key: bytes('short'), lease: 5n })
    const gone = async () => (await root.call(kv('Range'), { key: bytes('short') })).count === 0
    await until('the end of the lease', gone)
    t.pass('the leader needs no login')
  })

  const missing = etcdctlMissing()
  await t.test(
    'etcdctl logs in, is denied forbidden keys, and shows users and roles',
    { skip: missing ?? false },
    async (t) => {
      const ctl = new Etcdctl(t, [cluster.member(0).url])
      const as = (user: string, ...args: string[]) => ctl.run([`--user=${user}:${SECRET}`, ...args])
      t.match(await ctl.run(['get', 'k1']), { code: 1, err: /user name is empty/ })
      t.match(await as('u', 'put', 'k1', 'by u'), { code: 0, out: 'OK\n' })
      t.match(await as('u', 'get', 'k1'), { out: 'k1\nby u\n' })
      t.match(await as('u', 'get', 'a'), { code: 1, err: /permission denied/ })
      t.match(await as('root', 'role', 'get', 'r'), {
        out: /KV Read:\n\t\[k, l\) \(prefix k\)\n\tp\n/,
      })
      t.match(await as('root', 'user', 'get', 'u'), { out: 'User: u\nRoles: r\n' })
      t.match(await ctl.run(['--user=u:wrong', 'get', 'k1']), { err: /invalid user ID/ })
    },
  )

  await Promise.all(cluster.processes.members.map((member) => member.end('SIGKILL')))
  const { dir } = cluster.processes
  const files = readdirSync(dir, { recursive: true, withFileTypes: true })
  const written = files
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath, file.name))
  t.ok(
    written.some((file) => readFileSync(file).includes('filler')),
    'what is written can be found',
  )
  const told = written.filter((file) => readFileSync(file).includes(SECRET))
  t.same(told, [], 'the password is in no log and in no store')
})

test('a member authenticates by JWT, or by client certificate if there is no token', async (t) => {
  const folder = temporaryDir(t)
  const fileOf = (name: string, text: string): string => {
    const path = join(folder, name)
    writeFileSync(path, text)
    return path
  }
  // The client's certificate is for root.
  const { ca, caFile, server, client } = await makeCertificates()
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const priv = fileOf('jwt.key', privateKey.export({ type: 'sec1', format: 'pem' }))
  const pub = fileOf('jwt.pub', publicKey.export({ type: 'spki', format: 'pem' }))
  const plain = await freeAddress()
  const url = plain.url.replace('http:', 'https:')
  const member = launchLoneMember(t, 'keelson', join(folder, 'data'), { ...plain, url }, [
    `--cert-file=${server.certFile}`,
    `--key-file=${server.keyFile}`,
    `--trusted-ca-file=${caFile}`,
    '--client-cert-auth',
    '--bcrypt-cost=4',
    `--auth-token=jwt,pub-key=${pub},priv-key=${priv},sign-method=ES256,ttl=10m`,
  ])
  await member.says('ready to serve client requests')
  const channel = http2Engine.connect(url, { ...connectOptions, tls: { ca, ...client } })
  t.teardown(() => channel.close())
  const byCertificate = new User(channel)
  await setUp(byCertificate)
  t.equal(await byCertificate.outcome(auth('UserList'), {}), 'OK', 'root by certificate')

  const u = new ReturningUser(channel, 'u')
  t.equal(await u.outcome(kv('Range'), { key: bytes('k') }), 'OK')
  t.equal(await u.outcome(auth('UserList'), {}), DENIED, 'the token goes before the certificate')
  await byCertificate.call(auth('RoleAdd'), { name: 'another' })
  t.equal(await u.outcome(kv('Range'), { key: bytes('k') }), 'OK', 'after a new login')
  t.equal(u.logins, 2, 'since the revision of the first was old')
})
