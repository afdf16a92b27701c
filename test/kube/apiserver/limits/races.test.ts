import { test, type Test } from 'tap'
import { objectsOf, valueAt } from '../../../../src/kube/api/json.ts'
import { nameOf } from '../../../../src/kube/api/metadata.ts'
import type { AdmissionPlugin } from '../../../../src/kube/apiserver/admission/plugin.ts'
import { ADMISSION_PLUGINS } from '../../../../src/kube/apiserver/admission/plugins.ts'
import type { RequestWarningsAndAudit } from '../../../../src/kube/apiserver/request-warnings-and-audit.ts'
import type { KubeClientRequests } from '../../../../src/kube/client/kube-client.ts'
import { resourceQuotaController } from '../../../../src/kube/controllers/quota/resource-quota.ts'
import { promptly } from '../../../harness/until.ts'
import { runEach, worldOf } from '../../../harness/api/world.ts'
import { startApi, startUnloaded, type TestApi } from '../../../harness/api/api.ts'
import { labelsOf } from './pod-security-script.ts'
import { pod } from './script.ts'

// What no recording can show: stale caches, failed writes, audit annotations and passing time.

const HOME = '/api/v1/namespaces/default'
const QUOTAS = `${HOME}/resourcequotas`
const MERGE = 'application/merge-patch+json'

/** Creates a quota, and writes its first status as the controller would. */
async function limit(api: TestApi, name: string, hard: object, used: object): Promise<void> {
  await api.call('POST', QUOTAS, { metadata: { name }, spec: { hard } })
  await api.call('PATCH', `${QUOTAS}/${name}/status`, { status: { hard, used } }, MERGE)
}

async function usedOf(api: TestApi, resource: string): Promise<unknown> {
  return valueAt(await api.call('GET', `${QUOTAS}/q`), `status.used.${resource}`)
}

function secret(api: TestApi, name: string): ReturnType<TestApi['call']> {
  return api.call('POST', `${HOME}/secrets`, { metadata: { name } })
}

/** An API server whose cache shows the namespace and its account, and nothing after them. */
async function startStale(t: Test): Promise<TestApi> {
  const { caller, load, freeze } = await startUnloaded(t)
  await load()
  await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'default' } })
  await caller.call('POST', `${HOME}/serviceaccounts`, { metadata: { name: 'default' } })
  freeze()
  return caller
}

void test('a quota rejects creates only of resources whose usage it has not yet counted', async (t) => {
  const api = await startApi(t)
  await limit(
    api,
    'q',
    { secrets: '1', 'count/secrets': '1', configmaps: '1' },
    { configmaps: '0' },
  )
  t.match(await secret(api, 'a'), {
    code: 403,
    message: /: status unknown for quota: q, resources: count\/secrets,secrets$/,
  })
  t.match(await api.call('POST', `${HOME}/configmaps`, { metadata: { name: 'a' } }), {
    kind: 'ConfigMap',
  })
})

void test('a failed create is not charged to the ResourceQuota', async (t) => {
  const api = await startApi(t)
  await limit(api, 'q', { secrets: '2' }, { secrets: '0' })
  await secret(api, 'a')
  t.match(await secret(api, 'a'), { code: 409 })
  t.equal(await usedOf(api, 'secrets'), '1')
})

void test('a Service that loses a race for quota releases its cluster IP', async (t) => {
  const api = await startApi(t)
  await limit(api, 'q', { services: '1' }, { services: '0' })
  const spec = { ports: [{ port: 80 }] }
  await Promise.all(
    ['a', 'b', 'c'].map((name) =>
      api.call('POST', `${HOME}/services`, { metadata: { name }, spec }),
    ),
  )
  const { items } = await api.call('GET', '/apis/networking.k8s.io/v1/ipaddresses')
  t.equal(objectsOf(items).length, 1)
})

