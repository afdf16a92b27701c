import type { Test } from 'tap'
import { runProgram } from '../../../src/os/index.ts'
import { asNonRoot } from '../../harness/contents.ts'
import { etcd, type PodCluster, type PodClusterSpec } from '../../harness/index.ts'
import { MAIN } from '../../harness/processes.ts'
import { expectNoRefusals } from '../workloads/refusals.ts'
import { checkConsolePod, CONSOLE_POD } from './console-pod.ts'
import { ENTRY_POINT, SCENARIO_IMAGES } from './images.ts'
import {
  checkKubeletCertificates,
  hasPodCertificates,
  KUBELET_CERTIFICATES,
} from './kubelet-certificates.ts'
import { checkKubeletMetrics, KUBELET_METRICS } from './kubelet-metrics.ts'
import { checkNodeRights, NODE_RIGHTS } from './node-rights.ts'
import { runScenarios, SCENARIOS } from './run-scenarios.ts'
import { needsNodes, clusterFor } from '../../harness/nodes.ts'

const UPSTREAM = {
  controlPlane: ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'],
  agents: ['kubelet', 'kube-proxy', 'coredns'],
}

/** One image stays root's, so that `runAsNonRoot` has one to refuse. */
const IMAGES = SCENARIO_IMAGES.map((image) =>
  image.name === ENTRY_POINT ? image : asNonRoot(image),
)

type Whose = PodClusterSpec['agents']

/** Runs the scenarios on two nodes: all of them, or the core where the parts are mixed. */
export async function runSuite(t: Test, controlPlane: Whose, agents: Whose): Promise<void> {
  const programs = Object.entries({ controlPlane, agents }).flatMap(([part, whose]) => {
    return whose === 'upstream' ? UPSTREAM[part as keyof typeof UPSTREAM] : []
  })
  const title = `the pod scenarios pass with the ${controlPlane} control plane and ${agents} node agents`
  void t.test(title, await needsNodes('etcd', ...programs), async (t) => {
    const upstreamApiOn = controlPlane === 'upstream' ? etcd('etcd') : undefined
    const spec = { upstreamApiOn, agents, nodes: 2, images: IMAGES, hasCoreDns: true }
    const chosen = SCENARIOS.filter(({ isCore }) => isCore === true || controlPlane === agents)
    const apiServerFlags = controlPlane === 'keelson' ? ['--addons=metrics'] : []
    const cluster = await clusterFor(t, { ...spec, apiServerFlags })
    await runScenarios(t, cluster, chosen)
    if (controlPlane !== 'keelson') return
    if (agents === 'keelson') await t.test(CONSOLE_POD, (t) => checkConsolePod(t, cluster))
    else await checkKubelets(t, cluster)
    await expectNoRefusals(t, cluster.kubeconfig)
    // Last, because the API server counts these refusals.
    if (agents === 'keelson') await t.test(NODE_RIGHTS, (t) => checkNodeRights(t, cluster))
  })
}

async function checkKubelets(t: Test, cluster: PodCluster): Promise<void> {
  await t.test(KUBELET_METRICS, (t) => checkKubeletMetrics(t, cluster))
  if (!hasPodCertificates(cluster))
    return t.comment('NOT RUN before kubelet 1.37: pod certificates')
  await t.test(KUBELET_CERTIFICATES, (t) => checkKubeletCertificates(t, cluster))
}

/** Runs a `keelson cluster` command on a cluster of `keelson up`, and returns its output. */
export function control({ dir }: PodCluster, ...args: readonly string[]): Promise<string> {
  return runProgram([process.execPath, MAIN, 'cluster', `--data-dir=${dir}`, ...args])
}
