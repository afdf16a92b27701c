import { setTimeout as wait } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { test } from 'tap'
import { objectsOf, valueAt } from '../../../../src/kube/api/json.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { startApi } from '../../../harness/api/api.ts'
import { POD_SPEC, Sandbox, startSandbox } from './sandbox.ts'

// kube-apiserver 1.34.3 gives the same answers.

const labels = { app: 'a' }
const template = { metadata: { labels }, spec: POD_SPEC }
const selector = { matchLabels: labels }
const JOB = { template: { spec: { ...POD_SPEC, restartPolicy: 'Never' } } }

const generationOf = (object: JsonObject) => valueAt(object, 'metadata.generation')
const deletedAt = (object: JsonObject) =>
  Date.parse(String(valueAt(object, 'metadata.deletionTimestamp')))

function bind(box: Sandbox, name: string, metadata: object = {}) {
  return box.create(`pods/${name}/binding`, name, { target: { name: 'n' } }, metadata)
}

function evict(box: Sandbox, name: string, deleteOptions: object = {}) {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', deleteOptions }
  return box.create(`pods/${name}/eviction`, name, eviction)
}

async function runningPod(box: Sandbox, name: string, ready: string): Promise<void> {
  await box.pod(name, { nodeName: 'n' }, { labels })
  const conditions = [{ type: 'Ready', status: ready }]
  await box.patch(`pods/${name}/status`, { status: { phase: 'Running', conditions } })
}

void test("a pod's generation rises with its spec and its deletion, not its binding", async (t) => {
  const box = await startSandbox(t)
  const created = await box.pod('a')
  t.match(await bind(box, 'a', { annotations: { by: 'me' } }), { status: 'Success', code: 201 })
  const bound = await box.get('pods/a')
  t.match(bound, {
    metadata: { generation: 1, annotations: { by: 'me' } },
    spec: { nodeName: 'n' },
    status: { conditions: [{ type: 'PodScheduled', status: 'True', lastTransitionTime: /Z$/ }] },
  })
  t.same(valueAt(bound, 'metadata.managedFields'), valueAt(created, 'metadata.managedFields'))
  t.equal(generationOf(await box.patch('pods/a', { metadata: { labels } })), 1)
  t.equal(generationOf(await box.patch('pods/a', { spec: { activeDeadlineSeconds: 5 } })), 2)
  const first = await box.delete('pods/a')
  t.match(first, { metadata: { generation: 3, deletionGracePeriodSeconds: 30 } })
  const shorter = await box.delete('pods/a?gracePeriodSeconds=20')
  t.equal(deletedAt(first) - deletedAt(shorter), 10_000)
  t.same(await box.delete('pods/a?gracePeriodSeconds=25'), shorter)
  t.match(await box.delete('pods/a?gracePeriodSeconds=x'), { code: 400 })
  await box.delete('pods/a?gracePeriodSeconds=0')
  t.match(await box.get('pods/a'), { code: 404 })
})

void test('a grace period that is shortened into the past ends now', async (t) => {
  const box = await startSandbox(t)
  await box.pod('a', { nodeName: 'n' })
  const start = deletedAt(await box.delete('pods/a')) - 30_000
  await wait(start + 3000 - Date.now())
  const second = await box.delete('pods/a?gracePeriodSeconds=2')
  t.ok(deletedAt(second) >= start + 3000)
  t.match(second, { metadata: { deletionGracePeriodSeconds: 1 } })
})

void test('a ConfigMap of a megabyte is stored, however many escapes its JSON has', async (t) => {
  const box = await startSandbox(t)
  const data = { 'table.csv': '"a","b"\n'.repeat(130_000) }
  const created = await box.create('configmaps', 'csv', { data })
  t.ok(valueAt(created, 'metadata.uid'))
  t.ok(isDeepStrictEqual(await box.get('configmaps/csv'), created))
  const version = (object: JsonObject) => valueAt(object, 'metadata.resourceVersion')
  t.equal(version(await box.patch('configmaps/csv', {})), version(created), 'a no-op is none')
  t.match(await box.patch('configmaps/csv', { metadata: { labels } }), { metadata: { labels } })
})

void test('a binding respects scheduling gates and its preconditions', async (t) => {
  const box = await startSandbox(t)
  await box.pod('a', { schedulingGates: [{ name: 'g' }] })
  t.match(await bind(box, 'a'), { code: 409, message: 'has non-empty .spec.schedulingGates' })
  const pod = await box.patch('pods/a', { spec: { schedulingGates: null } })
  t.match(await bind(box, 'a', { uid: 'x' }), { code: 409, message: 'UID in precondition: x' })
  t.match(await bind(box, 'a', { resourceVersion: '1' }), { code: 409 })
  t.match(await bind(box, 'a', { uid: valueAt(pod, 'metadata.uid') }), { code: 201 })
  t.match(objectsOf(valueAt(await box.get('pods/a'), 'status.conditions')), {
    length: 1,
    0: { type: 'PodScheduled', status: 'True', reason: undefined },
  })
})

