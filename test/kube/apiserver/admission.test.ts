import { request } from 'node:http'
import { networkInterfaces } from 'node:os'
import { test } from 'tap'
import { method, type JsonObject } from '../../../src/proto/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { startApi, startUnloaded, type Reply } from '../../harness/api/api.ts'

void test('the API server returns 503 with Retry-After until its cache is loaded', async (t) => {
  const { caller: api, load } = await startUnloaded(t)
  const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  const node = '/api/v1/nodes/a'
  const check = async (path: string): Promise<void> => {
    const answer = await api.send('GET', path)
    t.equal(answer.headers.get('retry-after'), '1', path)
    t.match(await answer.json(), { code: 503, reason: 'ServiceUnavailable' }, path)
  }
  await Promise.all(['/apis/example.com/v1/things/a', '/apis', node, definitions].map(check))
  const early = api.call('GET', node)
  await load()
  t.match(await early, { code: 404, reason: 'NotFound' }, 'who comes shortly before waits')
})

void test('server-side apply enforces the same preconditions as create and update', async (t) => {
  const api = await startApi(t)
  const apply = (path: string, metadata: object, data = '1'): Promise<Reply> => {
    const place = `/api/v1/namespaces/${path}?fieldManager=a&force=true`
    const config = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { data } }
    return api.call('PATCH', place, config, 'application/apply-patch+yaml')
  }
  t.match(await apply('none/configmaps/a', {}), { code: 404, message: /namespaces "none"/ })
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'going', finalizers: ['a/b'] } })
  await api.call('DELETE', '/api/v1/namespaces/going')
  t.match(await apply('going/configmaps/a', {}), { code: 403, message: /being terminated/ })
  t.match(await apply('default/configmaps/a', { uid: 'other' }), { code: 409 })

  const { metadata } = await apply('default/configmaps/a', {})
  const { resourceVersion, uid } = metadata as { resourceVersion: string; uid: string }
  const seen = await apply('default/configmaps/a', { resourceVersion, uid }, '2')
  t.match(seen, { data: { data: '2' } })
  t.match(await apply('default/configmaps/a', { resourceVersion }, '3'), { code: 409 })
  t.match(await apply('default/configmaps/a', { uid: 'other' }, '3'), { code: 409 })

  const status = '/apis/apps/v1/namespaces/default/deployments/a/status?fieldManager=a'
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', status: { replicas: 1 } }
  const made = await api.call('PATCH', status, deployment, 'application/apply-patch+yaml')
  t.match(made, { code: 404, reason: 'NotFound' })
})

