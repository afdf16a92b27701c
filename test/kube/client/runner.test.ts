import { test, type Test } from 'tap'
import { seededRandom, SILENT_LOG, sleep } from '../../../src/base/index.ts'
import { ReplicaSet } from '../../../src/kube/api/generated/apps.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { ConfigMap, Event, Pod } from '../../../src/kube/api/generated/core.ts'
import { ApiRefusal } from '../../../src/kube/client/api-client.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { EventRecorder, normal } from '../../../src/kube/client/event-recorder.ts'
import type { KubeClientRequests } from '../../../src/kube/client/kube-client.ts'
import { defineController } from '../../../src/kube/client/runner/controller.ts'
import { WorkQueue } from '../../../src/kube/client/runner/work-queue.ts'
import { create, remove } from '../../../src/kube/client/runner/writes.ts'
import { claim, podFromTemplate } from '../../../src/kube/controllers/claim.ts'
import { MANAGER_LEASE, runControllerManager } from '../../../src/kube/controllers/index.ts'
import { realClock } from '../../../src/os/index.ts'
import { createWorld } from '../../../src/verify/sim/index.ts'
import { promptly } from '../../harness/until.ts'
import { startWorld } from '../../harness/api/world.ts'

const namespace = 'default'
const spec = { containers: [{ name: 'c', image: 'i' }] }

const replicas = defineController({
  name: 'test-controller',
  for: ReplicaSet,
  owns: [Pod],
  adoptsBy: (set) => set.spec.selector,
  plan(set, context) {
    if (set.metadata.name === 'broken') throw new Error('a bug')
    const owner = { resource: ReplicaSet, object: set, selector: set.spec.selector }
    const { owned, writes } = claim(Pod, owner, context)
    if (writes.length > 0) return { writes: [writes] }
    const length = set.spec.replicas - owned.length
    const creates = Array.from({ length }, () =>
      create(Pod, podFromTemplate(set.spec.template, set)),
    )
    const deletes = owned.slice(set.spec.replicas).map((pod) => remove(Pod, pod))
    return { writes: [creates, deletes], status: { replicas: owned.length } }
  },
})

async function start(t: Test, options: Parameters<typeof startWorld>[1] = {}) {
  const world = await startWorld(t, options)
  return {
    ...world,
    manager: runControllerManager(world, { holder: 'me', controllers: [replicas] }),
  }
}