void test("a status write keeps a pod's owners and QoS class", async (t) => {
  const box = await startSandbox(t)
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'n', uid: 'u' }]
  await box.pod('a', {}, { ownerReferences })
  const change = {
    metadata: { ownerReferences: null },
    status: { qosClass: null, podIP: '10.0.0.1' },
  }
  t.match(await box.patch('pods/a/status', change), {
    metadata: { ownerReferences },
    status: { qosClass: 'BestEffort', podIPs: [{ ip: '10.0.0.1' }] },
  })
})

void test("a new pod's matchLabelKeys are resolved, and imagePullPolicy defaults by image tag", async (t) => {
  const box = await startSandbox(t)
  const term = { topologyKey: 'z', labelSelector: {}, matchLabelKeys: ['app', 'none'] }
  const resolved = {
    labelSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['a'] }] },
  }
  const spread = { ...term, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }
  const affinity = (one: object) => ({
    podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [one] },
  })
  const spec = { affinity: affinity(term), topologySpreadConstraints: [spread] }
  t.match(await box.pod('a', spec, { labels }), {
    spec: { affinity: affinity(resolved), topologySpreadConstraints: [resolved] },
  })
  const digest = `@sha256:${'a'.repeat(64)}`
  const always = ['a', 'host:5000/a/b', `a:latest${digest}`]
  const others = ['host:5000/a:1', `a${digest}`, '<FILL-IN>']
  const containers = [...always, ...others].map((image, at) => ({ name: `c${at}`, image }))
  const stored = objectsOf(valueAt(await box.pod('b', { containers }), 'spec.containers'))
  t.same(
    stored.map(({ imagePullPolicy }) => imagePullPolicy),
    [...always.map(() => 'Always'), ...others.map(() => 'IfNotPresent')],
  )
})

void test('an eviction is charged to the PodDisruptionBudget, and gets a 429 once it is used up', async (t) => {
  const box = await startSandbox(t)
  for (const name of ['a', 'b']) await runningPod(box, name, 'True')
  const budget = 'policy/poddisruptionbudgets/p'
  await box.create('policy/poddisruptionbudgets', 'p', { spec: { selector, minAvailable: 1 } })
  const status = {
    observedGeneration: 1,
    disruptionsAllowed: 1,
    currentHealthy: 2,
    desiredHealthy: 1,
  }
  await box.patch(`${budget}/status`, { status })
  t.match(await evict(box, 'a', { dryRun: ['All'] }), { code: 201 })
  t.match(await box.get(budget), { status })

  t.match(await evict(box, 'a'), { status: 'Success', code: 201 })
  const evicted = { reason: 'EvictionByEvictionAPI', message: 'Eviction API: evicting' }
  t.match(await box.get('pods/a'), {
    metadata: { deletionGracePeriodSeconds: 30 },
    status: { conditions: [{}, { type: 'DisruptionTarget', status: 'True', ...evicted }] },
  })
  const conditions = [{ type: 'DisruptionAllowed', status: 'False', reason: 'InsufficientPods' }]
  t.match(await box.get(budget), {
    status: { disruptionsAllowed: 0, disruptedPods: { a: /Z$/ }, conditions },
  })
  const message = 'The disruption budget p needs 1 healthy pods and has 2 currently'
  t.match(await evict(box, 'b'), {
    code: 429,
    message: "Cannot evict pod as it would violate the pod's disruption budget.",
    details: { causes: [{ reason: 'DisruptionBudget', message }] },
  })
  t.match(await evict(box, 'a'), { code: 201 }, 'a terminating pod is free')
  await box.create('policy/poddisruptionbudgets', 'q', { spec: { selector } })
  t.match(await evict(box, 'b'), { code: 500, message: 'more than one PodDisruptionBudget' })
})

void test("an eviction's time in disruptedPods is never before the pod's creation, despite clock skew", async (t) => {
  let aheadMs = 60_000
  const wallTime = () => Date.now() + aheadMs
  const box = new Sandbox(await startApi(t, undefined, { wallTime }), 'skewed')
  await box.create('/api/v1/namespaces', box.name)
  await box.create('serviceaccounts', 'default')
  await runningPod(box, 'a', 'True')
  const createdAt = valueAt(await box.get('pods/a'), 'metadata.creationTimestamp')
  aheadMs = 0
  const budget = 'policy/poddisruptionbudgets/p'
  await box.create('policy/poddisruptionbudgets', 'p', { spec: { selector, minAvailable: 0 } })
  await box.patch(`${budget}/status`, { status: { observedGeneration: 1, disruptionsAllowed: 1 } })
  t.match(await evict(box, 'a'), { code: 201 })
  t.same(valueAt(await box.get(budget), 'status.disruptedPods'), { a: createdAt })
})

