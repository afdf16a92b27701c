import { connect } from 'node:net'
import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { locate } from '../../../src/kube/apiserver/aggregation/service-endpoints.ts'
import { serveObjects } from '../../../src/kube/apiserver/index.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import { availability } from '../../../src/kube/apiserver/aggregation/availability.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { startApi, type ApiCaller, type TestApi } from '../../harness/api/api.ts'
import { ForeignServer, GROUP, VERSION } from './foreign-server.ts'
import { httpClient } from '../../harness/api/http-client.ts'
import { runEach, worldOf } from '../../harness/api/world.ts'
import { until } from '../../harness/until.ts'

const SERVICES = '/apis/apiregistration.k8s.io/v1/apiservices'
const SERVICE = `${SERVICES}/v1alpha1.${GROUP}`
const FLUNDERS = `${VERSION}/namespaces/default/flunders`

/** How a server is registered that listens on this machine. */
function registration(port: number, more: JsonObject): JsonObject {
  const service = { namespace: 'wardle', name: 'api', port }
  const priorities = { groupPriorityMinimum: 1000, versionPriority: 15 }
  return {
    metadata: { name: `v1alpha1.${GROUP}` },
    spec: { group: GROUP, version: 'v1alpha1', service, ...priorities, ...more },
  }
}

async function makeService(api: ApiCaller): Promise<void> {
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'wardle' } })
  const spec = { type: 'ExternalName', externalName: 'localhost' }
  await api.call('POST', '/api/v1/namespaces/wardle/services', { metadata: { name: 'api' }, spec })
}

/** Resolves once this is said of the server; what was said before may have other words. */
async function told(api: ApiCaller, reason: string, message = /^/): Promise<JsonObject> {
  return until(`the APIService is ${reason}`, async () => {
    const { status } = await api.call('GET', SERVICE)
    const { conditions = [] } = (status ?? {}) as JsonObject
    const [condition] = conditions as readonly JsonObject[]
    const isSo = condition?.['reason'] === reason && message.test(String(condition['message']))
    return isSo && condition
  })
}

interface AggregatedApi {
  readonly api: TestApi
  readonly foreign: ForeignServer
}

/** An API with a controller that looks after those who serve a part of it. */
async function startAggregatedApi(t: Test): Promise<AggregatedApi> {
  const foreign = await ForeignServer.start(t)
  const api = await startApi(t, undefined, { frontProxy: foreign.frontProxy })
  runEach(worldOf(t, httpClient({ url: api.url, name: 'controllers' })), availability)
  return { api, foreign }
}

/** The same with the server registered and found. */
async function withServer(t: Test): Promise<AggregatedApi> {
  const rig = await startAggregatedApi(t)
  const { api, foreign } = rig
  await makeService(api)
  const caBundle = Buffer.from(foreign.ca).toString('base64')
  await api.call('POST', SERVICES, registration(foreign.port, { caBundle }))
  await told(api, 'Passed')
  return rig
}

void test("an APIService's condition reports whether its server is available, and why not", async (t) => {
  const { api, foreign } = await startAggregatedApi(t)
  await api.call('POST', SERVICES, registration(foreign.port, {}))
  t.match(await told(api, 'ServiceNotFound'), {
    status: 'False',
    message: 'service/api in "wardle" is not present',
  })
  t.match(await api.call('GET', FLUNDERS), { code: 503, reason: 'ServiceUnavailable' })
  await makeService(api)
  const doubts = /^failing or missing response from https:.*certificate/
  t.match(await told(api, 'FailedDiscoveryCheck', doubts), { status: 'False' })
  const caBundle = Buffer.from(foreign.ca).toString('base64')
  await api.call('PATCH', SERVICE, { spec: { caBundle } }, 'application/merge-patch+json')
  t.match(await told(api, 'Passed'), { status: 'True', message: 'all checks passed' })
  await foreign.stop()
  await api.call(
    'PATCH',
    SERVICE,
    { metadata: { labels: { a: 'b' } } },
    'application/merge-patch+json',
  )
  // A connection that is still open may be what breaks first.
  t.match(await told(api, 'FailedDiscoveryCheck', /ECONNREFUSED/), { status: 'False' })
})

