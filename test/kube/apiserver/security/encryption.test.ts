import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../../src/base/index.ts'
import { connect } from '../../../../src/client/index.ts'
import { createApiServer, inMemoryTransport } from '../../../../src/kube/apiserver/index.ts'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'
import { realClock, realRandom } from '../../../../src/os/index.ts'
import { localChannel } from '../../../../src/rpc/index.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { ADMIN, Caller } from '../../differential/caller.ts'
import { startMemoryMember } from '../../../harness/api/api.ts'
import { encryptionConfig, provider, securityOf, yamlFile } from './files.ts'

const SECRETS = '/api/v1/namespaces/default/secrets'
const IDENTITY = provider('identity')

function rulesOf(dir: string, config: object) {
  const flags = { 'encryption-provider-config': yamlFile(dir, config) }
  return securityOf(flags).encryptionRules
}

/** A store, over which `serve` starts API servers with different providers. */
async function startStore(t: Test) {
  const dir = temporaryDir(t)
  const world = { clock: realClock, random: realRandom(), log: SILENT_LOG }
  const { services, stop } = await startMemoryMember(world.clock, world.random)
  t.teardown(stop)
  const client = connect({ endpoints: ['127.0.0.1:1'], openChannel: () => localChannel(services) })
  t.teardown(() => client.close())
  const tokenKey = await ApiCertificateAuthority.tokenKey(dir)
  const serve = async (providers?: Record<string, readonly object[]>): Promise<Caller> => {
    const encryptionRules = providers && rulesOf(dir, encryptionConfig(providers))
    const { api, main } = createApiServer({ ...world, client, tokenKey, encryptionRules })
    t.teardown(() => main.registry.close())
    await main.registry.open()
    const caller = new Caller(inMemoryTransport(api, ADMIN))
    await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'default' } })
    return caller
  }
  const raw = async (path: string): Promise<string> => {
    return Buffer.from((await client.get(`/registry/${path}`))?.value ?? []).toString('latin1')
  }
  return { client, serve, raw }
}

function secret(name: string): object {
  return { metadata: { name }, stringData: { word: 'swordfish' } }
}

void test('a no-op update re-encrypts an object with the first configured key, once', async (t) => {
  const { serve, raw } = await startStore(t)
  await (await serve()).must('POST', SECRETS, secret('a'))
  const steps = [
    [[provider('aescbc', 'one'), IDENTITY], 'k8s:enc:aescbc:v1:one:'],
    [[provider('aescbc', 'two', 'one')], 'k8s:enc:aescbc:v1:two:'],
    [[provider('aesgcm', 'two'), provider('aescbc', 'two')], 'k8s:enc:aesgcm:v1:two:'],
    [[provider('secretbox', 'x'), provider('aesgcm', 'two')], 'k8s:enc:secretbox:v1:x:'],
    [[IDENTITY, provider('secretbox', 'x')], '{"kind":"Secret"'],
  ] as const
  for (const [providers, start] of steps) {
    const api = await serve({ secrets: providers })
    const replace = async () =>
      api.must('PUT', `${SECRETS}/a`, await api.must('GET', `${SECRETS}/a`))
    const replaced = await replace()
    t.equal((await raw('secrets/default/a')).slice(0, start.length), start)
    t.has(replaced, { data: { word: Buffer.from('swordfish').toString('base64') } })
    t.same(await replace(), replaced)
  }
})