void test('an unready pod can be evicted if its disruption budget is met or is AlwaysAllow', async (t) => {
  const box = await startSandbox(t)
  for (const name of ['a', 'b']) await runningPod(box, name, 'False')
  const budget = 'policy/poddisruptionbudgets/p'
  await box.create('policy/poddisruptionbudgets', 'p', { spec: { selector, minAvailable: 1 } })
  await box.patch(`${budget}/status`, { status: { observedGeneration: 1, desiredHealthy: 1 } })
  t.match(await evict(box, 'a'), { code: 429 })
  await box.patch(`${budget}/status`, { status: { currentHealthy: 1 } })
  t.match(await evict(box, 'a'), { code: 201 })
  t.match(await evict(box, 'a', { preconditions: { uid: 'x' } }), { code: 409 })
  await box.patch(`${budget}/status`, { status: { currentHealthy: 0 } })
  await box.patch(budget, { spec: { unhealthyPodEvictionPolicy: 'AlwaysAllow' } })
  t.match(await evict(box, 'b'), { code: 201 })
  t.equal(valueAt(await box.get(budget), 'status.disruptedPods'), undefined)
})

void test("a Deployment's annotations raise its generation, except through status", async (t) => {
  const box = await startSandbox(t)
  await box.create('apps/deployments', 'a', { spec: { selector, template } })
  const annotate = (path: string, note: string) =>
    box.patch(`apps/deployments/${path}`, { metadata: { annotations: { note } } })
  t.equal(generationOf(await annotate('a', '1')), 2)
  t.match(await annotate('a/status', '2'), {
    metadata: { generation: 2, annotations: { note: '2' } },
  })
  t.equal(generationOf(await box.patch('apps/deployments/a', { metadata: { labels } })), 2)
})

void test("a DaemonSet's template generation annotation rises only when the template changes", async (t) => {
  const box = await startSandbox(t)
  const count = (value: string) => ({
    metadata: { annotations: { 'deprecated.daemonset.template.generation': value } },
  })
  const path = 'apps/daemonsets/a'
  t.match(await box.create('apps/daemonsets', 'a', { spec: { selector, template } }), count('1'))
  t.match(await box.patch(path, { ...count('9'), spec: { minReadySeconds: 1 } }), count('1'))
  t.match(await box.patch(path, { spec: { template: { spec: { hostname: 'h' } } } }), count('2'))
})

void test('a Job and a ReplicationController orphan their pods by default', async (t) => {
  const box = await startSandbox(t)
  const rules = [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget' }] }]
  t.match(await box.create('batch/jobs', 'a', { spec: { ...JOB, podFailurePolicy: { rules } } }), {
    spec: { podFailurePolicy: { rules: [{ onPodConditions: [{ status: 'True' }] }] } },
  })
  const orphaning = { metadata: { finalizers: ['orphan'] } }
  const response = await box.api.send('DELETE', box.path('batch/jobs/a'))
  t.match(response.headers.get('warning'), 'child pods are preserved by default')
  t.match(await response.json(), orphaning)
  await box.create('replicationcontrollers', 'a', { spec: { template } })
  t.match(await box.delete('replicationcontrollers/a'), orphaning)
  for (const query of ['propagationPolicy=Background', 'orphanDependents=false']) {
    await box.create('batch/jobs', 'b', { spec: JOB })
    t.match(await box.delete(`batch/jobs/b?${query}`), { status: 'Success' })
  }
})

void test("a suspended Job that never started may change its pods' node selector", async (t) => {
  const box = await startSandbox(t)
  await box.create('batch/jobs', 'a', { spec: { ...JOB, suspend: true } })
  const change = (spec: object) => box.patch('batch/jobs/a', { spec: { template: { spec } } })
  t.match(await change({ nodeSelector: labels }), { kind: 'Job' })
  t.match(await change({ hostname: 'h' }), { code: 422 })
  await box.patch('batch/jobs/a', { spec: { suspend: false } })
  t.match(await change({ nodeSelector: null }), { code: 422 })
})

void test("a CronJob's timeZone must be an exact IANA name", async (t) => {
  const box = await startSandbox(t)
  const create = (timeZone: string) =>
    box.create('batch/cronjobs?dryRun=All', 'a', {
      spec: { schedule: '@daily', timeZone, jobTemplate: { spec: JOB } },
    })
  for (const zone of ['UTC', 'EST', 'Etc/GMT+1', 'Asia/Kolkata', 'America/Port-au-Prince']) {
    t.match(await create(zone), { kind: 'CronJob' }, zone)
  }
  for (const zone of ['PST', 'europe/berlin', 'Europe/BERLIN', 'Mars/Olympus']) {
    t.match(await create(zone), { code: 422, message: `unknown time zone ${zone}` })
  }
})

void test('a pod proxy path may name a scheme and a port', async (t) => {
  const box = await startSandbox(t)
  // The pod has no address, so nothing is contacted.
  await box.pod('a')
  const plain = await box.get('pods/a/proxy/')
  t.match(plain, { code: 400 })
  for (const name of ['a:80', 'https:a:80', 'http:a:']) {
    t.same(await box.get(`pods/${name}/proxy/`), plain)
  }
  t.match(await box.get('pods/b:80/proxy/'), { code: 404, message: 'pods "b" not found' })
  t.match(await box.get('pods/ftp:a:80/proxy/'), { message: 'invalid pod request "ftp:a:80"' })
})
