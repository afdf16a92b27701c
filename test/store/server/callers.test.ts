import { createHmac, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { test, type Test } from 'tap'
import { AuthStore, AuthError } from '../../../src/store/state/auth/index.ts'
import { Later } from '../../../src/base/index.ts'
import type { Member } from '../../../src/store/member/index.ts'
import {
  createAuthService,
  type AuthServiceOptions,
} from '../../../src/store/server/services/auth.ts'
import { authorized } from '../../../src/store/server/auth/authorization.ts'
import { bcryptHasher } from '../../../src/store/server/auth/bcrypt-hasher.ts'
import {
  Authenticator,
  type JwtTokenProvider,
} from '../../../src/store/server/auth/authenticator.ts'
import { HashQueue } from '../../../src/store/server/auth/hash-queue.ts'
import { jwtTokens, type JwtOptions } from '../../../src/store/server/auth/jwt.ts'
import { PasswordVerifier } from '../../../src/store/server/auth/password-verifier.ts'
import { permitWatch } from '../../../src/store/server/services/watch/permission.ts'
import { MemoryBackend } from '../state/mvcc/memory-world.ts'
import { newLedger } from './ledger-fixture.ts'

// How members find out who calls: passwords, tokens, certificates.

const base64 = (text: string): string => Buffer.from(text).toString('base64')

function authWith(hash: string): AuthStore {
  const auth = new AuthStore(new MemoryBackend())
  const options = { noPassword: false }
  for (const name of ['root', 'u']) {
    auth.addUser({ name, password: '', options, hashedPassword: base64(hash) })
  }
  auth.addUser({
    name: 'by certificate',
    password: '',
    options: { noPassword: true },
    hashedPassword: '',
  })
  auth.grantRole('root', 'root')
  auth.enable()
  return auth
}

async function codeOf(act: () => unknown): Promise<string> {
  try {
    await act()
    return 'ok'
  } catch (error) {
    if (!(error instanceof AuthError)) throw error
    return error.code
  }
}

const caller = { aborted: false, peer: '10.0.0.1:1' }

test('password checks run two at a time, and a correct password is cached', async (t) => {
  let looked = 0
  let atOnce = 0
  const hasher = {
    hash: async (password: string) => password,
    matches: async (password: string, hash: string) => {
      looked += 1
      atOnce += 1
      t.ok(atOnce <= 2)
      await wait(1)
      atOnce -= 1
      return password === hash
    },
  }
  const auth = authWith('secret')
  const checks = new PasswordVerifier(hasher)
  const check = (name: string, password = 'secret') =>
    codeOf(async () => {
      if ((await checks.isRight(auth, { name, password }, caller)) !== true)
        throw new AuthError('authenticationFailed')
    })
  const many = Array.from({ length: 50 }, () => check('u'))
  t.same(new Set(await Promise.all([...many, check('root')])), new Set(['ok']))
  t.equal(looked, 2, 'of many who come back at once, one is looked at')
  t.equal(await check('u', 'wrong'), 'authenticationFailed')
  t.equal(await check('u', 'wrong'), 'authenticationFailed')
  t.equal(looked, 4, 'a wrong one each time')
  t.equal(await check('nobody'), 'authenticationFailed')
  t.equal(looked, 5, 'who does not exist takes as long')
  t.equal(await check('by certificate'), 'noPasswordUser')
  t.equal(await check('u'), 'ok')
  t.equal(looked, 5)
  auth.changePassword('root', base64('other'))
  t.equal(await check('u'), 'ok')
  t.equal(looked, 6, 'a change of auth forgets all')
  t.equal(await check('root'), 'authenticationFailed')
  auth.disable()
  t.equal(await check('u'), 'notEnabled')
})

test('a flood of password guesses does not lock out a valid login', async (t) => {
  let looked = 0
  const open: (() => void)[] = []
  const matches = async (password: string, hash: string) => {
    looked += 1
    if (password.startsWith('slow')) await new Promise<void>((resolve) => open.push(resolve))
    return password === hash
  }
  const auth = authWith('secret')
  const checks = new PasswordVerifier({ hash: async (password) => password, matches })
  const check = (password: string, from = caller) =>
    checks.isRight(auth, { name: 'u', password }, from)
  t.equal(await check('secret'), true)
  for (let each = 0; each < 1100; each++) await check(`wrong ${each}`)
  looked = 0
  t.equal(await check('secret'), true)
  t.equal(looked, 0, 'a right one is still known')

  const first = Promise.all([check('slow'), check('slow too')])
  const leaving = { aborted: false, peer: '10.0.0.9:1' }
  const guesses = Array.from({ length: 32 }, (_, each) =>
    check(`guess ${each}`, each % 2 === 0 ? leaving : { aborted: false, peer: '10.0.0.9:2' }),
  )
  await t.rejects(check('one more', { aborted: false, peer: '10.0.0.9:3' }), {
    code: 'tooManyRequests',
  })
  const other = checks.isRight(auth, { name: 'root', password: 'secret' }, caller)
  const shared = check('guess 0', caller)
  leaving.aborted = true
  const late = check('guess 0 again', { aborted: false, peer: '10.0.0.9:3' })
  t.equal(await shared, undefined, 'to be asked anew')
  looked = 0
  for (const go of open) go()
  t.same(await first, [false, false])
  t.same([await other, await late], [true, false])
  t.equal(looked, 18, 'nobody looks at what nobody waits for')
  t.same(new Set(await Promise.all(guesses)), new Set([undefined, false]))
})

test('a burst of logins from one address does not delay another address', async (t) => {
  const queue = new HashQueue()
  const order: string[] = []
  const logIn = (peer: string, user: string) =>
    queue.run({ aborted: false, peer }, { name: user, password: '' }, async () => order.push(user))
  const many = Array.from({ length: 2000 }, (_, at) => logIn(`10.0.0.1:${at}`, `user${at}`))
  await Promise.all([...many, logIn('10.0.0.2:1', 'other')])
  t.equal(order.length, 2001)
  t.equal(order.indexOf('other'), 3)
})

test('the password hash queue is bounded in bytes, per address and in total', async (t) => {
  const queue = new HashQueue()
  const password = 'x'.repeat(1024 * 1024)
  const served = async (addresses: number): Promise<number> => {
    const calls = Array.from({ length: 40 }, (_, at) =>
      queue.run(
        { aborted: false, peer: `10.0.0.${at % addresses}:1` },
        { password },
        async () => 0,
      ),
    )
    return (await Promise.allSettled(calls)).filter(({ status }) => status === 'fulfilled').length
  }
  t.equal(await served(1), 2 + 4)
  t.equal(await served(40), 2 + 16)
})

test('queueing a login does not scan the whole password hash queue', async (t) => {
  const queue = new HashQueue()
  let looks = 0
  const counted = {
    peer: caller.peer,
    get aborted() {
      looks += 1
      return false
    },
  }
  await Promise.all(
    Array.from({ length: 1000 }, (_, at) =>
      queue.run(counted, { name: `user${at}`, password: '' }, async () => 0),
    ),
  )
  t.ok(looks <= 2000, `${looks} looks`)
})

test('Authenticate rejects an overlong password before it does any other work', async (t) => {
  const service = createAuthService({} as Member, {} as AuthServiceOptions)
  const call = { ...caller, signal: new AbortController().signal, metadata: new Map() }
  const login = { name: 'u', password: 'x'.repeat(4096) }
  t.equal(await codeOf(() => service.Authenticate?.(login, call)), 'authenticationFailed')
})

test("the bcrypt hasher verifies Go's hashes and has Go's 72-byte limit", async (t) => {
  const hasher = bcryptHasher(4)
  const made = await hasher.hash('pässword')
  t.match(made, /^\$2a\$04\$/)
  t.equal(await hasher.matches('pässword', made), true)
  t.equal(await hasher.matches('password', made), false)
  // Made by golang.org/x/crypto/bcrypt.
  const goHash = '$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga'
  t.equal(await hasher.matches('allmine', goHash), true)
  const htpasswdHash = `$2y${goHash.slice(3)}`
  t.equal(await hasher.matches('allmine', htpasswdHash), true)
  t.equal(await hasher.matches('other', htpasswdHash), false)
  for (const none of ['', 'x', `${goHash}x`]) t.equal(await hasher.matches('allmine', none), false)
  await t.rejects(hasher.hash('x'.repeat(73)), {
    code: 'Unknown',
    message: 'bcrypt: password length exceeds 72 bytes',
  })
})

const pem = (key: KeyObject): Buffer =>
  Buffer.from(key.export({ type: key.type === 'private' ? 'pkcs8' : 'spki', format: 'pem' }))

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
const ec = (namedCurve: string) => generateKeyPairSync('ec', { namedCurve })
const author = { username: 'u', authRevision: 7 }
const ttlMs = 3_600_000

async function signsAndVerifies(
  t: Test,
  method: string,
  keys: { readonly privateKey: KeyObject; readonly publicKey: KeyObject },
): Promise<void> {
  const privateKey = pem(keys.privateKey)
  const publicKey = pem(keys.publicKey)
  const tokens = await jwtTokens({ method, privateKey, publicKey, ttlMs })
  const reader = await jwtTokens({ method, privateKey: undefined, publicKey, ttlMs })
  const token = await tokens.sign(author)
  for (const side of [tokens, reader]) {
    t.strictSame(await side.verify(token), author, method)
    t.strictSame(side.verify(token), author, 'known now')
  }
  const [head = '', claims = '', signature = ''] = token.split('.')
  const more = Buffer.from(JSON.stringify({ username: 'root', revision: 7 })).toString('base64url')
  t.equal(await reader.verify(`${head}.${more}.${signature}`), undefined, 'other claims')
  const none = Buffer.from('{"alg":"none","typ":"JWT"}').toString('base64url')
  t.equal(await reader.verify(`${none}.${claims}.`), undefined, 'no signature')
  // Who takes a public key for a secret lets everybody sign.
  const hs = Buffer.from('{"alg":"HS256","typ":"JWT"}').toString('base64url')
  const forged = createHmac('sha256', publicKey).update(`${hs}.${more}`).digest('base64url')
  t.equal(await reader.verify(`${hs}.${more}.${forged}`), undefined, 'signed by the public key')
  await t.rejects(reader.sign(author), { message: /verify-only key/ })
}

test('JWTs are signed and verified with every method that etcd supports', async (t) => {
  for (const method of ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512']) {
    await signsAndVerifies(t, method, rsa)
  }
  await signsAndVerifies(t, 'ES256', ec('P-256'))
  await signsAndVerifies(t, 'ES384', ec('P-384'))
  await signsAndVerifies(t, 'ES512', ec('P-521'))
  await signsAndVerifies(t, 'EdDSA', generateKeyPairSync('ed25519'))
  for (const method of ['HS256', 'HS384', 'HS512']) {
    const privateKey = Buffer.alloc(64, 'k')
    const tokens = await jwtTokens({ method, privateKey, publicKey: undefined, ttlMs })
    t.strictSame(await tokens.verify(await tokens.sign(author)), author, method)
  }
  const reader = await jwtTokens({
    ...jwt('RS256'),
    privateKey: Buffer.of(),
    publicKey: pem(rsa.publicKey),
  })
  await t.rejects(reader.sign(author), { message: /verify-only key/ }, 'an empty file is no key')
  let now = 1_000_000
  const short = await jwtTokens({ ...jwt('RS256'), ttlMs: 1_000 }, () => now)
  const token = await short.sign(author)
  t.strictSame(await short.verify(token), author)
  now += 999
  t.strictSame(await short.verify(token), author)
  now += 1
  t.equal(await short.verify(token), undefined, 'its time is over')
})

function jwt(method: string, more: Partial<JwtOptions> = {}): JwtOptions {
  return { method, privateKey: pem(rsa.privateKey), publicKey: undefined, ttlMs, ...more }
}

test('JWT setup rejects an unknown sign method and missing or mismatched keys', async (t) => {
  const stranger = pem(generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey)
  const weak = generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey
  for (const [options, message] of [
    [jwt(''), /^sign-method must be one of HS256/],
    [jwt('none'), /^sign-method must be one of HS256/],
    [jwt('RS256', { publicKey: stranger }), /does not match/],
    [jwt('RS256', { privateKey: undefined }), /needs priv-key, or pub-key/],
    [jwt('HS256', { privateKey: undefined }), /needs priv-key/],
    [jwt('HS256', { privateKey: Buffer.of() }), /needs priv-key/],
    [jwt('RS256', { privateKey: pem(weak) }), /needs a key of 2048 bits/],
    [jwt('ES256'), /needs a key of type prime256v1/],
    [jwt('ES256', { privateKey: pem(ec('P-384').privateKey) }), /prime256v1/],
  ] as const) {
    await t.rejects(jwtTokens(options), { message })
  }
})

/** A member that has applied entry 5, and hears of the login of `late.7` when it catches up. */
function memberWith(auth: AuthStore) {
  let applied = 5
  return {
    auth,
    status: () => ({ raft: { applied } }),
    linearizable: () => {
      if (applied < 7) auth.login('u', 'late.7')
      applied = 7
      const now = new Later<void>()
      now.settle()
      return now
    },
  } as unknown as Member
}

test('the server identifies a caller by its token, or else by its certificate', async (t) => {
  const auth = authWith('secret')
  const { revision: authRevision } = auth
  auth.login('u', 'known.3')
  const signal = new AbortController().signal
  const asked = async (
    metadata: Readonly<Record<string, string>>,
    commonName?: string,
    signedTokens?: JwtTokenProvider,
  ) => {
    const callers = new Authenticator(memberWith(auth), {
      signedTokens,
      certificateNames: true,
    })
    const call = { aborted: false, signal, peer: 'test', commonName }
    return callers.identify({ ...call, metadata: new Map(Object.entries(metadata)) })
  }
  const u = { username: 'u', authRevision }
  t.strictSame(await asked({ token: 'known.3' }), u)
  t.strictSame(await asked({ authorization: 'Bearer known.3' }), u, "the gateway's way")
  t.strictSame(await asked({ token: 'known.3', authorization: 'other' }), u)
  t.strictSame(await asked({ token: 'late.7' }), u, 'given by another member just now')
  for (const token of ['', 'known', 'known.4', 'late.99', 'x.y']) {
    t.equal(await codeOf(() => asked({ token }, 'root')), 'invalidToken', token)
  }
  t.equal(await asked({}), undefined)
  t.strictSame(await asked({}, 'root'), { username: 'root', authRevision })
  t.equal(
    await asked({ 'grpcgateway-accept': '*/*' }, 'root'),
    undefined,
    'the certificate is its own',
  )
  const signed = await jwtTokens(jwt('RS256'))
  const token = await signed.sign(author)
  t.strictSame(await asked({ token }, 'root', signed), author)
  t.equal(await codeOf(() => asked({ token: 'known.3' }, 'root', signed)), 'invalidToken')
})

test("a caller's permissions come from the auth state after a snapshot install", async (t) => {
  const before = authWith('secret')
  const after = authWith('secret')
  before.grantRole('u', 'root')
  after.login('u', 'late.7')
  const lagging = () => {
    const member = {
      auth: before,
      load: newLedger(),
      status: () => ({ raft: { applied: 5 } }),
      linearizable: () => {
        member.auth = after
        const now = new Later<void>()
        now.settle()
        return now
      },
    }
    return member as unknown as Member
  }
  const options = { signedTokens: undefined, certificateNames: false }
  const { signal } = new AbortController()
  const call = { ...caller, signal, metadata: new Map([['token', 'late.7']]) }

  const watched = lagging()
  const key = { key: Uint8Array.of(1), rangeEnd: new Uint8Array(0) }
  const permission = await permitWatch(watched, new Authenticator(watched, options), call, key)
  t.match(permission, { refusal: /PermissionDenied/ })

  const hashed = lagging()
  const service = { Hash: () => ({ hash: 1 }) }
  const all = { 'etcdserverpb.Maintenance': service }
  const { Hash } =
    authorized(all, hashed, new Authenticator(hashed, options))['etcdserverpb.Maintenance'] ?? {}
  t.equal(await codeOf(() => Hash?.({}, call)), 'permissionDenied')
})
