import t, { type Test } from 'tap'
import { deferred, SILENT_LOG, type Log } from '../../../src/base/index.ts'
import { Event, Node, Pod } from '../../../src/kube/api/generated/core.ts'
import { PriorityClass } from '../../../src/kube/api/generated/scheduling.ts'
import { conditionOf } from '../../../src/kube/api/objects/conditions.ts'
import type { KubeObject } from '../../../src/kube/api/objects/resource.ts'
import { ApiRefusal } from '../../../src/kube/client/api-client.ts'
import { withInformers } from '../../../src/kube/client/cache/informers.ts'
import { KubeClient, type Api } from '../../../src/kube/client/kube-client.ts'
import { runScheduler } from '../../../src/kube/scheduler/scheduler.ts'
import { eventually, startWorld } from '../client/world-rig.ts'
import { node, pod } from './objects.ts'

type Send = () => ReturnType<Api['call']>
type Intercept = (request: string, send: Send) => ReturnType<Send>

const at = (name: string) => ({ namespace: 'default', name })

async function startCluster(t: Test) {
  const world = await startWorld(t)
  const { client } = world
  const read = (name: string) => client.get(Pod, at(name))
  return {
    world,
    client,
    read,
    /** Starts a scheduler with its own caches, and returns the function that stops it. */
    schedule(holder = 'one', intercept: Intercept = (_, send) => send(), log: Log = SILENT_LOG) {
      const ending = new AbortController()
      const { api } = client
      const through: Api = {
        call: (...all) => intercept(`${all[0]} ${all[1]}`, () => api.call(...all)),
        watch: (...all) => api.watch(...all),
      }
      const signal = AbortSignal.any([ending.signal, world.signal])
      const own = withInformers({ ...world, client: new KubeClient(through), log, signal })
      const stopped = runScheduler(own, { holder })
      return () => (ending.abort(), stopped)
    },
    async add(...objects: KubeObject[]) {
      for (const object of objects) {
        const { apiVersion, kind } = object
        const { name, namespace, labels } = object.metadata
        const plural = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`
        const resource = { apiVersion, kind, plural, isNamespaced: namespace !== undefined }
        await client.create(resource, { ...object, metadata: { name, namespace, labels } })
        // Admission taints a new node as not ready.
        const spec = { taints: null }
        if (kind === 'Node') await client.patch(Node, { name }, { spec })
      }
    },
    nodeOf: (name: string) =>
      eventually(`${name} is bound`, async () => (await read(name))?.spec.nodeName),
    verdictOn: (name: string) =>
      eventually(`${name} is refused`, async () => {
        return conditionOf((await read(name))?.status.conditions, 'PodScheduled')?.message
      }),
    eventOf: (name: string, reason: string) =>
      eventually(`${name} has the Event ${reason}`, async () => {
        const { items } = await client.list(Event)
        return items.find((one) => one.involvedObject.name === name && one.reason === reason)
          ?.message
      }),
    remove: (name: string) => client.delete(Pod, at(name), { gracePeriodSeconds: 0 }),
  }
}

t.test('a pod that does not fit says why once, and is bound when room appears', async (t) => {
  const { client, schedule, add, nodeOf, verdictOn, eventOf, remove } = await startCluster(t)
  const writes: string[] = []
  await add(node('n1'))
  schedule('one', (request, send) => (writes.push(request), send()))
  await add(pod('a', { cpu: '2' }), pod('small'))
  t.equal(await eventOf('a', 'Scheduled'), 'Successfully assigned default/a to n1')
  await add(pod('b', { cpu: '1' }))
  const message = await verdictOn('b')
  t.match(message, /^0\/1 nodes are available: 1 Insufficient cpu\. /)
  t.equal(await eventOf('b', 'FailedScheduling'), message)
  await remove('small')
  await client.patch(Node, { name: 'n1' }, { metadata: { labels: { rack: '1' } } })
  await add(pod('later'))
  await nodeOf('later')
  t.equal(writes.filter((request) => request.endsWith('/pods/b/status')).length, 1)
  await remove('a')
  t.equal(await nodeOf('b'), 'n1')
})

t.test('gated pods and those of another scheduler are left alone', async (t) => {
  const { client, schedule, add, nodeOf, read } = await startCluster(t)
  schedule()
  const gated = pod('gated', { schedulingGates: [{ name: 'example.com/wait' }] })
  await add(node('n1'), gated, pod('foreign', { schedulerName: 'other' }), pod('plain'))
  await nodeOf('plain')
  t.equal((await read('gated'))?.spec.nodeName, undefined)
  await client.patch(Pod, at('gated'), { spec: { schedulingGates: null } })
  t.equal(await nodeOf('gated'), 'n1')
  t.equal((await read('foreign'))?.spec.nodeName, undefined)
})

t.test('a binding of unknown outcome keeps its room', async (t) => {
  const { schedule, add, nodeOf, verdictOn } = await startCluster(t)
  const lost = deferred<Send>()
  await add(node('n1'))
  schedule('one', (request, send) => {
    if (!request.endsWith('/pods/a/binding')) return send()
    lost.resolve(send)
    return Promise.reject(new Error('connection reset'))
  })
  await add(pod('a', { cpu: '2' }))
  const deliver = await lost.promise
  await add(pod('b', { cpu: '2' }))
  t.match(await verdictOn('b'), 'Insufficient cpu')
  await deliver()
  t.equal(await nodeOf('a'), 'n1')
})

t.test('a refused binding is reported and gives its room back', async (t) => {
  const { schedule, add, nodeOf, eventOf } = await startCluster(t)
  await add(node('n1'))
  schedule('one', (request, send) => {
    if (!request.endsWith('/pods/a/binding')) return send()
    return Promise.reject(new ApiRefusal('Forbidden', 'denied by policy', 403))
  })
  await add(pod('a', { cpu: '2' }))
  t.match(await eventOf('a', 'FailedScheduling'), 'denied by policy')
  await add(pod('b', { cpu: '2' }))
  t.equal(await nodeOf('b'), 'n1')
})

t.test('a binding that an earlier leader left in flight cannot overcommit a node', async (t) => {
  const { client, schedule, add, nodeOf, verdictOn } = await startCluster(t)
  const late = deferred<Send>()
  await client.create(PriorityClass, { metadata: { name: 'high' }, value: 10 })
  await add(node('n1'))
  const stop = schedule('one', (request, send) => {
    if (!request.endsWith('/binding')) return send()
    late.resolve(send)
    return new Promise(() => {})
  })
  await add(pod('a', { cpu: '2' }))
  const deliver = await late.promise
  await stop()
  await add(pod('b', { cpu: '2', priorityClassName: 'high' }))
  schedule('two', async (request, send) => {
    if (!request.endsWith('/pods/b/binding')) return send()
    await t.rejects(deliver(), /ResourceVersion in precondition/)
    return send()
  })
  t.equal(await nodeOf('b'), 'n1')
  t.match(await verdictOn('a'), 'Insufficient cpu')
})
