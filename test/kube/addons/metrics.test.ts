import t, { test } from 'tap'
import { NodeMetrics, PodMetrics } from '../../../src/kube/api/autoscaling/resource-metrics.ts'
import { APIService } from '../../../src/kube/api/generated/apiregistration.ts'
import { ReplicaSet } from '../../../src/kube/api/generated/apps.ts'
import { Node, Pod, ServiceAccount } from '../../../src/kube/api/generated/core.ts'
import { ClusterRole, ClusterRoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import { controllerReference } from '../../../src/kube/api/objects/owners.ts'
import { SIMULATED_LABEL } from '../../../src/kube/api/objects/simulated.ts'
import type { MeasuredNodeUsage } from '../../../src/kube/apiserver/resource-metrics/measured-usage.ts'
import { NodeScraper, SILENT } from '../../../src/kube/apiserver/resource-metrics/node-scraper.ts'
import { discoverResources } from '../../../src/kube/client/discovery.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { startApi } from '../../harness/api/api.ts'
import { promptly } from '../../harness/until.ts'
import { startStreams } from '../node/streams/start-streams.ts'

const API = '/apis/metrics.k8s.io/v1beta1'
const READY = [{ type: 'Ready', status: 'True' }]
const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io'
const namespace = 'default'

const rig = await startStreams(t)
const { ask } = rig
const client = new KubeClient(rig.api)
const asked: string[] = []

function stats(usageNanoCores: number, workingSetBytes: number) {
  const cpu = { time: '2026-01-02T03:04:05Z', usageNanoCores, windowMs: 15_200 }
  return { cpu, memory: { workingSetBytes } }
}

/** Writes a status, and waits until the cache has it, which a list does. */
async function setReady(name: string): Promise<void> {
  const status = { conditions: READY }
  await rig.api.call('PATCH', `/api/v1/nodes/${name}/status`, { status }, 'merge-patch+json')
  await client.list(Node)
}

async function namesAt(path: string): Promise<readonly string[]> {
  const { items } = JSON.parse((await ask(API + path)).text) as { items: PodMetrics[] }
  return items.map(({ metadata }) => metadata.name)
}

await test('discovery lists metrics.k8s.io without contacting a node', async (t) => {
  rig.node.stats = async (path, query) => {
    asked.push(`${path}?${query.toString()}`)
    const pods = [
      { podRef: rig.node.pod.metadata, containers: [{ name: 'c', ...stats(250e6, 2 ** 26) }] },
      { podRef: young.metadata, containers: [{ name: 'c', ...stats(1, 1) }, { name: 'new' }] },
      { podRef: foreign.metadata, containers: [{ name: 'c', ...stats(1, 1) }] },
    ]
    return { type: 'text/plain', text: JSON.stringify({ node: stats(1e9, 2 ** 30), pods }) }
  }
  await rig.addNode('down', '203.0.113.1')
  await rig.addNode('unreachable', '203.0.113.2')
  const young = await rig.addPod('young', {})
  const foreign = await rig.addPod('foreign', {}, 'down')
  await setReady('n1')
  await setReady('unreachable')
  const resources = [{ name: 'nodes', verbs: ['get', 'list'] }, { kind: 'PodMetrics' }]
  t.match(await rig.api.call('GET', API), { resources })
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
  t.match((await ask('/apis', { headers: { accept } })).text, '"kind":"NodeMetrics"')
  const collected = await discoverResources(rig.api)
  t.notOk(collected.resources.some(({ kind }) => kind.endsWith('Metrics')))
  t.same([collected.unavailable, rig.egress.dialled], [[], []])
})

await test('metrics API requests share one scrape, and a node without metrics causes a warning', async (t) => {
  const [nodes, pods] = await Promise.all([ask(`${API}/nodes`), client.list(PodMetrics)])
  t.same(asked, ['stats/summary?only_cpu_and_memory=true'])
  t.match(JSON.parse(nodes.text), { kind: 'NodeMetricsList', items: { length: 1 } })
  t.match(nodes.headers.warning, /node down: it is not ready.*node unreachable: .* answered 502/)
  t.same((await client.get(NodeMetrics, { name: 'n1' }))?.usage, { cpu: '1', memory: '1Gi' })
  t.match(pods.items, [{ metadata: { name: 'web' }, timestamp: /^2026-01-02/, window: '15.2s' }])
  t.same(
    pods.items.map(({ containers }) => containers),
    [[{ name: 'c', usage: { cpu: '250m', memory: '64Mi' } }]],
    'a pod that is half measured, or reported by another node, is left out',
  )
})

await test('the metrics API supports selectors, tables and clients that prefer protobuf', async (t) => {
  t.same(await namesAt('/pods?fieldSelector=metadata.name=web'), ['web'])
  t.same(await namesAt('/pods?labelSelector=app=none'), [])
  t.same(await namesAt('/namespaces/other/pods'), [])
  const web = `${API}/namespaces/default/pods/web`
  for (const path of [web, `${API}/pods`]) {
    const table: unknown = JSON.parse((await ask(path, { headers: { accept: TABLE } })).text)
    t.match(table, { kind: 'Table', rows: [{ cells: ['web', '250m', '64Mi', '15.2s'] }] })
  }
  const accept = 'application/vnd.kubernetes.protobuf, */*'
  t.match((await ask(web, { headers: { accept } })).text, '"kind":"PodMetrics"')
  const refusals = [
    [`${API}/namespaces/default/pods/we`, {}, 404],
    [`${API}/nodes/down`, {}, 404],
    [`${API}/services`, {}, 404],
    [`${web}/status`, {}, 404],
    [`${API}/pods?fieldSelector=status.phase=Running`, {}, 400],
    [`${API}/pods?watch=true`, {}, 405],
    [web, { method: 'DELETE' }, 405],
    [web, { headers: { accept: 'application/vnd.kubernetes.protobuf' } }, 406],
    [web, await rig.authority.issue({ name: 'eve' }), 403],
  ] as const
  for (const [path, how, status] of refusals) t.equal((await ask(path, how)).status, status, path)
})

await test('annotations set the usage of simulated pods, and ready replicas share a total', async (t) => {
  await client.create(Node, { metadata: { name: 'sim', labels: { [SIMULATED_LABEL]: 'true' } } })
  const labels = { app: 'sim' }
  const containers = ['app', 'side'].map((name) => ({ name, image: 'i' }))
  const set = await client.create(ReplicaSet, {
    metadata: { namespace, name: 'sim', annotations: { 'simulated.keelson.io/total-cpu': '1' } },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
    },
  })
  const annotations = {
    'simulated.keelson.io/memory': '8Mi',
    'simulated.keelson.io/cpu.side': '5m',
  }
  const containerStatuses = containers.map((one) => ({ ...one, state: { running: {} } }))
  for (const name of ['a', 'b', 'unready']) {
    const ownerReferences = [controllerReference(set)]
    const metadata = { namespace, name, labels, annotations, ownerReferences }
    await client.create(Pod, { metadata, spec: { nodeName: 'sim', containers } })
    await rig.setStatus(name, { containerStatuses, conditions: name === 'unready' ? [] : READY })
  }
  await setReady('sim')
  const cpus = async () => {
    const { items } = await client.list(PodMetrics, { namespace, labelSelector: 'app=sim' })
    return items.map((pod) => pod.containers.map(({ usage }) => usage['cpu']).join())
  }
  t.same(await cpus(), ['500m,5m', '500m,5m', '0,5m'])
  t.same((await client.get(NodeMetrics, { name: 'sim' }))?.usage, { cpu: '1015m', memory: '48Mi' })
  const malformed = { annotations: { 'simulated.keelson.io/total-cpu': '-1' } }
  await client.patch(ReplicaSet, set.metadata, { metadata: malformed })
  await client.list(ReplicaSet)
  t.same(await cpus(), ['0,5m', '0,5m', '0,5m'])
  const { warning } = (await ask(`${API}/nodes/sim`)).headers
  t.match(warning, /come from annotations.*total-cpu of ReplicaSet sim is ignored/)
})