function createSet({ client }: KubeComponentDeps, name: string, replicas: number) {
  const labels = { app: name }
  return client.create(ReplicaSet, {
    metadata: { namespace, name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  })
}

function settled({ client }: KubeComponentDeps, name: string, replicas: number) {
  return promptly(`${name} has ${replicas} replicas`, async () => {
    return (await client.get(ReplicaSet, { namespace, name }))?.status.replicas === replicas
  })
}

/** Records the names of all pods that are ever created. */
function everCreated(world: KubeComponentDeps): ReadonlySet<string> {
  const names = new Set<string>()
  world.informers.of(Pod).subscribe((pod) => pod && names.add(pod.metadata.name))
  return names
}

void test('a controller with a lagging cache creates each pod once', async (t) => {
  const through = (api: KubeClientRequests): KubeClientRequests => ({
    call: (...request) => api.call(...request),
    async *watch(path, signal) {
      for await (const event of api.watch(path, signal)) {
        if (path.includes('/pods')) await sleep(realClock, 40)
        yield event
      }
    },
  })
  const world = await start(t, { through })
  const created = everCreated(world)
  await createSet(world, 'web', 5)
  await settled(world, 'web', 5)
  await world.client.patch(ReplicaSet, { namespace, name: 'web' }, { spec: { replicas: 2 } })
  await settled(world, 'web', 2)
  t.equal(created.size, 5)
  t.equal((await world.client.list(Pod)).items.length, 2)
})

void test('a controller creates no duplicate pod when a create response is lost', async (t) => {
  const through = (api: KubeClientRequests): KubeClientRequests => ({
    watch: (...request) => api.watch(...request),
    async call(method, path, ...rest) {
      const response = await api.call(method, path, ...rest)
      if (method === 'POST' && path.endsWith('/pods')) throw new Error('connection reset')
      return response
    },
  })
  const world = await start(t, { through })
  const created = everCreated(world)
  await createSet(world, 'web', 3)
  await settled(world, 'web', 3)
  t.equal(created.size, 3)
})

// kube-apiserver 1.34 answers so if another client, such as the pod's node, deletes it first.
void test('a controller continues after a delete response that has no resourceVersion', async (t) => {
  const through = (api: KubeClientRequests): KubeClientRequests => ({
    watch: (...request) => api.watch(...request),
    async call(method, path, ...rest) {
      const response = await api.call(method, path, ...rest)
      if (method === 'DELETE')
        delete (response['metadata'] as Record<string, unknown>)['resourceVersion']
      return response
    },
  })
  const world = await start(t, { through })
  await createSet(world, 'web', 1)
  for (const replicas of [1, 0, 2]) {
    await world.client.patch(ReplicaSet, { namespace, name: 'web' }, { spec: { replicas } })
    await settled(world, 'web', replicas)
  }
  t.equal((await world.client.list(Pod)).items.length, 2)
})

void test('an owner adopts matching orphans and releases relabelled pods', async (t) => {
  const world = await start(t)
  const at = { namespace, name: 'orphan' }
  await world.client.create(Pod, { metadata: { ...at, labels: { app: 'web' } }, spec })
  await createSet(world, 'web', 1)
  await settled(world, 'web', 1)
  t.match((await world.client.list(Pod)).items, [
    { metadata: { ownerReferences: [{ name: 'web' }] } },
  ])
  await world.client.patch(Pod, at, { metadata: { labels: { app: 'other' } } })
  await promptly('a replacement exists', async () => (await world.client.list(Pod)).items[1])
  t.equal((await world.client.get(Pod, at))?.metadata.ownerReferences, undefined)
})

void test('a reconcile error on one object is reported and does not block the others', async (t) => {
  const warnings: unknown[] = []
  const log = { ...SILENT_LOG, with: () => log, warn: (...line: unknown[]) => warnings.push(line) }
  const world = await start(t, { log })
  await createSet(world, 'broken', 1)
  await createSet(world, 'web', 1)
  await settled(world, 'web', 1)
  const event = await promptly('the plan was retried', async () => {
    return (await world.client.list(Event)).items.find(({ count = 0 }) => count >= 3)
  })
  t.match(event, { type: 'Warning', message: /a bug/, involvedObject: { name: 'broken' } })
  t.match(warnings, [[/reconciling failed/, { key: 'default/broken', error: 'a bug' }]])
  t.equal(warnings.length, 1, 'the log has it once')
  t.ok((world.manager.metrics()[0]?.errors ?? 0) >= 3)
})

void test('an informer resumes a broken watch, and relists only after a 410 Expired', async (t) => {
  let lists = 0
  let failure = new Error('connection reset')
  const through = (api: KubeClientRequests): KubeClientRequests => ({
    call(method, path, ...rest) {
      if (path.startsWith('/api/v1/configmaps')) lists++
      return api.call(method, path, ...rest)
    },
    async *watch(path, signal) {
      for await (const event of api.watch(path, signal)) {
        yield event
        throw failure
      }
    },
  })
  const { client, informers } = await startWorld(t, { through })
  const informer = informers.of(ConfigMap)
  await informer.synced
  const add = async (name: string) => {
    const { metadata } = await client.create(ConfigMap, { metadata: { namespace, name } })
    await informer.reached(metadata.resourceVersion)
  }
  for (const name of ['a', 'b', 'c']) await add(name)
  t.strictSame([informer.cache.list().length, lists], [3, 1])
  failure = new ApiRefusal('Expired', 'too old resource version', 410)
  await add('d')
  await client.delete(ConfigMap, { namespace, name: 'a' })
  await add('e')
  t.strictSame([informer.cache.get('default/a'), lists], [undefined, 2])
})

void test('the event recorder aggregates repeated and similar Events', async (t) => {
  const world = await startWorld(t)
  const about = await world.client.create(ConfigMap, { metadata: { namespace, name: 'a' } })
  const recorder = new EventRecorder(world, { component: 'test' })
  for (let at = 0; at < 1000; at++) recorder.record(about, normal('Made', `pod ${at}`))
  for (let at = 0; at < 3; at++) recorder.record(about, normal('Same', 'again'))
  const events = await promptly('all are written', async () => {
    const { items } = await world.client.list(Event)
    return items.length === 11 ? items : undefined
  })
  t.match(
    events.find(({ reason }) => reason === 'Same'),
    { count: 3 },
  )
  t.match(
    events.find(({ count }) => count === 991),
    { message: '(combined from similar events): pod 999' },
  )
})

void test('Events recorded in the same millisecond are listed in the order recorded', async (t) => {
  const world = await startWorld(t)
  const about = await world.client.create(ConfigMap, { metadata: { namespace, name: 'a' } })
  const now = Date.now()
  const recorder = new EventRecorder(
    { ...world, clock: { ...world.clock, wallTime: () => now } },
    {},
  )
  const reasons = Array.from({ length: 12 }, (_, at) => `Step${at}`)
  for (const reason of reasons) recorder.record(about, normal(reason, 'done'))
  const events = await promptly('all are written', async () => {
    const { items } = await world.client.list(Event)
    return items.length === reasons.length ? items : undefined
  })
  t.strictSame(
    events.map(({ reason }) => reason),
    reasons,
  )
})

void test('a work queue key in cooldown is not processed again and blocks no other key', async (t) => {
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  const taken: string[] = []
  const rests: (() => void)[] = []
  const after = (_: number, fire: () => void) => {
    rests.push(fire)
    return { cancel: () => {} }
  }
  const work = async (key: string) => {
    taken.push(key)
    return { hasFailed: false, restMs: 100 }
  }
  const { signal } = ending
  const queue = new WorkQueue(work, {
    clock: { ...realClock, after },
    random: seededRandom(1),
    signal,
  })
  queue.run(signal)
  queue.add('a')
  await promptly('a rests', () => rests.length === 1)
  for (const key of ['a', 'a', 'b']) queue.add(key)
  await promptly('b rests', () => rests.length === 2)
  t.same(taken, ['a', 'b'])
  for (const end of rests.splice(0)) end()
  await promptly('a rests again', () => rests.length === 1)
  t.same(taken, ['a', 'b', 'a'])
})

void test('a work queue key runs at its wall-clock time, even if the clock jumps forward', async (t) => {
  const world = createWorld(1)
  const HOUR_MS = 3_600_000
  let aheadMs = 0
  const clock = {
    now: () => world.clock.now(),
    wallTime: () => world.clock.wallTime() + aheadMs,
    after: (ms: number, fire: () => void) => world.clock.after(ms, fire),
    defer: (fire: () => void) => world.clock.defer(fire),
  }
  let turns = 0
  const work = async () => {
    turns++
    return { hasFailed: false, againInMs: HOUR_MS, againAt: clock.wallTime() + HOUR_MS }
  }
  const { signal } = new AbortController()
  const queue = new WorkQueue(work, { clock, random: world.random, signal })
  queue.run(signal)
  queue.add('a')
  await world.runFor(HOUR_MS - 1000)
  t.equal(turns, 1, 'the checks of the date are no turns')
  await world.runFor(2000)
  t.equal(turns, 2)
  aheadMs = HOUR_MS
  await world.runFor(60_000)
  t.equal(turns, 3)
})

void test('a controller manager that has lost its Lease reports no queued keys', async (t) => {
  const world = await start(t)
  const { client, manager } = world
  await promptly('it leads', async () => manager.isLeading() || undefined)
  const lease = { namespace: 'kube-system', name: MANAGER_LEASE }
  await client.patch(Lease, lease, { spec: { holderIdentity: 'another' } })
  await promptly('it has noticed', async () => !manager.isLeading() || undefined)
  await createSet(world, 'web', 1)
  await promptly('it has seen the set', async () => world.informers.of(ReplicaSet).cache.list()[0])
  t.match(manager.metrics(), [{ plans: 0, queueDepth: 0 }])
})
