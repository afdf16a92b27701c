import { test } from 'tap'
import {
  AuthStore,
  AuthError,
  permitPut,
  permitRange,
  permitReads,
  permitRoot,
  permitTxn,
  type RequestAuthor,
  type LeaseKeyRangeChecker,
} from '../../../../src/store/state/auth/index.ts'
import { TokenLogins } from '../../../../src/store/state/auth/token-logins.ts'
import { latin1ToBytes, seededRandom, type Random } from '../../../../src/base/index.ts'
import { PermissionType, type Permission } from '../../../../src/proto/generated/messages.ts'
import { MemoryBackend } from '../mvcc/memory-world.ts'
import { KEYS, oneOf } from '../mvcc/random-requests.ts'
import { bytes, compareOf, op, putOf, txnOf } from '../mvcc/requests.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const HASH = Buffer.from('$2a$04$hash').toString('base64')
const { READ, READWRITE, WRITE } = PermissionType

/** `ok`, or the code of the refusal. */
function outcome(act: () => void): string {
  try {
    act()
    return 'ok'
  } catch (error) {
    if (!(error instanceof AuthError)) throw error
    return error.code
  }
}

function userOf(name: string, noPassword = false, hashedPassword = HASH) {
  return { name, password: '', options: { noPassword }, hashedPassword }
}

function permission(permType: number, key: string, rangeEnd = ''): Permission {
  return { permType, key: bytes(key), rangeEnd: bytes(rangeEnd) }
}

function restored(backend: MemoryBackend): AuthStore {
  const auth = new AuthStore(backend)
  for (const key of [...backend.records.keys()].toSorted()) {
    auth.restore(latin1ToBytes(key), backend.records.get(key) ?? new Uint8Array())
  }
  return auth
}

/** All that can be asked of it. */
function factsOf(auth: AuthStore): unknown {
  return [auth.enabled, auth.revision, auth.users(), auth.roles()]
}

test('auth changes survive a restart, and a refused change alters nothing', (t) => {
  const backend = new MemoryBackend()
  const auth = new AuthStore(backend)
  const range = { role: 'r', key: bytes('k'), rangeEnd: bytes('l') }
  // What is done, what it comes to, and the revision then.
  const steps: readonly (readonly [() => void, string, number])[] = [
    [() => auth.disable(), 'ok', 1],
    [() => auth.enable(), 'rootUserMissing', 1],
    [() => auth.addUser(userOf('')), 'userNameEmpty', 1],
    [() => auth.addUser(userOf('root')), 'ok', 2],
    [() => auth.addUser(userOf('root')), 'userExists', 2],
    [() => auth.addUser(userOf('x', false, 'no base64!')), 'noPasswordUser', 2],
    [() => auth.enable(), 'rootRoleMissing', 2],
    [() => auth.grantRole('nobody', 'root'), 'userNotFound', 2],
    [() => auth.grantRole('root', 'r'), 'roleNotFound', 2],
    [() => auth.grantRole('root', 'root'), 'ok', 3],
    [() => auth.grantRole('root', 'root'), 'ok', 3],
    [() => auth.addRole(''), 'roleNameEmpty', 3],
    [() => auth.addRole('r'), 'ok', 4],
    [() => auth.addRole('r'), 'roleExists', 4],
    [() => auth.grantPermission('r', undefined), 'permissionNotGiven', 4],
    [() => auth.grantPermission('r', permission(READ, '')), 'invalidManagement', 4],
    [() => auth.grantPermission('r', permission(READ, 'b', 'a')), 'invalidManagement', 4],
    [() => auth.grantPermission('no', permission(READ, 'a')), 'roleNotFound', 4],
    [() => auth.grantPermission('r', permission(READ, 'k', 'l')), 'ok', 5],
    [() => auth.grantPermission('r', permission(READ, 'a', '\0')), 'ok', 6],
    [() => auth.grantPermission('r', permission(WRITE, 'k', 'l')), 'ok', 7],
    [() => auth.revokePermission({ ...range, rangeEnd: bytes('m') }), 'permissionNotGranted', 7],
    [() => auth.addUser(userOf('ü', true)), 'ok', 8],
    [() => auth.addUser(userOf('z')), 'ok', 9],
    [() => auth.grantRole('z', 'r'), 'ok', 10],
    [() => auth.revokeRole('z', 'root'), 'roleNotGranted', 10],
    [() => auth.enable(), 'ok', 10],
    [() => auth.enable(), 'ok', 10],
    [() => auth.deleteUser('root'), 'invalidManagement', 10],
    [() => auth.deleteRole('root'), 'invalidManagement', 10],
    [() => auth.revokeRole('root', 'root'), 'invalidManagement', 10],
    [() => auth.changePassword('no', HASH), 'userNotFound', 10],
    [() => auth.changePassword('ü', HASH), 'ok', 11],
    [() => auth.login('ü', 'token.1'), 'authenticationFailed', 11],
    [() => auth.login('no', 'token.1'), 'authenticationFailed', 11],
    [() => auth.login('z', 'token.1'), 'ok', 11],
  ]
  for (const [at, [act, wanted, revision]] of steps.entries()) {
    const before = factsOf(auth)
    const records = new Map(backend.records)
    t.equal(outcome(act), wanted, `step ${at}`)
    t.equal(auth.revision, revision, `revision after step ${at}`)
    if (wanted !== 'ok') {
      t.same(factsOf(auth), before)
      t.same(backend.records, records)
    }
    t.strictSame(factsOf(restored(backend)), factsOf(auth))
  }
  t.same(
    auth.users().map(({ name, passwordHash, roles }) => [name, passwordHash, roles]),
    [
      ['root', HASH, ['root']],
      ['z', HASH, ['r']],
      ['ü', '', []],
    ],
    'in byte order; no password for who has none',
  )
  t.same(auth.role('r')?.permissions, [permission(READ, 'a', '\0'), permission(WRITE, 'k', 'l')])
  auth.deleteRole('r')
  t.same(auth.user('z')?.roles, [], 'who had the role has lost it')
  auth.disable()
  t.equal(auth.logins.userOf('token.1'), undefined, 'logins end with auth')
  t.equal(auth.revision, 13)
  t.strictSame(factsOf(restored(backend)), factsOf(auth))
  t.end()
})