void test("the aggregator proxies a request with the user's identity but without its credentials", async (t) => {
  const { api, foreign } = await withServer(t)
  t.match(await api.call('GET', `${FLUNDERS}?limit=5`), { kind: 'FlunderList' })
  const headers = {
    authorization: 'Bearer x',
    'x-remote-user': 'eve',
    'x-remote-extra-a': 'b',
    'content-type': 'application/json',
  }
  const made = await api.send('POST', FLUNDERS, '{"kind":"Flunder"}', headers)
  t.equal(made.status, 201)
  t.same(await made.json(), { kind: 'Flunder' })
  const [list, post] = foreign.asked.filter(
    ({ headers }) => headers['user-agent']?.[0] === 'test/1',
  )
  t.match(list, { method: 'GET', url: `${FLUNDERS}?limit=5`, client: 'front-proxy-client' })
  t.match(post?.headers, {
    'x-remote-user': ['system:unsecured'],
    'x-remote-group': ['system:masters', 'system:authenticated'],
  })
  for (const name of ['authorization', 'x-remote-extra-a']) t.notOk(post?.headers[name], name)
  t.match(await api.call('GET', `${FLUNDERS}/none`), { code: 404 }, 'its refusals are its own')
})

void test('a large request to a stopped extension API server gets a 503 with the cause', async (t) => {
  const { api, foreign } = await withServer(t)
  await foreign.stop()
  const refused = await api.call('POST', FLUNDERS, { data: 'x'.repeat(100_000) })
  t.match(refused, { code: 503, reason: 'ServiceUnavailable', message: /ECONNREFUSED/ })
})

void test('the aggregator streams watch events from an extension API server', async (t) => {
  const { api } = await withServer(t)
  const next = await api.watch(`${FLUNDERS}?watch=true`)
  t.match(await next(), { type: 'ADDED', object: { kind: 'Flunder' } })
  t.match(await next(), { type: 'DELETED' })
})

void test('extension API servers are reachable through the HTTP/2 and in-memory transports', async (t) => {
  const { api } = await withServer(t)
  const authority = await ApiCertificateAuthority.open(temporaryDir(t))
  const ca = authority.cert
  const tls = { ...(await authority.issue({ name: 'api', hosts: ['127.0.0.1'] })), ca }
  const at = { host: '127.0.0.1', port: 0 }
  const server = await serveObjects(api.server, { at, tls, log: SILENT_LOG })
  t.teardown(() => server.close())
  const credentials = { get: () => authority.issue({ name: 'ann', groups: ['system:masters'] }) }
  for (const client of [
    httpClient({ url: server.url, ca, credentials, name: 'a' }),
    api.client(),
  ]) {
    t.same(await client.call('POST', FLUNDERS, { kind: 'Flunder' }), { kind: 'Flunder' })
    const events = client.watch(`${FLUNDERS}?watch=true`, new AbortController().signal)
    t.match((await events.next()).value, { type: 'ADDED', object: { kind: 'Flunder' } })
    await events.return()
    await t.rejects(client.call('GET', `${FLUNDERS}?broken`), { code: 'ECONNRESET' })
  }
})

void test('the aggregator tunnels a protocol upgrade to the extension API server', async (t) => {
  const { api } = await withServer(t)
  const { port } = new URL(api.url)
  /** All that comes back for a request and what follows it at once, until `end`. */
  const speak = (protocol: string, path: string, words: string, end: string): Promise<string> => {
    const socket = connect(Number(port), '127.0.0.1')
    t.teardown(() => socket.destroy())
    const lines = [
      `POST ${path} HTTP/1.1`,
      'host: a',
      'connection: upgrade',
      `upgrade: ${protocol}`,
    ]
    socket.write(`${lines.join('\r\n')}\r\ncontent-length: 0\r\n\r\n${words}`)
    return new Promise((resolve) => {
      let heard = ''
      socket.on('data', (piece: Buffer) => {
        heard += piece.toString()
        if (heard.includes(end)) resolve(heard)
      })
    })
  }
  const exec = `${FLUNDERS}/a/exec`
  const heard = await speak('echo', exec, 'hello', 'hello')
  t.match(heard, /^HTTP\/1\.1 101 [^]*upgrade: echo[^]*\/a\/exec as system:unsecured;hello$/)
  t.match(await speak('other', exec, '', '\r\n\r\necho'), /^HTTP\/1\.1 400 /, 'he may refuse')
  const own = await speak('echo', '/api/v1/namespaces/default/pods/none/exec', '', '}')
  t.match(own, /^HTTP\/1\.1 404 [^]*connection: close[^]*"reason":"NotFound"/i)
})

