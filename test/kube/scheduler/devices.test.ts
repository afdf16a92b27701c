// What test/e2e/workloads/devices.ts cannot show beside kube-scheduler 1.34, and the races.
import { test, type Test } from 'tap'
import { Namespace } from '../../../src/kube/api/generated/core.ts'
import {
  DeviceClass,
  ResourceClaim,
  ResourceSlice,
} from '../../../src/kube/api/generated/resource.ts'
import { ApiRefusal } from '../../../src/kube/client/api-client.ts'
import { promptly } from '../../harness/until.ts'
import { at, startSchedulingApi, type Send } from './scheduling-api.ts'
import { node, pod } from './objects.ts'

const DRIVER = 'gpu.example.com'

async function startDevices(t: Test) {
  const cluster = await startSchedulingApi(t)
  const { client, add } = cluster
  await add(node('n1'), node('n2'))
  await client.create(DeviceClass, { metadata: { name: 'gpu' } })
  const claim = (name: string, asked: object = {}, more: object = {}) => {
    const requests = [{ name: 'r', exactly: { deviceClassName: 'gpu', ...asked } }]
    return client.create(ResourceClaim, {
      metadata: at(name),
      spec: { devices: { requests, ...more } },
    })
  }
  const use = (name: string, spec: object = {}, resourceClaimName = name) =>
    add(pod(name, { resourceClaims: [{ name: 'gpu', resourceClaimName }], ...spec }))
  return {
    ...cluster,
    claim,
    use,
    slice: (name: string, spec: object, resourceSliceCount = 1, pool = name) =>
      client.create(ResourceSlice, {
        metadata: { name },
        spec: { driver: DRIVER, pool: { name: pool, generation: 1, resourceSliceCount }, ...spec },
      }),
    ask: (name: string, asked?: object, more?: object) =>
      claim(name, asked, more).then(() => use(name)),
    devicesOf: async (name: string) => {
      await cluster.nodeOf(name)
      const results = (await client.get(ResourceClaim, at(name)))?.status.allocation?.devices
        .results
      return results?.map(({ device }) => device).join()
    },
  }
}

const ONE = { nodeName: 'n1', devices: [{ name: 'only' }] }

void test("a former scheduler leader's delayed device allocation cannot take a reassigned device", async (t) => {
  const { schedule, slice, ask, remove, devicesOf } = await startDevices(t)
  const late = Promise.withResolvers<Send>()
  await slice('n1', ONE)
  const stop = schedule('one', (request, send) => {
    if (!request.endsWith('/resourceclaims/a/status')) return send()
    late.resolve(send)
    return new Promise(() => {})
  })
  await ask('a')
  const deliver = await late.promise
  await stop()
  await remove('a')
  await ask('b')
  schedule('two')
  t.equal(await devicesOf('b'), 'only')
  await t.rejects(deliver(), /has been modified/)
})

void test('the scheduler invalidates a timed-out device allocation before it reassigns the device', async (t) => {
  const { schedule, slice, ask, remove, devicesOf } = await startDevices(t)
  const late = Promise.withResolvers<Send>()
  await slice('n1', ONE)
  schedule('one', async (request, send) => {
    if (!request.endsWith('/resourceclaims/a/status')) return send()
    await remove('a')
    late.resolve(send)
    throw new ApiRefusal('Timeout', 'the request took too long', 504, {})
  })
  await ask('a')
  const deliver = await late.promise
  await ask('b')
  t.equal(await devicesOf('b'), 'only')
  await t.rejects(deliver(), /has been modified/)
})

void test("device partitions share their card's counters, and an incomplete pool is not allocated", async (t) => {
  const { schedule, slice, ask, devicesOf, verdictOn } = await startDevices(t)
  const memory = (value: string) => ({ memory: { value } })
  const part = (name: string, size: string) => ({
    name,
    capacity: memory(size),
    consumesCounters: [{ counterSet: 'card', counters: memory(size) }],
  })
  const devices = [part('left', '40Gi'), part('whole', '80Gi'), part('right', '40Gi')]
  await slice('parts', { nodeName: 'n1', devices }, 2, 'card')
  schedule()
  await ask('a')
  t.match(await verdictOn('a'), 'cannot allocate all claims')
  await slice(
    'counters',
    { nodeName: 'n1', sharedCounters: [{ name: 'card', counters: memory('80Gi') }] },
    2,
    'card',
  )
  t.equal(await devicesOf('a'), 'left')
  await ask('large', { capacity: { requests: { memory: '50Gi' } } })
  t.match(await verdictOn('large'), 'cannot allocate all claims')
  await ask('b')
  t.equal(await devicesOf('b'), 'right')
})

void test('a tainted DRA device needs a toleration, and adminAccess claims can share a device', async (t) => {
  const { client, schedule, slice, ask, devicesOf, verdictOn } = await startDevices(t)
  const labels = { 'resource.kubernetes.io/admin-access': 'true' }
  await client.patch(Namespace, { name: 'default' }, { metadata: { labels } })
  await slice('n1', {
    nodeName: 'n1',
    devices: [{ name: 'hot', taints: [{ key: 'hot', effect: 'NoSchedule' }] }],
  })
  schedule()
  await ask('plain')
  t.match(await verdictOn('plain'), 'cannot allocate all claims')
  const tolerations = [{ key: 'hot', operator: 'Exists' }]
  for (const [name, adminAccess] of [
    ['before', true],
    ['user', undefined],
    ['after', true],
  ] as const) {
    await ask(name, { tolerations, adminAccess })
    t.equal(await devicesOf(name), 'hot')
  }
})

void test('the scheduler reallocates a ResourceClaim whose devices keep its only pod off a node', async (t) => {
  const { client, schedule, slice, claim, use, ask, remove, nodeOf, devicesOf } =
    await startDevices(t)
  await slice('n1', ONE)
  schedule()
  await ask('a')
  await nodeOf('a')
  await remove('a')
  await client.patch(
    ResourceClaim,
    at('a'),
    { status: { reservedFor: null } },
    { subresource: 'status' },
  )
  await slice('n2', { ...ONE, nodeName: 'n2' })
  await use('moved', { nodeSelector: { 'kubernetes.io/hostname': 'n2' } }, 'a')
  t.equal(await nodeOf('moved'), 'n2')

  await slice('far', {
    allNodes: true,
    devices: [{ name: 'remote', attributes: { far: { bool: true } } }],
  })
  await claim('anywhere', {
    selectors: [{ cel: { expression: `"far" in device.attributes["${DRIVER}"]` } }],
  })
  await use('anywhere')
  t.equal(await devicesOf('anywhere'), 'remote')
  t.equal(
    (await client.get(ResourceClaim, at('anywhere')))?.status.allocation?.nodeSelector,
    undefined,
  )
})

void test('the scheduler abandons an overlong device search and still schedules other pods', async (t) => {
  const { schedule, slice, ask, add, nodeOf, read } = await startDevices(t)
  const devices = Array.from({ length: 64 }, (_, id) => ({
    name: `d${id}`,
    attributes: { group: { int: id % 4 } },
  }))
  await slice('n1', { nodeName: 'n1', devices })
  schedule()
  await ask('greedy', { count: 17 }, { constraints: [{ matchAttribute: `${DRIVER}/group` }] })
  await promptly('it says so', async () =>
    JSON.stringify((await read('greedy'))?.status).includes('gave up the search'),
  )
  await add(pod('plain'))
  t.ok(await nodeOf('plain'))
})
