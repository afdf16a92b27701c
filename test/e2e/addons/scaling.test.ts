import { fileURLToPath } from 'node:url'
import { test, type Test } from 'tap'
import { TOOLS_IMAGE } from '../pods/images.ts'
import type { PodBox } from '../pods/pod-box.ts'
import { openBox } from '../pods/run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { expectNoRefusals } from '../workloads/refusals.ts'
import { checkAutoscaling } from './autoscaling.ts'
import { checkLoadBalancers } from './load-balancers.ts'

const EXAMPLES = fileURLToPath(new URL('../../../examples/addons/', import.meta.url))

void test(
  'LoadBalancer Services and HorizontalPodAutoscalers work on real nodes',
  await needsNodes(),
  async (t) => {
    const images = [TOOLS_IMAGE, { name: 'busybox:stable' }]
    const cluster = await clusterFor(t, { agents: 'keelson', nodes: 2, images })
    const apply = async (t: Test, name: string): Promise<PodBox> => {
      const box = await openBox(t, name, cluster)
      await box.kubectl(['apply', '-f', `${EXAMPLES}${name}.yaml`])
      return box
    }
    await t.test('the host, pods and nodes reach a load balancer', async (t) => {
      await checkLoadBalancers(t, await apply(t, 'load-balancer'))
    })
    await t.test(
      'an autoscaler scales a Deployment up under real load, and back down',
      async (t) => {
        await checkAutoscaling(t, await apply(t, 'autoscaling'), cluster.world)
      },
    )
    await expectNoRefusals(t, cluster.kubeconfig)
  },
)
