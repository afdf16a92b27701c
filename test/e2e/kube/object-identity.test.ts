import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { createLocalJWKSet, jwtVerify, type JSONWebKeySet } from 'jose'
import { test } from 'tap'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { ask, startObjects, type ObjectPlace, type Reply } from './object-client.ts'

const PODS = '/api/v1/namespaces/default/pods'
const ACCOUNT = '/api/v1/namespaces/default/serviceaccounts/robot'

async function newToken(place: ObjectPlace, spec: JsonObject = {}): Promise<Reply> {
  return ask(place, 'POST', `${ACCOUNT}/token`, { body: { spec } })
}

function tokenIn({ object }: Reply): string {
  return String((object['status'] as JsonObject)['token'])
}

async function asToken(place: ObjectPlace, token: string, path: string): Promise<Reply> {
  return ask(place, 'GET', path, { as: 'nobody', headers: { authorization: `Bearer ${token}` } })
}

void test('the API server authenticates and authorizes certificates and tokens', async (t) => {
  const place = await startObjects(t)
  const keys = join(place.dir, 'object-keys')

  await t.test("the API server's key files are accessible only to their owner", (t) => {
    for (const file of readdirSync(keys)) t.equal(statSync(join(keys, file)).mode & 0o077, 0, file)
    t.end()
  })

  await t.test(
    'system:masters is allowed, and other users get a 403 that says what is forbidden',
    async (t) => {
      t.equal((await ask(place, 'GET', PODS)).status, 200)
      const nobody = await ask(place, 'GET', PODS, { as: 'nobody' })
      t.match(nobody.object, { code: 403, reason: 'Forbidden', details: { kind: 'pods' } })
      t.equal((await ask(place, 'GET', '/livez', { as: 'nobody' })).status, 200)
      const authority = await ApiCertificateAuthority.open(keys)
      const eve = await authority.issue({ name: 'eve', groups: ['readers'] })
      const refused = await ask(place, 'DELETE', `${PODS}/x`, { as: eve })
      const deed = 'cannot delete resource "pods" in API group "" in the namespace "default"'
      t.equal(refused.object['message'], `pods "x" is forbidden: User "eve" ${deed}`)
      t.equal((await ask(place, 'GET', '/apis', { as: eve })).status, 200, 'she may look around')
      const masters = { 'impersonate-user': 'eve', 'impersonate-group': 'system:masters' }
      t.equal((await ask(place, 'GET', PODS, { as: eve, headers: masters })).status, 403)
    },
  )

  await t.test('a client certificate from another CA grants no access', async (t) => {
    const other = await ApiCertificateAuthority.open(t.testdir())
    const admin = await other.issue({ name: 'admin', groups: ['system:masters'] })
    t.equal((await ask(place, 'GET', PODS, { as: admin })).status, 403)
  })

  await t.test('system:masters can impersonate a service account', async (t) => {
    const headers = { 'impersonate-user': 'system:serviceaccount:default:robot' }
    const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
    const { object } = await ask(place, 'POST', path, { headers, body })
    const groups = ['system:serviceaccounts', 'system:serviceaccounts:default']
    t.match(object, { status: { userInfo: { groups: [...groups, 'system:authenticated'] } } })
    t.equal((await ask(place, 'GET', PODS, { headers })).status, 403)
  })

  await t.test('a service account token authenticates until the account is deleted', async (t) => {
    const account = { metadata: { name: 'robot' } }
    await ask(place, 'POST', '/api/v1/namespaces/default/serviceaccounts', { body: account })
    const token = tokenIn(await newToken(place, { expirationSeconds: 600 }))
    const { object: jwks } = await asToken(place, token, '/openid/v1/jwks')
    const { bytes } = await asToken(place, token, '/openid/v1/jwks')
    t.same(jwks, {}, 'it has a type of its own')
    const keySet = createLocalJWKSet(JSON.parse(bytes.toString()) as JSONWebKeySet)
    const { payload } = await jwtVerify(token, keySet)
    t.equal(payload.sub, 'system:serviceaccount:default:robot', 'others can check it')
    t.equal((payload.exp ?? 0) - (payload.iat ?? 0), 600)
    t.match((await asToken(place, token, PODS)).object, { code: 403 }, 'it is known, and refused')
    const changed = `${token.slice(0, -6)}AAAAAA`
    t.match((await asToken(place, changed, PODS)).object, { code: 401, reason: 'Unauthorized' })

    const elsewhere = tokenIn(await newToken(place, { audiences: ['vault'] }))
    t.equal((await asToken(place, elsewhere, PODS)).status, 401, 'it is for somebody else')
    const path = '/apis/authentication.k8s.io/v1/tokenreviews'
    const review = (spec: JsonObject): Promise<Reply> =>
      ask(place, 'POST', path, { body: { spec } })
    const { object: known } = await review({ token: elsewhere, audiences: ['vault', 'other'] })
    t.match(known, { status: { authenticated: true, audiences: ['vault'] } })
    t.match((await review({ token: elsewhere })).object, { status: { error: /token audiences/ } })

    const brief = await newToken(place, { expirationSeconds: 5 })
    t.match(brief.object, { code: 422, message: /less than 10 minutes/ })
    await ask(place, 'DELETE', ACCOUNT)
    t.equal((await asToken(place, token, PODS)).status, 401, 'the account is gone')
  })

  await t.test('a token that is bound to a pod is invalid once the pod is deleted', async (t) => {
    const account = { metadata: { name: 'robot' } }
    await ask(place, 'POST', '/api/v1/namespaces/default/serviceaccounts', { body: account })
    const spec = { serviceAccountName: 'robot', containers: [{ name: 'c', image: 'i' }] }
    await ask(place, 'POST', PODS, { body: { metadata: { name: 'p' }, spec } })
    const boundObjectRef = { kind: 'Pod', apiVersion: 'v1', name: 'p' }
    const token = tokenIn(await newToken(place, { boundObjectRef }))
    t.equal((await asToken(place, token, '/apis')).status, 200)
    await ask(place, 'DELETE', `${PODS}/p`)
    // A list waits until the cache, against which tokens are checked, is current.
    await ask(place, 'GET', PODS)
    t.equal((await asToken(place, token, '/apis')).status, 401)
    const none = await newToken(place, { boundObjectRef })
    t.match(none.object, { code: 404, message: 'pods "p" not found' })
  })
})