await test('the node agent accepts tokens, and authorizes /stats and /metrics separately', async (t) => {
  await client.create(ServiceAccount, { metadata: { namespace, name: 'scraper' } })
  const issued = await rig.api.call(
    'POST',
    '/api/v1/namespaces/default/serviceaccounts/scraper/token',
    {},
  )
  const { token } = issued['status'] as { token: string }
  const metadata = { name: 'scraper' }
  const rules = [{ apiGroups: [''], resources: ['nodes/metrics'], verbs: ['get'] }]
  await client.create(ClusterRole, { metadata, rules })
  await client.create(ClusterRoleBinding, {
    metadata,
    roleRef: { kind: 'ClusterRole', name: 'scraper' },
    subjects: [{ kind: 'ServiceAccount', namespace, name: 'scraper' }],
  })
  await client.list(ClusterRoleBinding)
  const statusOf = async (path: string, bearer = token) => {
    const headers = { authorization: `Bearer ${bearer}` }
    return (await ask(rig.agentUrl + path, { cert: '', key: '', headers })).status
  }
  t.equal(await statusOf('/metrics/cadvisor'), 200)
  t.equal(await statusOf('/metrics/cadvisor', 'wrong'), 401)
  t.same([await statusOf('/stats/summary'), await statusOf('/pods')], [403, 403])
})

