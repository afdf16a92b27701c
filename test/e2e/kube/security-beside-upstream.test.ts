import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { freePort } from '../../../src/os/index.ts'
import { etcd, Stack, upstreamVersion } from '../../harness/index.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { ADMIN, Caller } from '../../kube/differential/caller.ts'
import {
  auditPolicy,
  encryptionConfig,
  provider,
  yamlFile,
} from '../../kube/apiserver/security/files.ts'
import { startIssuer } from '../../kube/apiserver/security/issuer.ts'
import { objectOf, widgetDefinition } from '../../kube/differential/cases/policy/widgets.ts'
import { edited, stepsFor } from '../../kube/differential/steps.ts'

// kube-apiserver and Keelson serve one etcd, with the same files for audit, encryption and OIDC.

const CORE = '/api/v1/namespaces/default'
const CIPHERS = { secrets: 'aesgcm', configmaps: 'aescbc', podtemplates: 'secretbox' }
const POLICY = auditPolicy(
  [
    { level: 'None', users: ['system:apiserver'] },
    { level: 'None', nonResourceURLs: ['/readyz*', '/apis'] },
    { level: 'Metadata', resources: [{ group: '', resources: ['secrets'] }] },
    {
      level: 'None',
      verbs: ['get'],
      resources: [{ resources: ['configmaps'], resourceNames: ['x'] }],
    },
    {
      level: 'RequestResponse',
      namespaces: ['default'],
      resources: [{ resources: ['configmaps'] }],
    },
    { level: 'Request', resources: [{ resources: ['*/status'] }], omitStages: ['RequestReceived'] },
    { level: 'Metadata', userGroups: ['visitors'], omitStages: ['ResponseComplete'] },
    { level: 'Metadata', omitStages: ['RequestReceived'] },
  ],
  { omitManagedFields: true },
)

const upstreamApiOn = etcd('etcd')
const skip = !(upstreamApiOn && upstreamVersion()) && 'NOT TRIED: no kube-apiserver; run .ci/tools'