void test('a response that an extension API server cuts short fails for the client too', async (t) => {
  const { api } = await withServer(t)
  const answer = await api.send('GET', `${FLUNDERS}?broken`)
  await t.rejects(answer.text())
})

void test('discovery and OpenAPI include the APIs of extension API servers', async (t) => {
  const { api, foreign } = await withServer(t)
  const group = { name: GROUP, preferredVersion: { version: 'v1alpha1' } }
  const { groups } = await api.call('GET', '/apis')
  t.match((groups as readonly JsonObject[]).at(-1), group)
  t.match(await api.call('GET', `/apis/${GROUP}`), { kind: 'APIGroup', ...group })
  t.match(await api.call('GET', VERSION), { kind: 'APIResourceList' })
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
  const discover = async (): Promise<JsonObject | undefined> => {
    const answer = await api.send('GET', '/apis', undefined, { accept })
    return ((await answer.json()) as { readonly items: readonly JsonObject[] }).items.at(-1)
  }
  const responseKind = { group: GROUP, version: 'v1alpha1', kind: 'Flunder' }
  const subresources = [{ subresource: 'status', responseKind, verbs: ['get'] }]
  const flunders = { resource: 'flunders', scope: 'Namespaced', shortNames: ['fl'], subresources }
  const version = { version: 'v1alpha1', freshness: 'Current' }
  t.match(await discover(), {
    metadata: { name: GROUP },
    versions: [{ ...version, resources: [{ ...flunders, responseKind }] }],
  })
  const { paths } = await api.call('GET', '/openapi/v3')
  const { serverRelativeURL } = (paths as Record<string, JsonObject>)[VERSION.slice(1)] ?? {}
  t.match(await api.call('GET', String(serverRelativeURL)), { openapi: '3.0.0' })
  t.match(await api.call('GET', '/openapi/v2'), {
    paths: {
      [`${VERSION}/flunders`]: { get: {} },
      '/apis/apps/v1/namespaces/{namespace}/deployments': {},
    },
    definitions: {
      'com.example.wardle.v1alpha1.Flunder': { type: 'object' },
      'io.k8s.api.core.v1.Pod': { type: 'object' },
    },
  })
  await foreign.stop()
  await api.call('DELETE', '/api/v1/namespaces/wardle/services/api')
  await told(api, 'ServiceNotFound')
  t.match(await discover(), { versions: [{ freshness: 'Stale', resources: [flunders] }] })
})

test('the aggregator resolves a Service by its EndpointSlices, or else its Endpoints', (t) => {
  const place = { namespace: 'a', name: 'b', port: 443 }
  const service = { spec: { type: 'ClusterIP', ports: [{ name: 'https', port: 443 }] } }
  const ports = [{ name: 'https', port: 8443 }]
  const slice = {
    ports,
    endpoints: [
      { addresses: ['10.0.0.1'] },
      { addresses: ['10.0.0.2'], conditions: { ready: false } },
    ],
  }
  const older = { subsets: [{ ports, addresses: [{ ip: '10.0.0.3' }] }] }
  const found = (host: string): JsonObject => ({ type: 'found', endpoints: [{ host, port: 8443 }] })
  const known = { service, slices: [slice], endpoints: older }
  t.same(locate(place, known), found('10.0.0.1'))
  t.same(locate(place, { ...known, slices: [] }), found('10.0.0.3'))
  t.match(locate({ ...place, port: 80 }, known), { reason: 'ServicePortError' })
  t.match(locate(place, { ...known, slices: [], endpoints: undefined }), {
    reason: 'EndpointsNotFound',
    message: 'cannot find endpointslices for service/b in "a"',
  })
  t.match(locate(place, { ...known, slices: [{ ...slice, ports: [] }] }), {
    reason: 'MissingEndpoints',
  })
  t.end()
})
