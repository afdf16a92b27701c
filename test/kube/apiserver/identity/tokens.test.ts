import { generateKeyPairSync } from 'node:crypto'
import { calculateJwkThumbprint, SignJWT, UnsecuredJWT, type JWK } from 'jose'
import { test } from 'tap'
import { Secret, ServiceAccount } from '../../../../src/kube/api/generated/core.ts'
import { timeText } from '../../../../src/kube/api/times.ts'
import { requestedClaims } from '../../../../src/kube/apiserver/authn/token-claims.ts'
import {
  ISSUER,
  ServiceAccountTokenIssuer,
} from '../../../../src/kube/apiserver/authn/service-account-token-issuer.ts'
import {
  indexed,
  WatchCacheIndex,
} from '../../../../src/kube/apiserver/storage/watch-cache-index.ts'
import type { ApiStorageBackend } from '../../../../src/kube/apiserver/storage/object-storage.ts'
import { StoredObject, textToStore } from '../../../../src/kube/apiserver/storage/stored-object.ts'
import {
  tokenSecrets,
  withTokenSigner,
} from '../../../../src/kube/controllers/cluster/token-secrets.ts'
import { runControllerManager } from '../../../../src/kube/controllers/index.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { ManualClock } from '../../../harness/manual-clock.ts'
import { promptly } from '../../../harness/until.ts'
import { startWorld } from '../../../harness/api/world.ts'
import { replay } from './replay.ts'
import { TOKEN_RECORDING, tokenCases } from './token-cases.ts'

const newKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
const KEY = newKey()
const ACCOUNT = 'serviceaccounts/a/b'
const POD = 'pods/a/p'
const GRANT = {
  namespace: 'a',
  account: { name: 'b', uid: 'u' },
  pod: { name: 'p', uid: 'u' },
  id: 'i',
  audiences: [ISSUER],
  seconds: 600,
}

/** Tokens on a manual clock, with a cache and a store that a test fills by hand. */
function startTokens() {
  const clock = new ManualClock()
  const [index, stored] = [new WatchCacheIndex(), new Map<string, StoredObject>()]
  const reads: string[] = []
  const read = async (path: string) => (reads.push(path), stored.get(path))
  const storage = { registry: { index }, store: { read } } as unknown as ApiStorageBackend
  const pem = KEY.export({ type: 'pkcs8', format: 'pem' })
  const tokens = new ServiceAccountTokenIssuer(pem, clock, storage)
  const put = (path: string, metadata: JsonObject = {}, { isCached = true, data = {} } = {}) => {
    const object = { metadata: { uid: 'u', ...metadata }, data }
    const one = new StoredObject(path, 1, textToStore(object))
    stored.set(path, one)
    if (isCached) index.set(indexed(one, object))
  }
  const problemOf = async (token: string) => {
    const checked = await tokens.check(token, [ISSUER])
    return 'problem' in checked ? checked.problem : undefined
  }
  put(ACCOUNT)
  put(POD)
  return { clock, tokens, reads, put, problemOf }
}

void test('service account tokens are issued and reviewed as in kube-apiserver', (t) =>
  replay(t, tokenCases, TOKEN_RECORDING))

void test('service account token validation allows one minute of clock skew', async (t) => {
  const issuer = startTokens()
  issuer.clock.advance(100_000)
  const token = issuer.tokens.issue(GRANT)
  const { clock, problemOf } = startTokens()
  t.match(await problemOf(token), /not valid yet/)
  clock.advance(41_000)
  t.equal(await problemOf(token), undefined)
  clock.advance(718_000)
  t.equal(await problemOf(token), undefined)
  clock.advance(2000)
  t.match(await problemOf(token), /has expired/)
})

for (const path of [ACCOUNT, POD]) {
  void test(`a bound token expires a minute after the deletionTimestamp of ${path}`, async (t) => {
    const { clock, tokens, put, problemOf } = startTokens()
    const token = tokens.issue(GRANT)
    put(path, { deletionTimestamp: timeText(clock.wallTime() + 30_000) })
    clock.advance(89_000)
    t.equal(await problemOf(token), undefined)
    clock.advance(2000)
    t.match(await problemOf(token), /has been (deleted|invalidated)/)
  })
}