void test(
  "Keelson's API server and kube-apiserver behave alike on one shared etcd",
  { skip },
  async (t) => {
    const dir = temporaryDir(t)
    const issuer = await startIssuer(t, dir)
    const sign = await issuer.newKey('first')
    const providers = Object.entries(CIPHERS).map(([name, type]) => {
      return [name, [provider(type, 'k1'), provider('identity')]]
    })
    // The heading of Kubernetes' early documentation, which tutorials still have.
    const old = { kind: 'EncryptionConfig', apiVersion: 'v1' }
    const encryption = { ...encryptionConfig(Object.fromEntries(providers)), ...old }
    const flagsOf = (name: string) => [
      `--encryption-provider-config=${yamlFile(dir, encryption)}`,
      `--audit-policy-file=${yamlFile(dir, POLICY)}`,
      `--audit-log-path=${join(dir, name)}`,
      `--oidc-issuer-url=${issuer.url}`,
      `--oidc-ca-file=${issuer.caFile}`,
      '--oidc-client-id=keelson',
      '--oidc-username-claim=email',
      '--oidc-groups-claim=groups',
      '--oidc-groups-prefix=oidc:',
      '--oidc-required-claim=team=a',
      '--oidc-required-claim=site=b',
    ]
    const apiServerFlags = flagsOf('theirs')
    const stack = await Stack.start({ upstreamApiOn, controllers: 'none', apiServerFlags })
    t.teardown(() => stack.stop())
    const { keysDir } = stack.place
    const ports = { theirs: stack.place.port, ours: await freePort(0) }
    const serving = startKeelson(t, [
      ...`object serve --no-controllers --etcd-servers=${stack.storeUrl}`.split(' '),
      `--keys-dir=${keysDir}`,
      `--listen-url=https://127.0.0.1:${ports.ours}`,
      ...flagsOf('ours'),
    ])
    await until('it serves', () => serving.stderr.includes('objects are ready'))
    const authority = await ApiCertificateAuthority.open(keysDir)
    const callerOf = async (
      side: keyof typeof ports,
      user?: { name: string; groups: readonly string[] },
    ) => {
      const keyPair = user && (await authority.issue(user))
      const credentials = { get: async () => keyPair ?? {} }
      const url = `https://127.0.0.1:${ports[side]}`
      return new Caller(httpTransport({ url, ca: authority.cert, credentials }))
    }
    const theirs = await callerOf('theirs', ADMIN)
    const ours = await callerOf('ours', ADMIN)
    await until('the roles exist', async () => (await theirs.call('GET', '/readyz')).code === 200)

    await t.test(
      'Keelson and kube-apiserver each read what the other encrypted at rest',
      async (t) => {
        const store = connect({ endpoints: [stack.storeUrl] })
        t.teardown(() => store.close())
        const template = { spec: { containers: [{ name: 'c', image: 'i' }] } }
        for (const [resource, cipher] of Object.entries(CIPHERS)) {
          for (const [name, writer, reader] of [
            ['a', theirs, ours],
            ['b', ours, theirs],
          ] as const) {
            const metadata = { name, annotations: { word: 'swordfish' } }
            await writer.must('POST', `${CORE}/${resource}`, { metadata, template })
            const stored = await store.get(`/registry/${resource}/default/${name}`)
            const value = Buffer.from(stored?.value ?? []).toString('latin1')
            t.ok(value.startsWith(`k8s:enc:${cipher}:v1:k1:`) && !value.includes('swordfish'))
            t.has(await reader.must('GET', `${CORE}/${resource}/${name}`), { metadata })
          }
        }
      },
    )

    await t.test('Keelson reads a CRD stored by kube-apiserver with the same spec', async (t) => {
      const { collection, path, base } = stepsFor(
        widgetDefinition('beside.example.com', {
          schema: { openAPIV3Schema: objectOf({ spec: objectOf({ size: { type: 'string' } }) }) },
          subresources: { status: {} },
          additionalPrinterColumns: [{ name: 'Size', type: 'string', jsonPath: '.spec.size' }],
          selectableFields: [{ jsonPath: '.spec.size' }],
        }),
      )
      const clientConfig = { url: 'https://127.0.0.1:1/' }
      const webhook = { clientConfig, conversionReviewVersions: ['v1'] }
      const converted = edited(base, { 'spec.conversion': { strategy: 'Webhook', webhook } })
      const { spec } = await theirs.must('POST', collection, converted)
      t.strictSame((await ours.must('GET', path))['spec'], spec)
    })

    await t.test(
      'Keelson and kube-apiserver end the same JSON responses with a newline',
      async (t) => {
        const maps = '/api/v1/namespaces/kube-public/configmaps'
        const paths = [
          ...[
            '/',
            '/api',
            '/api/v1',
            '/apis',
            '/apis/apps',
            '/apis/apps/v1',
            '/version',
            '/openapi/v3',
          ],
          ...['/openid/v1/jwks', '/.well-known/openid-configuration'],
          ...[
            maps,
            `${maps}?pretty=true`,
            `${maps}/made`,
            `${maps}/made?pretty=true`,
            `${maps}/none`,
          ],
        ]
        const endsOf = async (caller: Caller) => {
          const answers = {
            create: await caller.call('POST', maps, { metadata: { name: 'made' } }),
          }
          for (const path of paths)
            Object.assign(answers, { [path]: await caller.call('GET', path) })
          Object.assign(answers, { delete: await caller.call('DELETE', `${maps}/made`) })
          return Object.entries(answers).map(([what, { text }]) => [what, text.slice(-1)])
        }
        t.same(await endsOf(ours), await endsOf(theirs))
      },
    )

    await t.test('Keelson and kube-apiserver accept and reject the same OIDC tokens', async (t) => {
      const claims = { email: 'a@example.com', team: 'a', site: 'b' }
      const now = Math.floor(Date.now() / 1000)
      const tokens = {
        valid: sign({ ...claims, groups: ['dev', 'ops'] }),
        'one group as text': sign({ ...claims, groups: 'dev' }),
        'one of several audiences': sign({ ...claims, aud: ['x', 'keelson'] }),
        'another audience': sign({ ...claims, aud: 'x' }),
        'another issuer': sign({ ...claims, iss: `${issuer.url}/other` }),
        expired: sign({ ...claims, exp: 1000 }),
        'just expired': sign({ ...claims, exp: now - 3 }),
        'valid soon': sign({ ...claims, nbf: now + 45 }),
        'valid much later': sign({ ...claims, nbf: now + 500 }),
        'no expiry': sign({ ...claims, exp: undefined }),
        unverified: sign({ ...claims, email_verified: false }),
        'no name': sign({ ...claims, email: undefined }),
        'a wrong required claim': sign({ ...claims, team: 'z' }),
        'a missing required claim': sign({ ...claims, site: undefined }),
        'groups that are numbers': sign({ ...claims, groups: [1] }),
        'a foreign key': (await issuer.newKey('first', 'RS256', false))(claims),
        'another algorithm': (await issuer.newKey('curve', 'ES256'))(claims),
      }
      const userAt = async (side: keyof typeof ports, token: string) => {
        const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
        const headers = { authorization: `Bearer ${token}` }
        const { code, body } = await (await callerOf(side)).call('POST', path, {}, headers)
        return code === 201 ? body['status'] : code
      }
      const valid = await tokens.valid
      await until('it knows the issuer', async () => (await userAt('theirs', valid)) !== 401)
      for (const [what, token] of Object.entries(tokens)) {
        t.same(await userAt('ours', await token), await userAt('theirs', await token), what)
      }
      const review = { spec: { token: valid } }
      const reviewed = await ours.must(
        'POST',
        '/apis/authentication.k8s.io/v1/tokenreviews',
        review,
      )
      t.has(reviewed, { status: { user: { username: 'a@example.com' } } })
    })

    await t.test('Keelson and kube-apiserver write the same audit events', async (t) => {
      const eventsOf = async (side: keyof typeof ports) => {
        const admin = await callerOf(side, ADMIN)
        const visitor = await callerOf(side, { name: 'eve', groups: ['visitors'] })
        const anonymous = await callerOf(side)
        const map = {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: 'm' },
          data: { a: 'b' },
        }
        const patching = { 'content-type': 'application/merge-patch+json' }
        const requests: (readonly [Caller, string, string, unknown?, object?])[] = [
          [admin, 'POST', `${CORE}/configmaps`, map, { 'x-forwarded-for': '203.0.113.7' }],
          [admin, 'POST', `${CORE}/configmaps`, map],
          [admin, 'PATCH', `${CORE}/configmaps/m`, { data: { a: 'c' } }, patching],
          [admin, 'GET', `${CORE}/configmaps?fieldSelector=metadata.name%3Dm`],
          [admin, 'GET', `${CORE}/configmaps?watch=true&timeoutSeconds=1`],
          [admin, 'GET', `${CORE}/configmaps/x`],
          [admin, 'DELETE', `${CORE}/configmaps/m`],
          [admin, 'POST', `${CORE}/secrets`, { metadata: { name: 's' }, stringData: { a: 'b' } }],
          [admin, 'DELETE', `${CORE}/secrets/s`],
          [admin, 'PATCH', `${CORE}/status`, {}, patching],
          [admin, 'GET', '/apis/apps/v1/deployments', undefined, { 'impersonate-user': 'bob' }],
          [admin, 'GET', '/apis'],
          [visitor, 'GET', `${CORE}/secrets/a`],
          [visitor, 'GET', `${CORE}/pods`],
          [anonymous, 'GET', '/version'],
          [anonymous, 'GET', `${CORE}/pods`, undefined, { authorization: 'Bearer wrong' }],
          [admin, 'GET', '/api'],
        ]
        for (const [at, [caller, method, path, body, headers]] of requests.entries()) {
          await caller.call(method, path, body, { ...headers, 'audit-id': `case-${at}` })
        }
        const read = () => readFileSync(join(dir, side), 'utf8').split('\n')
        await until('all is logged', () =>
          read()
            .join()
            .includes(`case-${requests.length - 1}`),
        )
        const lines = read().filter((line) => line.includes('"case-'))
        const events = lines.map((line) => JSON.parse(line, stable) as { auditID: string })
        return events.toSorted((a, b) => a.auditID.localeCompare(b.auditID))
      }
      const expected = await eventsOf('theirs')
      t.ok(expected.length > 20)
      t.same(await eventsOf('ours'), expected)
    })
  },
)

/** Drops what varies between runs, and upstream's annotations of latency. */
function stable(key: string, value: unknown): unknown {
  if (key === 'creationTimestamp' || key.includes('latency')) return undefined
  if (/^(uid|resourceVersion)$/.test(key)) return '*'
  if (key.endsWith('credential-id')) return String(value).replace(/=[0-9a-f]{64}$/, '=*')
  return key.endsWith('Timestamp') ? String(value).replace(/\d/g, '0') : value
}
