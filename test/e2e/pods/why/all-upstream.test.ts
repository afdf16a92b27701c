// `why` reads the messages of kubelets and controllers, so they must also be upstream's own.
import { test } from 'tap'
import { etcd } from '../../../harness/index.ts'
import { TOOLS_IMAGE } from '../images.ts'
import { clusterFor, needsNodes } from '../../../harness/nodes.ts'
import { CONTAINERS } from './containers.ts'
import { FOREIGN_IMAGES } from './foreign-images.ts'
import { PLACEMENT } from './placement.ts'
import { runBreakages } from './run-breakages.ts'
import { WORKLOADS } from './workloads.ts'

const CONTROL_PLANE = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler']
const options = await needsNodes(...CONTROL_PLANE, 'kubelet', 'kube-proxy')

void test('why names the same causes on Kubernetes', options, async (t) => {
  const parts = { upstreamApiOn: etcd('etcd'), agents: 'upstream' } as const
  const cluster = await clusterFor(t, { ...parts, nodes: 2, images: [TOOLS_IMAGE] })
  await runBreakages(t, cluster, { ...CONTAINERS, ...FOREIGN_IMAGES, ...PLACEMENT, ...WORKLOADS })
})
