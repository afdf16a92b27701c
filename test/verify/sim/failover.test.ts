// Scripted failures of the whole cluster, in virtual time.
import t, { type Test } from 'tap'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { Node, Pod } from '../../../src/kube/api/generated/core.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { MANAGER_LEASE } from '../../../src/kube/controllers/manager.ts'
import { ClusterJudge, type StoreChange } from '../../../src/verify/judge/cluster/index.ts'
import { KubeCluster, type ClusterShape } from '../../../src/verify/sim/cluster/kube-cluster.ts'
import { createWorld } from '../../../src/verify/sim/world.ts'
import { followStore, holderOf } from '../../../src/verify/workloads/cluster/index.ts'
import { present } from '../../cluster/test-cluster.ts'

t.setTimeout(120_000)

const SHAPE = { members: 1, controlPlanes: 2, nodes: 3, storesEvents: false, isFenced: true }
const WEB = { namespace: 'default', name: 'web' }
const labels = { app: 'web' }
const SPEC = {
  selector: { matchLabels: labels },
  template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'web' }] } },
}

async function startCluster(more: Partial<ClusterShape> = {}) {
  const world = createWorld(1)
  const cluster = new KubeCluster(world, { ...SHAPE, ...more })
  const judge = new ClusterJudge()
  const changes: StoreChange[] = []
  let client: KubeClient | undefined
  cluster.addClient('user', (user, host) => {
    client = user.client
    return followStore(cluster.connect(host), host.clock, user.signal, (change) => {
      judge.see(change)
      if (!change.path.startsWith('leases/')) changes.push(change)
    })
  })
  await world.runUntil(() => judge.history.list(Node).length === SHAPE.nodes)
  await world.runFor(15_000)
  return { world, cluster, judge, changes, client: present(client) }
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
  await world.runUntil(() => podCount() >= 10)
  const resume = present(holder.pause())
  cluster.leave(holder)
  cluster.reportGone(holder)
  await world.runFor(2000)
  t.equal(podCount() === 40, isFenced, 'only a fence lets the standby finish the work at once')

  await world.runFor(58_000)
  t.ok(judge.isSettled())
  const before = changes.length
  resume()
  await world.runFor(30_000)
  t.same(cluster.errors, [])
  return changes.slice(before).map(({ path }) => path)
}

void t.test('a holder that is paused for a minute and resumed makes no write', async (t) => {
  t.same(await writesAfterPause(t, true), [])
  t.match(await writesAfterPause(t, false), [/^pods/], 'without the fence it creates surplus pods')
})