test('the auth store reports a malformed stored record as damaged', (t) => {
  const backend = new MemoryBackend()
  const auth = new AuthStore(backend)
  auth.addUser(userOf('a'))
  auth.addRole('r')
  for (const key of backend.records.keys()) {
    for (const value of ['', 'null', '{}', '[', '{"name":"a","permissions":[1]}']) {
      const act = () => new AuthStore(backend).restore(latin1ToBytes(key), bytes(value))
      t.equal(outcome(act), 'damaged', `${key} ${value}`)
    }
  }
  t.equal(
    outcome(() => auth.restore(bytes('Ax'), bytes('{}'))),
    'damaged',
  )
  t.end()
})

/** Whether some one permission is on each piece between two neighbouring edges of the range. */
function slowlyPermitted(
  permissions: readonly Permission[],
  kind: number,
  from: string,
  to: string,
): boolean {
  const end = (rangeEnd: Uint8Array, key: string): string => {
    const text = Buffer.from(rangeEnd).toString('latin1')
    return text === '' ? `${key}\0` : text === '\0' ? '\u0100' : text
  }
  const spans = permissions
    .filter(({ permType }) => permType === kind || permType === READWRITE)
    .map(({ key, rangeEnd }) => {
      const start = Buffer.from(key).toString('latin1')
      return [start, end(rangeEnd, start)] as const
    })
  const edges = [...new Set([from, to, ...spans.flat()])].toSorted()
  const pieces = edges.filter((edge) => edge >= from && edge < to)
  return pieces.every((piece) => spans.some(([start, stop]) => start <= piece && piece < stop))
}

function randomEnd(random: Random): string {
  return oneOf(random, ['', '\0', ...KEYS])
}

test("a user's range permissions combine across roles as in a reference model", (t) => {
  let permitted = 0
  for (const seed of seedsOf(t, 60)) {
    const random = seededRandom(seed)
    const auth = new AuthStore(new MemoryBackend())
    auth.addUser(userOf('root'))
    auth.grantRole('root', 'root')
    auth.addUser(userOf('u'))
    const granted = new Map<string, Permission>()
    for (const role of ['r1', 'r2', 'r3']) {
      auth.addRole(role)
      auth.grantRole('u', role)
      for (let at = 0; at < 3; at++) {
        const key = oneOf(random, KEYS)
        const rangeEnd = randomEnd(random)
        const one = permission(oneOf(random, [READ, WRITE, READWRITE]), key, rangeEnd)
        const isTaken = outcome(() => auth.grantPermission(role, one)) === 'ok'
        // Of two on one range within a role the newer counts.
        if (isTaken) granted.set(JSON.stringify([role, key, rangeEnd]), one)
      }
    }
    auth.enable()
    const author = { username: 'u', authRevision: auth.revision }
    for (let at = 0; at < 200; at++) {
      const key = oneOf(random, KEYS)
      const rangeEnd = randomEnd(random)
      const to = rangeEnd === '' ? `${key}\0` : rangeEnd === '\0' ? '\u0100' : rangeEnd
      if (to <= key) continue
      const range = { key: bytes(key), rangeEnd: bytes(rangeEnd) }
      const found = outcome(() => permitRange(auth, author, range))
      const wanted = slowlyPermitted([...granted.values()], READ, key, to)
        ? 'ok'
        : 'permissionDenied'
      if (found !== wanted) t.equal(found, wanted, `seed ${seed}: ${JSON.stringify([key, to])}`)
      if (found === 'ok') permitted += 1
    }
  }
  t.ok(permitted > 100, `${permitted} ranges were permitted`)
  t.end()
})

