// Scripted failures of the whole cluster, in virtual time.
import { test, type Test } from 'tap'
import { Deployment, StatefulSet } from '../../../src/kube/api/generated/apps.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { ConfigMap, Node, Pod } from '../../../src/kube/api/generated/core.ts'
import { isTrue } from '../../../src/kube/api/objects/conditions.ts'
import { NODE_FAILOVER_AT } from '../../../src/kube/api/objects/settings/node-failover.ts'
import { isDeleting } from '../../../src/kube/api/objects/resource.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { MANAGER_LEASE } from '../../../src/kube/controllers/manager.ts'
import {
  KubeInvariantJudge,
  type ObservedObjectWrite,
} from '../../../src/verify/judge/cluster/index.ts'
import { cutOff } from '../../../src/verify/sim/cluster/fault-kinds.ts'
import {
  SimKubeCluster,
  type SimClusterShape,
} from '../../../src/verify/sim/cluster/kube-cluster.ts'
import { createWorld } from '../../../src/verify/sim/sim-world.ts'
import { followStore, holderOf } from '../../../src/verify/workloads/cluster/index.ts'
import { present } from '../../harness/values.ts'

const SHAPE = { members: 1, controlPlanes: 2, nodes: 3, storesEvents: false, isFenced: true }
const WEB = { namespace: 'default', name: 'web' }
const labels = { app: 'web' }
const SPEC = {
  selector: { matchLabels: labels },
  template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'web' }] } },
}

async function startCluster(more: Partial<SimClusterShape> = {}) {
  const world = createWorld(1)
  const cluster = new SimKubeCluster(world, { ...SHAPE, ...more })
  const judge = new KubeInvariantJudge()
  const changes: ObservedObjectWrite[] = []
  const renewals: ObservedObjectWrite[] = []
  let client: KubeClient | undefined
  cluster.addClient('user', (user, host) => {
    client = user.client
    return followStore(cluster.connect(host), host.clock, user.signal, (change) => {
      judge.see(change)
      if (change.path.startsWith('leases/')) renewals.push(change)
      else changes.push(change)
    })
  })
  await world.runUntil(() => judge.history.list(Node).length === SHAPE.nodes)
  await world.runFor(15_000)
  return { world, cluster, judge, changes, renewals, client: present(client) }
}

/** Pauses the controllers amid a rollout. Resolves with what is written after they resume. */
async function writesAfterPause(t: Test, isFenced: boolean): Promise<readonly string[]> {
  const { world, cluster, judge, changes, client } = await startCluster({ isFenced })
  const lease = await world.settle(
    client.get(Lease, { namespace: 'kube-system', name: MANAGER_LEASE }),
  )
  const holder = present(
    cluster.controlPlanes.find(({ name }) => holderOf(name) === lease?.spec.holderIdentity),
  )
  const podCount = (): number => judge.history.list(Pod).length
  // Its requests are slow, so that some are under way when it stops.
  present(holder.link).latencyMs.change(300)
  await world.settle(client.create(Deployment, { metadata: WEB, spec: { ...SPEC, replicas: 40 } }))
  let resume: (() => void) | undefined
  const disarm = present(holder.link).afterWrite.change(() => {
    if (podCount() >= 16) resume ??= holder.suspend()
  })
  await world.runUntil(() => resume !== undefined)
  disarm()
  cluster.leave(holder)
  cluster.reportGone(holder)
  await world.runFor(2000)
  t.equal(podCount() === 40, isFenced, 'only a fence lets the standby finish the work at once')

  await world.runFor(58_000)
  t.ok(judge.isSettled())
  const before = changes.length
  present(resume)()
  await world.runFor(30_000)
  t.same(cluster.errors, [])
  return changes.slice(before).map(({ path }) => path)
}

void test('a fenced controller manager makes no write after a one-minute pause', async (t) => {
  t.same(await writesAfterPause(t, true), [])
  t.match(await writesAfterPause(t, false), [/^pods/], 'without the fence it creates surplus pods')
})