void test('server-side apply owns only the fields that its endpoint or subresource can write', async (t) => {
  const api = await startApi(t)
  const place = '/apis/apps/v1/namespaces/default/deployments/a'
  const type = 'application/apply-patch+yaml'
  const about = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'a' } }
  const template = {
    metadata: { labels: { a: 'b' } },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  }
  const spec = { replicas: 1, selector: { matchLabels: { a: 'b' } }, template }
  await api.call('PATCH', `${place}?fieldManager=user`, { ...about, spec }, type)
  const status = { ...about, spec: { replicas: 7 }, status: { replicas: 1 } }
  const told = await api.call('PATCH', `${place}/status?fieldManager=controller`, status, type)
  t.match(told, { spec: { replicas: 1 }, status: { replicas: 1 } })
  const read = { ...about, spec, status: { replicas: 3 } }
  const again = await api.call('PATCH', `${place}?fieldManager=other`, read, type)
  t.match(again, { status: { replicas: 1 } }, 'the status of what was read is no conflict')

  const noted = { ...about, metadata: { name: 'a', managedFields: [{ manager: 'user' }] } }
  const unclear = await api.call('PATCH', `${place}?fieldManager=user`, noted, type)
  t.match(unclear, { code: 400, message: 'metadata.managedFields must be nil' })

  const env = [{ name: 'A' }, { name: 'B' }, { name: 'A' }]
  const twice = { spec: { template: { spec: { containers: [{ name: 'c', env }] } } } }
  const doubled = await api.call(
    'PATCH',
    `${place}?fieldManager=user`,
    { ...about, ...twice },
    type,
  )
  const where = '.spec.template.spec.containers[name="c"].env'
  t.match(doubled, {
    code: 400,
    message:
      'failed to create typed patch object (default/a; apps/v1, Kind=Deployment): ' +
      `${where}: duplicate entries for key [name="A"]`,
  })

  const scale = { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 4 } }
  const refused = await api.call('PATCH', `${place}/scale?fieldManager=scaler`, scale, type)
  t.match(refused, { code: 409, message: /conflicts with "other":\n- \.spec\.replicas/ })
  const forced = `${place}/scale?fieldManager=scaler&force=true`
  t.match(await api.call('PATCH', forced, scale, type), { kind: 'Scale', spec: { replicas: 4 } })
  const { metadata, ...rest } = await api.call('GET', place)
  t.match(rest, { kind: 'Deployment', spec: { replicas: 4, template }, status: { replicas: 1 } })
  const managers = (metadata as { managedFields: readonly JsonObject[] }).managedFields
  const fieldsOf = (name: string): unknown =>
    managers.find(({ manager }) => manager === name)?.['fieldsV1']
  t.same(fieldsOf('controller'), { 'f:status': { 'f:replicas': {} } })
  t.same(fieldsOf('scaler'), { 'f:spec': { 'f:replicas': {} } })
  t.notOk(JSON.stringify(fieldsOf('other')).includes('f:status'))
})

void test("an object's creator does not become field manager of server-added fields", async (t) => {
  const api = await startApi(t)
  const place = '/apis/batch/v1/namespaces/default/jobs'
  const containers = [{ name: 'c', image: 'i' }]
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'a' },
    spec: { template: { spec: { restartPolicy: 'Never', containers } } },
  }
  const made = await api.call('POST', `${place}?fieldManager=helm`, job)
  t.match(made, { spec: { selector: { matchLabels: {} } } })
  const { managedFields } = made['metadata'] as { managedFields: readonly JsonObject[] }
  t.notMatch(JSON.stringify(managedFields), /selector|controller-uid/)

  // So Helm 4 goes on with what Helm 3 made: it takes over the fields, then applies.
  const taken = managedFields.map((entry) => ({ ...entry, operation: 'Apply' }))
  const patch = { metadata: { managedFields: taken } }
  await api.call('PATCH', `${place}/a`, patch, 'application/merge-patch+json')
  const type = 'application/apply-patch+yaml'
  const applied = await api.call('PATCH', `${place}/a?fieldManager=helm`, job, type)
  t.same(applied['spec'], made['spec'])
})

void test('a patch can replace or reset managedFields, and malformed entries are ignored', async (t) => {
  const api = await startApi(t)
  const place = '/api/v1/namespaces/default/configmaps'
  const fieldsV1 = { 'f:data': { 'f:a': {} } }
  const entry = { manager: 'me', operation: 'Apply', apiVersion: 'v1', fieldsType: 'FieldsV1' }
  const nameOf = (one: JsonObject): string => {
    t.notOk('time' in one && one['time'] === '', 'clients take no empty time')
    return String(one['manager'])
  }
  const managersAfter = async (managedFields: unknown): Promise<readonly string[]> => {
    const patch = { metadata: { managedFields } }
    const told = await api.call('PATCH', `${place}/a`, patch, 'application/merge-patch+json')
    const { managedFields: now = [] } = told['metadata'] as {
      managedFields?: readonly JsonObject[]
    }
    return now.map(nameOf)
  }
  await api.call('POST', `${place}?fieldManager=maker`, {
    metadata: { name: 'a' },
    data: { a: '1' },
  })
  t.same(await managersAfter([{ ...entry, fieldsV1 }]), ['me'])
  t.same(await managersAfter([{ ...entry, manager: 'x', fieldsV1: { 'k:{': {} } }]), ['me'])
  t.same(await managersAfter([{ manager: 'x' }]), ['me'], 'what does not read is not heard')
  t.same(await managersAfter([]), [], 'an empty list resets the managers')
  t.same(await managersAfter([{ ...entry, fieldsV1 }]), ['me'])
  t.same(await managersAfter([{}]), [], 'so does one empty entry')
})