void test('token validation reads the store only if the cache cannot confirm the token', async (t) => {
  const { tokens, reads, put, problemOf } = startTokens()
  t.equal(await problemOf(tokens.issue(GRANT)), undefined)
  t.same(reads, [])
  put(POD, { uid: 'next' }, { isCached: false })
  t.equal(await problemOf(tokens.issue({ ...GRANT, pod: { name: 'p', uid: 'next' } })), undefined)
  t.same(reads, [POD])
})

void test("a service account token needs the cluster's own signature and issuer", async (t) => {
  const { clock, tokens, problemOf } = startTokens()
  const claims = requestedClaims(GRANT, clock.wallTime())
  const signed = (key: typeof KEY, more = {}) =>
    new SignJWT({ ...claims, ...more }).setProtectedHeader({ alg: 'ES256' }).sign(key)
  t.equal(await problemOf(await signed(KEY)), undefined, "another library's token is accepted")
  const [header, , signature] = tokens.issue(GRANT).split('.')
  const [, longer] = tokens.issue({ ...GRANT, seconds: 9000 }).split('.')
  const refused = {
    'another key': await signed(newKey()),
    'another issuer': await signed(KEY, { iss: 'https://example.com' }),
    'no signature': new UnsecuredJWT(claims).encode(),
    'changed claims': `${header}.${longer}.${signature}`,
  }
  for (const [what, token] of Object.entries(refused)) t.equal(await problemOf(token), '', what)
  const [jwk = {}] = tokens.keySet()['keys'] as JWK[]
  t.equal(jwk.kid, await calculateJwkThumbprint(jwk))
})

void test('a legacy service account token is valid only while its Secret contains it', async (t) => {
  const { clock, tokens, put, problemOf } = startTokens()
  const token = tokens.issueForSecret('a', GRANT.account, 's')
  const holding = { data: { token: btoa(token) } }
  t.equal(await problemOf(token), 'Token has been invalidated')
  put('secrets/a/s', {}, holding)
  clock.advance(1e12)
  t.has(await tokens.check(token, [ISSUER]), { user: { name: 'system:serviceaccount:a:b' } })
  t.equal((await tokens.check(token, ['vault'])).user, undefined)
  put('secrets/a/s', {}, { data: { token: btoa('another') } })
  t.equal(await problemOf(token), "Token does not match server's copy")
  put('secrets/a/s', { deletionTimestamp: timeText(clock.wallTime()) }, holding)
  t.equal(await problemOf(token), 'Token has been invalidated')
  put('secrets/a/s', { labels: { 'kubernetes.io/legacy-token-invalid-since': 'x' } }, holding)
  t.match(await problemOf(token), /marked invalid/)
  put('secrets/a/s', {}, holding)
  put(ACCOUNT, { uid: 'next' })
  t.match(await problemOf(token), /UID \(next\) does not match/)
})

void test('a token Secret is populated, and is deleted with its service account', async (t) => {
  const world = await startWorld(t)
  const { client } = world
  const controllers = withTokenSigner([tokenSecrets], ({ name }, secret) => `${name} ${secret}`)
  runControllerManager(world, { holder: 'test', controllers, rootCa: 'ca' })
  const at = (name: string) => ({ namespace: 'default', name })
  const secrets = [{ name: 'first' }, { name: 'unrelated' }]
  const robot = await client.create(ServiceAccount, { metadata: at('robot'), secrets })
  for (const [name, account] of Object.entries({
    first: 'robot',
    second: 'robot',
    stray: 'none',
  })) {
    const metadata = { ...at(name), annotations: { 'kubernetes.io/service-account.name': account } }
    await client.create(Secret, { metadata, type: 'kubernetes.io/service-account-token' })
  }
  const filled = await promptly('it is filled', async () => {
    const secret = await client.get(Secret, at('first'))
    return secret?.data && secret
  })
  const data = { 'ca.crt': btoa('ca'), namespace: btoa('default'), token: btoa('robot first') }
  t.same(filled.data, data)
  t.equal(filled.metadata.annotations?.['kubernetes.io/service-account.uid'], robot.metadata.uid)
  await client.delete(Secret, at('first'))
  await promptly('the account forgets it', async () => {
    const account = await client.get(ServiceAccount, at('robot'))
    return account?.secrets?.map(({ name }) => name).join() === 'unrelated'
  })
  await client.delete(ServiceAccount, at('robot'))
  t.ok(await promptly('none is left', async () => (await client.list(Secret)).items.length === 0))
})
