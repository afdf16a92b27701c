import { test } from 'tap'
import { SILENT_LOG, type Log } from '../../../src/base/index.ts'
import { Node, PersistentVolumeClaim, Pod } from '../../../src/kube/api/generated/core.ts'
import { PriorityClass } from '../../../src/kube/api/generated/scheduling.ts'
import { conditionOf } from '../../../src/kube/api/objects/conditions.ts'
import { ApiRefusal } from '../../../src/kube/client/api-client.ts'
import { runControllerManager } from '../../../src/kube/controllers/manager.ts'
import { STORAGE_CONTROLLERS } from '../../../src/kube/controllers/storage/index.ts'
import { promptly } from '../../harness/until.ts'
import { at, startSchedulingApi, type Send } from './scheduling-api.ts'
import { claim, HOST, mounting, node, pod, storageClass, volume } from './objects.ts'

test("an unschedulable pod's status is written once, and the pod is bound when room appears", async (t) => {
  const { client, schedule, add, nodeOf, verdictOn, eventOf, remove } = await startSchedulingApi(t)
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

test('the scheduler skips pods with scheduling gates or another schedulerName', async (t) => {
  const { client, schedule, add, nodeOf, read } = await startSchedulingApi(t)
  schedule()
  const gated = pod('gated', { schedulingGates: [{ name: 'example.com/wait' }] })
  await add(node('n1'), gated, pod('foreign', { schedulerName: 'other' }), pod('plain'))
  await nodeOf('plain')
  t.equal((await read('gated'))?.spec.nodeName, undefined)
  await client.patch(Pod, at('gated'), { spec: { schedulingGates: null } })
  t.equal(await nodeOf('gated'), 'n1')
  t.equal((await read('foreign'))?.spec.nodeName, undefined)
})

test("the scheduler keeps a pod's resources reserved while its binding's outcome is unknown", async (t) => {
  const { schedule, add, nodeOf, verdictOn } = await startSchedulingApi(t)
  const lost = Promise.withResolvers<Send>()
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

test('the scheduler reports a rejected binding and frees the reserved resources', async (t) => {
  const { schedule, add, nodeOf, eventOf } = await startSchedulingApi(t)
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

test("a former scheduler leader's delayed binding cannot overcommit a node", async (t) => {
  const { client, schedule, add, nodeOf, verdictOn } = await startSchedulingApi(t)
  const late = Promise.withResolvers<Send>()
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
  // The old binding arrives once the room is given to `b`, before any later write can void it.
  let delivered: Promise<unknown> | undefined
  schedule('two', async (request, send) => {
    if (request.endsWith('/pods/b/binding')) {
      delivered ??= t.rejects(deliver(), /ResourceVersion in precondition/)
    }
    await delivered
    return send()
  })
  t.equal(await nodeOf('b'), 'n1')
  t.match(await verdictOn('a'), 'Insufficient cpu')
})

test('pending pods are scheduled once a node label and then a pod affinity target appear', async (t) => {
  const { client, schedule, add, nodeOf, verdictOn } = await startSchedulingApi(t)
  const term = { topologyKey: HOST, labelSelector: { matchLabels: { app: 'db' } } }
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } }
  schedule()
  await add(node('n1'), node('n2'), pod('web', { affinity }))
  await add(pod('db', { labels: { app: 'db' }, nodeSelector: { disk: 'ssd' } }))
  await verdictOn('db')
  await client.patch(Node, { name: 'n2' }, { metadata: { labels: { disk: 'ssd' } } })
  t.strictSame([await nodeOf('db'), await nodeOf('web')], ['n2', 'n2'])
})

test('a critical pod preempts, and its resources stay reserved while the victim terminates', async (t) => {
  const { schedule, add, read, nodeOf, verdictOn, eventOf, remove, client } =
    await startSchedulingApi(t)
  const critical = { metadata: { name: 'system-cluster-critical' }, value: 2_000_000_000 }
  if (!(await client.get(PriorityClass, critical.metadata)))
    await client.create(PriorityClass, critical)
  await add(node('n1'), pod('victim', { cpu: '1', nodeName: 'n1' }))
  schedule()
  await add(pod('critical', { cpu: '2', priorityClassName: critical.metadata.name }))
  t.match(await eventOf('victim', 'Preempted'), /^Preempted by pod \S+ on node n1$/)
  const victim = await read('victim')
  t.ok(victim?.metadata.deletionTimestamp)
  t.has(conditionOf(victim?.status.conditions, 'DisruptionTarget'), {
    status: 'True',
    reason: 'PreemptionByScheduler',
  })
  t.equal((await read('critical'))?.status.nominatedNodeName, 'n1')
  await add(pod('small', { cpu: '1' }))
  t.match(await verdictOn('small'), 'Insufficient cpu')
  await remove('victim')
  t.equal(await nodeOf('critical'), 'n1')
})

test('preemption among four priorities ends with the highest-priority pods bound', async (t) => {
  const { world, client, schedule, add, remove } = await startSchedulingApi(t)
  const pods = world.informers.of(Pod)
  // Stands in for the node agent and for the controller that replaces a victim.
  const replacements: Promise<void>[] = []
  pods.subscribe((now, before) => {
    if (!now?.metadata.deletionTimestamp || before?.metadata.deletionTimestamp) return
    const { name } = now.metadata
    const next = pod(`${name}-again`, { cpu: '1', priorityClassName: now.spec.priorityClassName })
    replacements.push(remove(name).then(() => add(next)))
  })
  const bound = () => pods.cache.list().filter(({ spec }) => spec.nodeName)
  await add(node('n1'), node('n2'))
  schedule()
  for (const [value, expected] of [
    [1, '1,1'],
    [2, '1,1,2,2'],
    [3, '2,2,3,3'],
    [4, '3,3,4,4'],
  ] as const) {
    const name = `p${value}`
    await client.create(PriorityClass, { metadata: { name }, value })
    await add(...['a', 'b'].map((one) => pod(name + one, { cpu: '1', priorityClassName: name })))
    await promptly(`the bound pods have the priorities ${expected}`, () => {
      return (
        bound()
          .map(({ spec }) => String(spec.priority))
          .sort()
          .join() === expected
      )
    })
  }
  await Promise.all(replacements)
  t.equal(replacements.length, 4, 'no pod is preempted needlessly')
})

test('pods with WaitForFirstConsumer claims each get a PV that their node can reach', async (t) => {
  const { world, client, schedule, add, nodeOf } = await startSchedulingApi(t)
  const local = { storageClassName: 'local' }
  const names = ['n1', 'n2', 'n3']
  await add(storageClass('local'), ...names.map((name) => node(name)))
  for (const on of names) await add(volume(on, { ...local, on }), claim(`for-${on}`, local))
  await add(...names.map((name) => pod(`for-${name}`, mounting(`for-${name}`))))
  runControllerManager(world, { holder: 'one', controllers: STORAGE_CONTROLLERS })
  schedule()
  const used = new Set<string>()
  for (const name of names) {
    const nodeName = await nodeOf(`for-${name}`)
    t.equal((await client.get(PersistentVolumeClaim, at(`for-${name}`)))?.spec.volumeName, nodeName)
    used.add(nodeName)
  }
  t.equal(used.size, 3)
})

test("a pod's node resources stay reserved while its volume is being provisioned", async (t) => {
  const { world, client, schedule, add, nodeOf, verdictOn, eventOf } = await startSchedulingApi(t)
  const disk = { storageClassName: 'disk' }
  runControllerManager(world, { holder: 'one', controllers: STORAGE_CONTROLLERS })
  schedule()
  await add(node('n1'), storageClass('disk', { provisioner: 'example.com/disk' }), claim('c', disk))
  await add(pod('a', { cpu: '2', ...mounting('c') }))
  await eventOf('c', 'ExternalProvisioning')
  const { annotations, uid } = (await client.get(PersistentVolumeClaim, at('c')))?.metadata ?? {}
  t.equal(annotations?.['volume.kubernetes.io/selected-node'], 'n1')
  await add(pod('b', { cpu: '2' }))
  t.match(await verdictOn('b'), 'Insufficient cpu')
  await add(volume('v', { ...disk, claimRef: { ...at('c'), uid } }))
  t.equal(await nodeOf('a'), 'n1')
})

test('a pod that makes the scheduler throw is reported and retried, and blocks no other pod', async (t) => {
  const { schedule, add, nodeOf, eventOf } = await startSchedulingApi(t)
  const warnings: string[] = []
  const log: Log = { ...SILENT_LOG, with: () => log, warn: (text) => void warnings.push(text) }
  await add(node('n1'), pod('broken'), pod('sound'))
  // The list has a container without `resources`. The pod's next version is whole again.
  const intercept = async (request: string, send: Send) => {
    const response = await send()
    if (!request.startsWith('GET /api/v1/pods?')) return response
    const [broken] = response['items'] as { spec: { containers: object[] } }[]
    broken?.spec.containers.push({ name: 'odd' })
    return response
  }
  schedule('one', intercept, log)
  t.match(await eventOf('broken', 'FailedScheduling'), 'requests')
  t.strictSame(warnings, ['cannot schedule a pod; retrying with back-off'])
  t.strictSame([await nodeOf('sound'), await nodeOf('broken')], ['n1', 'n1'])
})