void test('a create fails if its namespace is deleted while the request is in flight', async (t) => {
  let meanwhile = async (): Promise<unknown> => undefined
  const api = await startApi(t, async (path) => {
    const act = meanwhile
    if (path !== '/etcdserverpb.KV/Txn') return
    meanwhile = async () => undefined
    await act()
  })
  const spaces = '/api/v1/namespaces'
  await api.call('POST', spaces, { metadata: { name: 'brief' } })
  // Its address is claimed before the service is made.
  const make = (name: string): Promise<Reply> => {
    return api.call('POST', `${spaces}/brief/services`, { metadata: { name }, spec: { ports } })
  }
  const ports = [{ port: 80 }]
  const label = { metadata: { labels: { a: 'b' } } }
  meanwhile = () => api.call('PATCH', `${spaces}/brief`, label, 'application/merge-patch+json')
  t.match(await make('one'), { metadata: { name: 'one' } }, 'it may change')
  await api.call('DELETE', `${spaces}/brief/services/one`)
  meanwhile = async () => {
    const going = await api.call('DELETE', `${spaces}/brief`)
    await api.call('PUT', `${spaces}/brief/finalize`, { ...going, spec: {} })
  }
  t.match(await make('two'), { code: 404, message: 'namespaces "brief" not found' })
  t.match(await api.call('GET', '/api/v1/services'), { items: [] })
  t.match(await api.call('GET', '/apis/networking.k8s.io/v1/ipaddresses'), { items: [] })
})

void test("a namespace's finalizers survive PUT and PATCH, and only /finalize removes them", async (t) => {
  const api = await startApi(t)
  const space = '/api/v1/namespaces/a'
  const finalizers = ['example.com/quota', 'kubernetes']
  const spec = { finalizers: finalizers.slice(0, 1) }
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'a' }, spec })
  const labels = { 'kubernetes.io/metadata.name': 'a' }
  const replaced = await api.call('PUT', space, { metadata: { name: 'a' } })
  t.match(replaced, { metadata: { labels }, spec: { finalizers } })
  await api.call('PATCH', space, { spec: null }, 'application/merge-patch+json')
  t.match(await api.call('DELETE', space), { status: { phase: 'Terminating' } })
  await api.call('PUT', `${space}/finalize`, { ...(await api.call('GET', space)), spec })
  t.match(await api.call('GET', space), { spec })
  await api.call('PUT', `${space}/finalize`, { metadata: { name: 'a' } })
  t.match(await api.call('GET', space), { code: 404 })
})