test('auth checks refuse anonymous, unknown, stale and unpermitted callers', (t) => {
  const auth = new AuthStore(new MemoryBackend())
  for (const name of ['root', 'u']) auth.addUser(userOf(name))
  auth.grantRole('root', 'root')
  auth.addRole('r')
  auth.grantRole('u', 'r')
  auth.grantPermission('r', permission(READWRITE, 'k', 'l'))
  auth.enable()
  const { revision } = auth
  const by = (username: string, authRevision = revision): RequestAuthor => ({
    username,
    authRevision,
  })
  const range = { key: bytes('k1'), rangeEnd: bytes('') }
  const reads = (author: RequestAuthor) => outcome(() => permitRange(auth, author, range))
  t.equal(reads({ username: '', authRevision: 0 }), 'userNameEmpty')
  t.equal(reads(by('u', revision - 1)), 'oldRevision')
  t.equal(reads(by('root', revision - 1)), 'oldRevision')
  t.equal(reads(by('stranger')), 'permissionDenied')
  t.equal(reads(by('u')), 'ok')
  const manages = (author: RequestAuthor) => outcome(() => permitRoot(auth, author))
  t.equal(manages({ username: '', authRevision: 0 }), 'userNameEmpty')
  t.equal(manages(by('stranger')), 'userNotFound')
  t.equal(manages(by('u')), 'permissionDenied')
  t.equal(manages(by('root', 1)), 'ok', 'whatever the revision')

  const lessor: LeaseKeyRangeChecker = {
    keysAreWithin: (id, endOf) => id !== 7n || ['k1', 'a'].every((key) => endOf(key) !== undefined),
  }
  const permits = { auth, lessor }
  const puts = (request: Parameters<typeof putOf>[0]) =>
    outcome(() => permitPut(permits, by('u'), putOf(request)))
  t.equal(puts({ key: 'k1', lease: 8n }), 'ok')
  t.equal(puts({ key: 'k1', lease: 7n }), 'permissionDenied', 'the lease has a key of another')
  t.equal(
    outcome(() => permitReads(auth, by('u'), ['k1', 'a'])),
    'permissionDenied',
  )
  const runs = (request: Parameters<typeof txnOf>[0]) =>
    outcome(() => permitTxn(permits, by('u'), txnOf(request)))
  const own = op.put({ key: 'k2' })
  t.equal(runs({ success: [own], failure: [own] }), 'ok')
  t.equal(runs({ success: [own], failure: [op.put({ key: 'a' })] }), 'permissionDenied')
  t.equal(runs({ compare: [compareOf({ key: 'a' })], success: [own] }), 'permissionDenied')
  const nested = op.txn({ failure: [op.txn({ success: [op.del({ key: 'a' })] })] })
  t.equal(runs({ success: [own, nested] }), 'permissionDenied')
  t.equal(
    outcome(() => permitTxn(permits, by(''), txnOf({}))),
    'ok',
    'nothing is asked (etcd)',
  )
  t.end()
})

test('at 100,000 auth tokens, new logins evict the idlest tokens first', (t) => {
  const logins = new TokenLogins()
  logins.begin('used', 'a')
  logins.begin('idle', 'a')
  logins.pass(10_000, 300_000)
  logins.pass(20_000, 300_000)
  logins.userOf('used')
  for (let each = 1; each < 100_000; each++) logins.begin(`b.${each}`, 'b')
  t.equal(logins.size, 100_000)
  t.same([logins.userOf('used'), logins.userOf('idle')], ['a', undefined])
  t.end()
})

test('a login stays fast when the token table is full and must evict', (t) => {
  const logins = new TokenLogins()
  let number = 0
  /** The least CPU time of a round of logins. It counts as 1 ms at least, as a kernel may round. */
  const leastMs = (rounds: number): number => {
    let least = Infinity
    for (let round = 0; round < rounds; round++) {
      const begun = process.cpuUsage()
      for (let each = 0; each < 2_000; each++) logins.begin(`a.${(number += 1)}`, 'a')
      const { user, system } = process.cpuUsage(begun)
      least = Math.min(least, Math.max(1, (user + system) / 1000))
    }
    return least
  }
  const before = leastMs(50)
  t.equal(logins.size, 100_000)
  // Where each looks for the idlest anew, the last rounds take a hundred times as long.
  leastMs(10)
  const beyond = leastMs(5)
  t.ok(beyond < 20 * before, `${beyond} ms where it was ${before}`)
  t.equal(logins.size, 100_000)
  t.end()
})

test('an auth token expires after its idle TTL, or when its user is logged out', (t) => {
  const logins = new TokenLogins()
  logins.begin('a.1', 'a')
  logins.pass(50_000, 5_000)
  t.equal(logins.size, 1, 'one of before the clock was looked at begins then')
  for (const token of ['a.2', 'b.3']) logins.begin(token, token.slice(0, 1))
  for (let now = 51_000; now <= 70_000; now += 1_000) {
    t.equal(logins.userOf('a.1'), 'a', 'it is used on and on')
    logins.pass(now, 5_000)
  }
  t.equal(logins.size, 1, 'the others are over')
  logins.begin('b.4', 'b')
  logins.endOf('a')
  t.same([logins.userOf('a.1'), logins.userOf('b.4')], [undefined, 'b'])
  logins.pass(76_000, 5_000)
  t.equal(logins.size, 0, 'no sooner than after its time, and hardly later')
  t.end()
})
