import { test } from 'tap'
import type { Clock } from '../../../../src/base/index.ts'
import { Namespace, Node, Pod } from '../../../../src/kube/api/generated/core.ts'
import { conditionOf } from '../../../../src/kube/api/objects/conditions.ts'
import { isReady } from '../../../../src/kube/api/objects/pods.ts'
import { isDeleting } from '../../../../src/kube/api/objects/resource.ts'
import { withInformers } from '../../../../src/kube/client/cache/informers.ts'
import { ControllerRunner } from '../../../../src/kube/client/runner/controller-runner.ts'
import { NODES_CONTROLLERS } from '../../../../src/kube/controllers/nodes/index.ts'
import { runSimulatedNodes } from '../../../../src/kube/node/simulated-nodes.ts'
import { realClock } from '../../../../src/os/index.ts'
import { promptly } from '../../../harness/until.ts'
import { startWorld } from '../../../harness/api/world.ts'

const SPEED = 20

function fastClock(): Clock {
  const origin = realClock.wallTime() - realClock.now() * SPEED
  return {
    now: () => realClock.now() * SPEED,
    wallTime: () => Math.floor(origin + realClock.now() * SPEED),
    after: (ms, fire) => realClock.after(ms / SPEED, fire),
    defer: (fire) => realClock.defer(fire),
  }
}

void test("a lost node's pods are evicted, recover if it returns, and are deleted with the Node", async (t) => {
  const world = withInformers({ ...(await startWorld(t)), clock: fastClock() })
  const { client } = world
  await client.create(Namespace, { metadata: { name: 'kube-node-lease' } })
  for (const one of NODES_CONTROLLERS) void new ControllerRunner(one, world).run(world.signal)
  const startNode = (name: string): AbortController => {
    const ending = new AbortController()
    t.teardown(() => ending.abort())
    void runSimulatedNodes(withInformers({ ...world, signal: ending.signal }), { names: [name] })
    return ending
  }
  const podNamed = (name: string) => client.get(Pod, { namespace: 'default', name })
  const podWhen = (name: string, holds: (pod: Pod) => boolean): Promise<Pod> =>
    promptly(`${name} has changed`, () =>
      podNamed(name).then((pod) => (pod && holds(pod) ? pod : undefined)),
    )
  const untainted = (name: string): Promise<Node> =>
    promptly(`${name} has a range and no taint`, async () => {
      const node = await client.get(Node, { name })
      return node?.spec.podCIDR !== undefined && node.spec.taints === undefined ? node : undefined
    })

  startNode('other')
  const lost = startNode('lost')
  t.not((await untainted('lost')).spec.podCIDR, (await untainted('other')).spec.podCIDR)
  for (const [name, tolerationSeconds] of [
    ['hasty', 5],
    ['patient', 3600],
  ] as const) {
    const tolerations = [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds } as const]
    const spec = { nodeName: 'lost', tolerations, containers: [{ name: 'app', image: 'app' }] }
    await client.create(Pod, { metadata: { namespace: 'default', name }, spec })
    await podWhen(name, isReady)
  }

  lost.abort()
  const { status } = await podWhen('hasty', isDeleting)
  t.equal(conditionOf(status.conditions, 'DisruptionTarget')?.reason, 'DeletionByTaintManager')
  await podWhen('patient', (pod) => !isReady(pod))

  const returned = startNode('lost')
  await untainted('lost')
  t.notOk(isDeleting(await podWhen('patient', isReady)))
  await promptly('hasty is gone', async () => (await podNamed('hasty')) === undefined)

  returned.abort()
  await client.delete(Node, { name: 'lost' })
  await promptly('patient is gone', async () => (await podNamed('patient')) === undefined)
})