void test('finalizers delay deletion, and none can be added once deletion has begun', async (t) => {
  const api = await startApi(t)
  const place = '/apis/apps/v1/namespaces/default/deployments'
  const labels = { a: 'b' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const finalizers = ['a/b']
  const spec = { selector: { matchLabels: labels }, template }
  await api.call('POST', place, { metadata: { name: 'a', finalizers }, spec })
  await api.call('DELETE', `${place}/a`)
  t.match(await api.call('GET', `${place}/a`), { metadata: { generation: 2 } })
  const change = (next: readonly string[]): Promise<Reply> => {
    const metadata = { metadata: { finalizers: next } }
    return api.call('PATCH', `${place}/a`, metadata, 'application/merge-patch+json')
  }
  const message = /finalizers: Forbidden: no new .*, found new finalizers \[\]string\{"a\/c"\}$/
  t.match(await change(['a/c', 'a/b']), { code: 422, message })
  await change([])
  t.match(await api.call('GET', `${place}/a`), { code: 404 })
})

void test('the default namespace cannot be deleted, and an unimplemented kind gets a warning', async (t) => {
  const api = await startApi(t)
  const kept = await api.call('DELETE', '/api/v1/namespaces/default')
  t.match(kept, { code: 403, message: /this namespace may not be deleted$/ })
  const place = '/apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups'
  const group = { metadata: { name: 'a' }, spec: { schedulingPolicy: { basic: {} } } }
  const type = { 'content-type': 'application/json' }
  const told = await api.send('POST', place, JSON.stringify(group), type)
  t.match(told.headers.get('warning'), /PodGroup has no effect yet/)
  const map = JSON.stringify({ metadata: { name: 'a' } })
  const quiet = await api.send('POST', '/api/v1/namespaces/default/configmaps', map, type)
  t.equal(quiet.headers.get('warning'), null)
})

void test('the API server warns about suspicious or deprecated fields and APIs', async (t) => {
  const api = await startApi(t)
  const place = '/api/v1/namespaces/default'
  const write = async (method: string, path: string, object: unknown): Promise<string> => {
    const type = { 'content-type': 'application/json' }
    const { headers } = await api.send(method, path, JSON.stringify(object), type)
    return headers.get('warning') ?? ''
  }
  const env = [
    { name: 'A', value: '1' },
    { name: 'A', value: '$(A)2' },
    { name: 'A', value: '3' },
  ]
  const ports = [{ containerPort: 80 }, { containerPort: 80, name: 'a' }]
  const resources = { limits: { memory: '1500m' } }
  const pod = {
    containers: [{ name: 'c', image: 'i', env, ports, resources }],
    nodeSelector: { 'beta.kubernetes.io/os': 'linux' },
  }
  const told = await write('POST', `${place}/pods`, { metadata: { name: 'a.b' }, spec: pod })
  t.match(told, /metadata\.name: this is used in the Pod's hostname/)
  t.match(told, /spec\.containers\[0\]\.env\[2\]: hides previous definition of \\"A\\", which/)
  t.notMatch(told, /env\[1\]/)
  t.match(told, /ports\[1\]: duplicate port definition with spec\.containers\[0\]\.ports\[0\]/)
  t.match(told, /resources\.limits\[memory\]: fractional byte value/)
  t.match(told, /nodeSelector\[beta\.kubernetes\.io\/os\]: deprecated since v1\.14/)

  const podSpec = { ...pod, terminationGracePeriodSeconds: -1 }
  const template = { metadata: { labels: { a: 'b' } }, spec: podSpec }
  const spec = { selector: { matchLabels: { a: 'b' } }, template }
  const sets = '/apis/apps/v1/namespaces/default/deployments'
  await write('POST', sets, { metadata: { name: 'a' }, spec })
  const changed = { metadata: { name: 'a', labels: { c: 'd' } }, spec }
  t.equal(await write('PUT', `${sets}/a`, changed), '', 'nothing new is wanted')
  const more = await write('PUT', `${sets}/a`, { ...changed, spec: { ...spec, replicas: 2 } })
  t.match(more, /spec\.template\.spec\.containers\[0\]\.env\[2\]: hides/)
  t.match(more, /terminationGracePeriodSeconds: must be >= 0/)

  const many = Array.from({ length: 2000 }, () => ({ name: 'A', value: '1' }))
  const containers = [{ name: 'c', image: 'i', env: many }]
  const first = await write('POST', `${place}/pods`, {
    metadata: { name: 'b' },
    spec: { containers },
  })
  t.match(first, /env\[1\]: hides/)
  t.ok(first.length < 8000, 'no more than clients take')

  const service = { clusterIP: 'None', sessionAffinity: 'ClientIP', ports: [{ port: 80 }] }
  const headless = await write('POST', `${place}/services`, {
    metadata: { name: 'a' },
    spec: service,
  })
  t.match(headless, /spec\.SessionAffinity is ignored for headless services/)
  const { headers } = await api.send('GET', `${place}/endpoints`)
  t.match(headers.get('warning'), /v1 Endpoints is deprecated in v1\.33\+; use discovery\.k8s\.io/)
})

void test('without TLS the API server rejects browser origins and DNS-rebinding hosts', async (t) => {
  const api = await startApi(t)
  const statusOf = (method: string, headers: Readonly<Record<string, string>>): Promise<number> =>
    new Promise((resolve, reject) => {
      const url = `${api.url}/api/v1/namespaces`
      const sent = request(url, { method, headers }, (answer) => {
        answer.resume()
        resolve(answer.statusCode ?? 0)
      })
      sent.once('error', reject).end(method === 'POST' ? '{"metadata":{"name":"page"}}' : '')
    })
  t.equal(await statusOf('POST', { origin: 'https://example.com' }), 403)
  t.equal(await statusOf('POST', { origin: 'null' }), 403)
  t.equal(await statusOf('GET', { host: 'rebound.example.com:8080' }), 403)
  for (const host of ['localhost:8080', '127.0.0.1', '[::1]:8080', 'keelson:8080']) {
    t.equal(await statusOf('GET', { host }), 200, host)
  }
  t.equal(await statusOf('POST', {}), 201)
})

const addresses = Object.values(networkInterfaces()).flatMap((all = []) => all)
const skip = !addresses.some(({ address }) => address === '::1') && 'there is no IPv6'

void test("the API server's URL puts an IPv6 address in brackets", { skip }, async (t) => {
  const { caller: api } = await startUnloaded(t, { host: '::1' })
  t.match(api.url, /^http:\/\/\[::1\]:\d+$/)
  t.equal((await api.send('GET', '/livez')).status, 200)
})

void test("only an authorized resource request triggers the API server's lazy startup", async (t) => {
  let begun = 0
  const prepare = async (): Promise<void> => {
    begun++
  }
  const { caller: api, load } = await startUnloaded(t, { prepare })
  await load()
  const headers = { 'impersonate-user': 'system:anonymous' }
  t.equal((await api.send('GET', '/api/v1/secrets', undefined, headers)).status, 403)
  t.equal((await api.send('GET', '/version', undefined, headers)).status, 200)
  t.equal(begun, 0)
  t.equal((await api.send('GET', '/api/v1/secrets')).status, 200)
  t.equal(begun, 1)
})

/** As `etcdctl auth enable` and what it needs before. */
async function enableAuth(store: RpcChannel): Promise<void> {
  const auth = 'etcdserverpb.Auth'
  await store.unary(method(auth, 'UserAdd'), { name: 'root', password: 'secret' })
  await store.unary(method(auth, 'RoleAdd'), { name: 'root' })
  await store.unary(method(auth, 'UserGrantRole'), { user: 'root', role: 'root' })
  await store.unary(method(auth, 'AuthEnable'), {})
}

void test('a trusted API server keeps working when etcd auth is enabled in the store', async (t) => {
  const { caller: api, load, openStore } = await startUnloaded(t, { isTrusted: true })
  await enableAuth(openStore())
  await load()
  const metadata = { name: 'later' }
  t.match(await api.call('POST', '/api/v1/namespaces', { metadata }), { metadata })
  t.match(await api.call('GET', '/api/v1/namespaces'), { items: [{ metadata }] })
})

void test('an untrusted API server cannot write once etcd auth is enabled in the store', async (t) => {
  const { caller: api, load, openStore } = await startUnloaded(t, { isTrusted: false })
  await load()
  await enableAuth(openStore())
  const body = Buffer.from('{"metadata":{"name":"later"}}')
  const sent = await api.send('POST', '/api/v1/namespaces', body)
  t.ok(sent.status >= 400, `${sent.status}`)
  await t.rejects(openStore().unary(method('etcdserverpb.KV', 'Range'), {}))
})