await test('an APIService replaces the built-in metrics API until that APIService is deleted', async (t) => {
  const metadata = { name: 'v1beta1.metrics.k8s.io' }
  const service = { namespace, name: 'metrics-server' }
  const priorities = { groupPriorityMinimum: 100, versionPriority: 100 }
  const spec = { group: 'metrics.k8s.io', version: 'v1beta1', service, ...priorities }
  await client.create(APIService, { metadata, spec: { ...spec, insecureSkipTLSVerify: true } })
  await client.list(APIService)
  t.equal((await ask(`${API}/nodes/n1`)).status, 503)
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
  t.notMatch((await ask('/apis', { headers: { accept } })).text, 'NodeMetrics')
  await rig.api.call('DELETE', `/apis/apiregistration.k8s.io/v1/apiservices/${metadata.name}`)
  await promptly('it is served again', async () => (await ask(`${API}/nodes/n1`)).status === 200)
})

await test('metrics.k8s.io returns 404 without the metrics add-on', async (t) => {
  const api = await startApi(t)
  t.match(
    [await api.call('GET', API), await api.call('GET', `${API}/nodes`)],
    [{ code: 404 }, { code: 404 }],
  )
})

await test('node scrapes are limited to 64 at once, and a timed-out node is not waited for again', async (t) => {
  const clock = new ManualClock()
  const nodeMetrics = { pods: new Map() } as unknown as MeasuredNodeUsage
  let answer = Promise.withResolvers<MeasuredNodeUsage>()
  let started = 0
  const scrapes = new NodeScraper(clock, () => {
    started++
    return answer.promise
  })
  const all = Array.from({ length: 100 }, (_, at) => scrapes.of(`n${at}`))
  await clock.advanceAtRest(3999)
  t.equal(started, 64)
  await clock.advanceAtRest(10_000)
  t.same(new Set(await Promise.all(all)), new Set([SILENT]))
  t.equal(clock.pending, 0)
  answer = Promise.withResolvers()
  scrapes.prune()
  t.equal(await scrapes.of('n0'), SILENT)
  answer.resolve(nodeMetrics)
  await clock.advanceAtRest(0)
  t.same([await scrapes.of('n0'), started], [nodeMetrics, 101], 'the retry brought it back')
})