void test("quotas and Pod Security levels apply even while the API server's cache is stale", async (t) => {
  const api = await startStale(t)
  const labels = labelsOf({ warn: 'baseline' })
  await Promise.all([
    limit(api, 'q', { secrets: '1' }, { secrets: '0' }),
    api.call('PATCH', HOME, { metadata: { labels } }, MERGE),
  ])
  t.match(await secret(api, 'a'), { kind: 'Secret' })
  t.match(await secret(api, 'b'), { code: 403, message: /exceeded quota/ })
  const body = JSON.stringify(pod('p', { hostPID: true }))
  const { headers } = await api.send('POST', `${HOME}/pods`, body, {
    'content-type': 'application/json',
  })
  t.match(headers.get('warning'), 'would violate PodSecurity')
})

void test('Pod Security admission records violations as audit annotations', async (t) => {
  let notes: RequestWarningsAndAudit | undefined
  const spy: AdmissionPlugin = {
    name: 'Spy',
    handles: () => true,
    validate: async (attributes) => void (notes = attributes.notes),
  }
  const api = await startApi(t, undefined, { admission: [spy, ...ADMISSION_PLUGINS] })
  await api.call('POST', `${HOME}/serviceaccounts`, { metadata: { name: 'default' } })
  const labels = labelsOf({ audit: 'baseline', 'audit-version': 'v1.30' })
  await api.call('PATCH', HOME, { metadata: { labels } }, MERGE)
  t.match(await api.call('POST', `${HOME}/pods`, pod('p', { hostPID: true })), { kind: 'Pod' })
  const found = 'would violate PodSecurity "baseline:v1.30": host namespaces (hostPID=true)'
  const annotations = labelsOf({ 'enforce-policy': 'privileged:latest', 'audit-violations': found })
  t.has(notes?.annotations, annotations)
  t.strictSame(notes?.warnings, [])
})

void test("a watch resumed between one write's two quota updates gets the second update", async (t) => {
  const api = await startApi(t)
  for (const name of ['q', 'r']) await limit(api, name, { secrets: '1' }, { secrets: '0' })
  const version = valueAt(await secret(api, 'a'), 'metadata.resourceVersion') as string
  const next = await api.watch(`${QUOTAS}?watch=true&resourceVersion=${version}`)
  t.match(await next(), { object: { metadata: { name: 'r' }, status: { used: { secrets: '1' } } } })
})

void test('the quota controller keeps the charge for a pod that its cache has not yet seen', async (t) => {
  const api = await startApi(t)
  await api.call('POST', `${HOME}/serviceaccounts`, { metadata: { name: 'default' } })
  const direct = api.client('controller')
  const calls: string[] = []
  const stall = Promise.withResolvers<void>()
  const lagging: KubeClientRequests = {
    async call(method, path, ...rest) {
      const reply = await direct.call(method, path, ...rest)
      calls.push(`${method} ${path.split('?')[0]}`)
      return reply
    },
    async *watch(path, ...rest) {
      for await (const event of direct.watch(path, ...rest)) {
        if (path.includes('/pods')) await stall.promise
        yield event
      }
    },
  }
  runEach(worldOf(t, lagging), resourceQuotaController)
  await promptly('it has started', () => calls.length > 0)
  t.strictSame(calls, ['GET /api/v1/resourcequotas'], 'without quotas it follows nothing else')
  await api.call('POST', QUOTAS, { metadata: { name: 'q' }, spec: { hard: { pods: '1' } } })
  await promptly('it has counted', async () => (await usedOf(api, 'pods')) === '0')
  calls.length = 0
  await api.call('POST', `${HOME}/pods`, pod('a', { nodeName: 'lost' }))
  await promptly('it has looked twice', () => calls.length > 1)
  t.strictSame(new Set(calls), new Set([`GET ${HOME}/pods`]), 'it lists, and writes nothing')
  stall.resolve()

  await api.call('DELETE', `${HOME}/pods/a?gracePeriodSeconds=1`)
  await promptly('the pod is released', async () => (await usedOf(api, 'pods')) === '0')
  const { items } = await api.call('GET', `${HOME}/pods`)
  t.strictSame(objectsOf(items).map(nameOf), ['a'], 'a pod stuck in deletion stops counting')
})