void test('lists and watches fail if they include an object that cannot be decrypted', async (t) => {
  const { client, serve } = await startStore(t)
  const blind = await serve()
  await blind.must('POST', SECRETS, secret('plain'))
  const watching = blind.call('GET', `${SECRETS}?watch=true`)
  const keyed = await serve({ secrets: [provider('aesgcm', 'one'), IDENTITY] })
  await keyed.must('POST', SECRETS, secret('sealed'))
  const cause = /cannot decrypt .*\/registry\/secrets\/default\/sealed.*lacks its key, aesgcm:one/
  t.match((await watching).text, cause, 'a running watch ends')
  for (const api of [blind, await serve()]) {
    for (const path of [SECRETS, '/api/v1/secrets?limit=1', `${SECRETS}?resourceVersion=0`]) {
      t.match(await api.call('GET', path), { code: 500, text: cause }, path)
    }
    t.match(await api.call('GET', `${SECRETS}/sealed`), { code: 500, text: cause })
    t.match(await api.call('DELETE', SECRETS), { code: 500 })
    t.match(await api.call('GET', `${SECRETS}?watch=true`), { text: cause })
    t.match(await api.call('GET', `${SECRETS}?fieldSelector=metadata.name=plain`), { code: 200 })
    t.match(await api.call('GET', '/api/v1/namespaces/other/secrets'), { code: 200 })
  }
  await client.delete('/registry/secrets/default/sealed')
  t.match(await blind.call('GET', SECRETS), { code: 200 }, 'until its key is deleted')
})

void test('encryption at rest rejects ciphertext moved to another key, and unexpected plaintext', async (t) => {
  const { client, serve, raw } = await startStore(t)
  const api = await serve({ secrets: [provider('aesgcm', 'one')] })
  await api.must('POST', SECRETS, secret('a'))
  await client.put(
    '/registry/secrets/default/b',
    Buffer.from(await raw('secrets/default/a'), 'latin1'),
  )
  t.match((await api.call('GET', `${SECRETS}/b`)).text, /wrong secret, or the value is damaged/)
  await (await serve()).must('POST', SECRETS, secret('c'))
  t.match((await api.call('GET', `${SECRETS}/c`)).text, /add the provider identity/)
})

void test('the first EncryptionConfiguration entry that matches a resource applies', async (t) => {
  const { serve, raw } = await startStore(t)
  const api = await serve({
    configmaps: [IDENTITY],
    '*.': [provider('aescbc', 'core')],
    '*.*': [provider('aescbc', 'rest')],
  })
  const metadata = { name: 'a' }
  await api.must('POST', '/api/v1/namespaces/default/configmaps', { metadata })
  await api.must('POST', '/api/v1/namespaces/default/endpoints', { metadata })
  await api.must('POST', '/apis/coordination.k8s.io/v1/namespaces/default/leases', { metadata })
  t.match(await raw('configmaps/default/a'), /^\{/)
  t.match(await raw('services/endpoints/default/a'), /^k8s:enc:aescbc:v1:core:/)
  t.match(await raw('leases/default/a'), /^k8s:enc:aescbc:v1:rest:/)
})

void test('an invalid EncryptionConfiguration is rejected with the reason', async (t) => {
  const dir = temporaryDir(t)
  const short = { aescbc: { keys: [{ name: 'a', secret: 'c2hvcnQ=' }] } }
  const cases = [
    [{ secrets: [short] }, /keys\[0\]: secret must be 16 or 24 or 32 bytes/],
    [{ secrets: [] }, /providers must not be empty/],
    [{ secrets: [{ kms: {} }] }, /kms is not supported/],
    [{ secrets: [{ aesgmc: {} }] }, /unknown field "aesgmc"/],
    [{ secrets: [{ ...IDENTITY, ...provider('aescbc', 'a') }] }, /exactly one field/],
    [{ Secrets: [IDENTITY] }, /"Secrets" is not a resource/],
    [{ '*': [IDENTITY] }, /"\*" is not a resource/],
    [{ '*.*': [IDENTITY], secrets: [provider('aescbc', 'a')] }, /secrets is masked by the earlier/],
  ] as const
  for (const [providers, cause] of cases) {
    t.throws(() => rulesOf(dir, encryptionConfig(providers)), cause)
  }
  t.throws(() => rulesOf(dir, { kind: 'Policy' }), /expected kind EncryptionConfiguration/)
})
