import { test, type Test } from 'tap'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { Event, Namespace, Node, Pod } from '../../../src/kube/api/generated/core.ts'
import { PriorityClass } from '../../../src/kube/api/generated/scheduling.ts'
import { withCondition } from '../../../src/kube/api/objects/conditions.ts'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import type { Draft } from '../../../src/kube/api/objects/resource.ts'
import { SIMULATED_PREFIX } from '../../../src/kube/api/objects/simulated.ts'
import { withInformers, type KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import type { KubeClientRequests } from '../../../src/kube/client/kube-client.ts'
import { runNodeAgent } from '../../../src/kube/node/agent.ts'
import { registerNode } from '../../../src/kube/node/node-keeper.ts'
import type { NodePodManager } from '../../../src/kube/node/node-pod-manager.ts'
import { SimulatedRuntime } from '../../../src/kube/node/runtime/simulated-runtime.ts'
import { runSimulatedNodes } from '../../../src/kube/node/simulated-nodes.ts'
import { promptly } from '../../harness/until.ts'
import { startWorld } from '../../harness/api/world.ts'

const at = (name: string) => ({ namespace: 'default', name })

async function startCluster(
  t: Test,
  through?: (api: KubeClientRequests) => KubeClientRequests,
): Promise<KubeComponentDeps> {
  const world = await startWorld(t, through && { through })
  await world.client.create(Namespace, { metadata: { name: 'kube-node-lease' } })
  return world
}

/** Runs something in a world of its own. The result stops it. */
function launch(
  t: Test,
  world: KubeComponentDeps,
  run: (world: KubeComponentDeps) => Promise<void>,
) {
  const ending = new AbortController()
  const running = run(withInformers({ ...world, signal: ending.signal }))
  const stop = (): Promise<void> => (ending.abort(), running)
  t.teardown(stop)
  return stop
}

function createPod(
  { client }: KubeComponentDeps,
  name: string,
  draft: Draft<Pod> = {},
): Promise<Pod> {
  return client.create(Pod, {
    metadata: { ...at(name), ...draft.metadata },
    spec: { nodeName: 'n1', containers: [{ name: 'app', image: 'app:1' }], ...draft.spec },
  })
}

function podWhen(
  { client }: KubeComponentDeps,
  name: string,
  holds: (pod: Pod) => unknown,
): Promise<Pod> {
  return promptly(`${name} satisfies ${String(holds)}`, async () => {
    const pod = await client.get(Pod, at(name))
    return pod !== undefined && holds(pod) ? pod : undefined
  })
}

void test('simulated nodes register, run pods with one write each, and delete them', async (t) => {
  const writes: string[] = []
  const world = await startCluster(t, (api) => ({
    watch: (...args) => api.watch(...args),
    call: (method, path, ...rest) => {
      if (path.endsWith('/status')) writes.push(path.split('/').at(-2) ?? '')
      return api.call(method, path, ...rest)
    },
  }))
  const { client } = world
  launch(t, world, (own) => runSimulatedNodes(own, { names: ['n1', 'n2'], capacity: { cpu: '2' } }))
  const lease = await promptly('n2 has a Lease', () => {
    return client.get(Lease, { namespace: 'kube-node-lease', name: 'n2' })
  })
  t.match(lease, {
    spec: { holderIdentity: 'n2' },
    metadata: { ownerReferences: [{ name: 'n2' }] },
  })
  const node = await client.get(Node, { name: 'n2' })
  t.match(node?.metadata.labels, { 'keelson.io/simulated': 'true' })
  t.match(node?.status, {
    allocatable: { cpu: '2' },
    addresses: [
      { type: 'InternalIP', address: /^2[45]\d\./ },
      { type: 'Hostname', address: 'n2' },
    ],
    daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } },
  })
  t.strictSame(node?.metadata.annotations, {
    'volumes.kubernetes.io/controller-managed-attach-detach': 'true',
  })

  const big = { name: 'app', image: 'app:1', resources: { requests: { cpu: '3' } } }
  await createPod(world, 'web')
  await createPod(world, 'task', { spec: { nodeName: 'n2', restartPolicy: 'Never' } })
  await createPod(world, 'big', { spec: { containers: [big] } })
  await podWhen(world, 'web', isReady)
  await podWhen(world, 'task', ({ status }) => status.phase === 'Succeeded')
  await podWhen(world, 'big', ({ status }) => status.reason === 'OutOfcpu')
  const events = await promptly('the Events are stored', async () => {
    const { items } = await client.list(Event, { fieldSelector: 'involvedObject.name=web' })
    return items.length === 3 ? items : undefined
  })
  t.same(events.map(({ reason }) => reason ?? '').toSorted(), ['Created', 'Pulled', 'Started'])
  t.match(events.find(({ reason }) => reason === 'Started')?.message, /nothing executes/)
  t.same(writes.toSorted(), ['big', 'task', 'web'])
  await t.rejects(client.api.call('GET', '/api/v1/namespaces/default/pods/web/log'), {
    message: /is simulated/,
  })

  await client.delete(Pod, at('web'))
  await promptly('web is gone', async () => (await client.get(Pod, at('web'))) === undefined)
})