void test("a dead node's pods move in 20 s, a StatefulSet's only once it is out-of-service", async (t) => {
  const { world, cluster, judge, client } = await startCluster()
  const data = { seconds: '20' }
  await world.settle(client.create(ConfigMap, { metadata: NODE_FAILOVER_AT, data }))
  await world.runFor(1000)
  const spec = { ...SPEC, replicas: 3 }
  await world.settle(client.create(Deployment, { metadata: WEB, spec }))
  await world.settle(client.create(StatefulSet, { metadata: { ...WEB, name: 'db' }, spec }))
  await world.runFor(60_000)
  const podsOf = (prefix: string): readonly Pod[] =>
    judge.history.list(Pod).filter(({ metadata }) => metadata.name.startsWith(prefix))
  const name = present(podsOf('db-0')[0]?.spec.nodeName)
  const elsewhere = (prefix: string): number =>
    podsOf(prefix).filter((pod) => !isDeleting(pod) && pod.spec.nodeName !== name).length
  t.equal(judge.history.ever(Pod).length, 6, 'no healthy node loses a pod')
  t.equal(elsewhere('web'), 2)
  cutOff(present(cluster.nodes.find((one) => one.name === name)))
  await world.runFor(20_500)
  t.equal(elsewhere('web'), 3)
  await world.runFor(600_000)
  t.equal(podsOf('db-0')[0]?.spec.nodeName, name)
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }]
  await world.settle(client.patch(Node, { name }, { spec: { taints } }))
  await world.runFor(5000)
  t.equal(elsewhere('db'), 3)
  t.same(judge.violations, [])
})

void test('most Lease renewals stay in memory, yet a silent node is detected on time', async (t) => {
  const { world, cluster, judge, changes, renewals, client } = await startCluster()
  const leaseOf = async (namespace: string, name: string) =>
    present(await world.settle(client.get(Lease, { namespace, name }))).spec
  const node = present(cluster.nodes[0])
  const isReady = () =>
    isTrue(
      judge.history.list(Node).find(({ metadata }) => metadata.name === node.name)?.status
        .conditions,
      'Ready',
    )
  await world.runFor(30_000)
  renewals.length = 0
  await world.runFor(600_000)
  const written = renewals.filter(({ path }) => path.endsWith(`/${node.name}`))
  t.equal(written.length, 5, 'a Lease is written every two minutes')
  t.ok(renewals.length < 50, `${renewals.length} writes stand for about 900 renewals`)
  t.match(
    written[0]?.object,
    { spec: { leaseDurationSeconds: 160 } },
    'its duration covers the gap',
  )

  await world.settle(client.create(ConfigMap, { metadata: WEB }))
  await world.runFor(3500)
  t.ok(present(renewals.at(-1)).revision > present(changes.at(-1)).revision, 'a change is dated')

  let undo = (): void => {}
  for (let step = 1; step <= 20; step++) {
    undo()
    undo = node.skewClock(-9900 * step)
    await world.runFor(10_000)
  }
  undo()
  await world.runFor(30_000)
  const statuses = changes.filter(({ object }) => object?.kind === 'Node')
  t.notMatch(JSON.stringify(statuses), 'Unknown', 'a clock that is set back postpones no write')

  const resume = present(node.suspend())
  await world.runFor(38_000)
  t.ok(isReady())
  t.match(await leaseOf('kube-node-lease', node.name), { leaseDurationSeconds: 16 })
  await world.runFor(13_000)
  t.notOk(isReady(), 'a node is Unknown 50 s after its last heartbeat')
  resume()
  await world.runFor(30_000)
  t.ok(isReady())

  const { holderIdentity } = await leaseOf('kube-system', MANAGER_LEASE)
  const holder = present(
    cluster.controlPlanes.find(({ name }) => holderOf(name) === holderIdentity),
  )
  holder.suspend()
  cluster.leave(holder)
  await world.runFor(10_000)
  t.equal((await leaseOf('kube-system', MANAGER_LEASE)).holderIdentity, holderIdentity)
  await world.runFor(9000)
  t.not((await leaseOf('kube-system', MANAGER_LEASE)).holderIdentity, holderIdentity)
  t.same([judge.violations, cluster.errors], [[], []])
})

void test('nodes write every Lease renewal while an upstream controller manager leads', async (t) => {
  const { world, renewals, client } = await startCluster()
  await world.runFor(30_000)
  const renewTime = '2030-01-01T00:00:00.000000Z'
  const spec = { holderIdentity: 'upstream', leaseDurationSeconds: 150, renewTime }
  const at = { namespace: 'kube-system', name: MANAGER_LEASE }
  await world.settle(client.patch(Lease, at, { spec }))
  renewals.length = 0
  await world.runFor(60_000)
  t.equal(renewals.filter(({ path }) => path.includes('kube-node-lease')).length, 6 * SHAPE.nodes)
  t.match(await world.settle(client.get(Lease, at)), { spec }, 'its Lease is left alone')
})