void test('the node agent restores the Ready conditions that the node controller cleared', async (t) => {
  const world = await startCluster(t)
  const { client } = world
  launch(t, world, (own) => runSimulatedNodes(own, { names: ['n1'] }))
  await createPod(world, 'web')
  const pod = await podWhen(world, 'web', isReady)
  const conditions = withCondition(pod.status.conditions, { type: 'Ready', status: 'False' }, 0)
  await client.update(Pod, { ...pod, status: { ...pod.status, conditions } }, 'status')
  const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] }
  await client.patch(Node, { name: 'n1' }, { status }, { subresource: 'status' })
  await podWhen(world, 'web', isReady)
  const ready = await promptly('the node is ready', async () => {
    const node = await client.get(Node, { name: 'n1' })
    return node?.status.conditions?.find((one) => one.type === 'Ready' && one.status === 'True')
  })
  t.equal(ready.reason, 'KubeletReady')
})

void test('node shutdown stops critical pods last, and the next node agent starts all pods again', async (t) => {
  const world = await startCluster(t)
  const runtime = new SimulatedRuntime(world.clock, 'n1')
  let pods: NodePodManager | undefined
  const run = (own: KubeComponentDeps) =>
    runNodeAgent(own, { name: 'n1', runtime, onRegistered: (given) => (pods = given) })
  const stop = launch(t, world, run)
  await world.client.create(PriorityClass, {
    metadata: { name: 'system-node-critical' },
    value: 2_000_001_000,
  })
  const slow = { annotations: { [`${SIMULATED_PREFIX}stop-delay`]: '1s' } }
  await createPod(world, 'web', { metadata: slow })
  await createPod(world, 'driver', { spec: { priorityClassName: 'system-node-critical' } })
  for (const name of ['web', 'driver']) await podWhen(world, name, isReady)
  const stateOf = ({ status }: Pod) => status.containerStatuses?.[0]?.state

  const ending = pods?.shutDown()
  const draining = await podWhen(world, 'web', (pod) => !isReady(pod))
  t.ok(stateOf(draining)?.running, 'it loses its traffic before it has ended')
  await podWhen(world, 'driver', isReady)
  const late = await createPod(world, 'late')
  await ending
  t.same((await runtime.podState(late.metadata.uid)).runs, [], 'no pod starts any more')
  for (const name of ['web', 'driver']) {
    const pod = await podWhen(world, name, (one) => stateOf(one)?.terminated)
    t.equal(pod.status.phase, 'Running')
  }

  await stop()
  launch(t, world, run)
  for (const name of ['web', 'driver', 'late']) await podWhen(world, name, isReady)
})

void test('a restarted node agent adopts running pods and removes those deleted from the API', async (t) => {
  const world = await startCluster(t)
  const runtime = new SimulatedRuntime(world.clock, 'n1')
  const run = (own: KubeComponentDeps) => runNodeAgent(own, { name: 'n1', runtime })
  const stop = launch(t, world, run)
  for (const name of ['kept', 'gone']) await createPod(world, name)
  const kept = await podWhen(world, 'kept', isReady)
  await podWhen(world, 'gone', isReady)
  await stop()
  await world.client.delete(Pod, at('gone'), { gracePeriodSeconds: 0 })
  launch(t, world, run)
  await promptly('one pod is left', async () => (await runtime.listPods()).length === 1)
  await createPod(world, 'later')
  await podWhen(world, 'later', isReady)
  t.same(await world.client.get(Pod, at('kept')), kept)
})

void test('after the runtime loses its state, pods restart with the same IPs and new pods get others', async (t) => {
  const world = await startCluster(t)
  await world.client.create(Node, {
    metadata: { name: 'n1' },
    spec: { podCIDR: '10.244.7.0/24' },
  })
  const run = (own: KubeComponentDeps) => runSimulatedNodes(own, { names: ['n1'] })
  const stop = launch(t, world, run)
  await createPod(world, 'old')
  t.equal((await podWhen(world, 'old', isReady)).status.podIP, '10.244.7.2')
  await stop()
  await createPod(world, 'new')
  launch(t, world, run)
  const old = await podWhen(world, 'old', (pod) => pod.status.containerStatuses?.[0]?.restartCount)
  t.match(old.status, { phase: 'Running', podIP: '10.244.7.2' })
  t.equal((await podWhen(world, 'new', isReady)).status.podIP, '10.244.7.3')
})

void test('the node agent restarts containers while the API server is down, and reports it later', async (t) => {
  let isAway = false
  const world = await startCluster(t, (api) => ({
    watch: (...args) => api.watch(...args),
    call: (...args) => (isAway ? Promise.reject(new Error('refused')) : api.call(...args)),
  }))
  const runtime = new SimulatedRuntime(world.clock, 'n1')
  launch(t, world, (own) => runNodeAgent(own, { name: 'n1', runtime }))
  await createPod(world, 'web')
  const { metadata, status } = await podWhen(world, 'web', isReady)
  isAway = true
  await runtime.stopContainer(status.containerStatuses?.[0]?.containerID ?? '', 0)
  await promptly('it has restarted', async () => {
    return (await runtime.podState(metadata.uid)).runs[1]?.state === 'running'
  })
  isAway = false
  const pod = await podWhen(world, 'web', (now) => now.status.containerStatuses?.[0]?.restartCount)
  t.ok(isReady(pod))
})

void test('a Node loses a label that its agent owns and no longer sets', async (t) => {
  const world = await startCluster(t)
  const profile = { name: 'n1', capacity: {}, ownedLabels: ['crun', 'kata'] }
  await registerNode(world, { ...profile, labels: { crun: 'true', kata: 'true', rack: 'a' } })
  const { metadata } = await registerNode(world, { ...profile, labels: { crun: 'true' } })
  t.same(metadata.labels, { crun: 'true', rack: 'a' })
})
