// For tests whose pods are real containers.
import type { Test } from 'tap'
import { findProgram } from '../../src/os/index.ts'
import { findObstacle } from '../../src/local/up/lan/requirements.ts'
import { startPodCluster, type PodCluster, type PodClusterSpec } from './pods/pod-cluster.ts'

const TOOLS = ['busybox', 'socat', 'kubectl', 'cc']

/** Test options that skip unless this machine can run real nodes, and has these programs too. */
export async function needsNodes(
  ...programs: readonly string[]
): Promise<{ skip: string | false }> {
  if (process.getuid?.() !== 0) return { skip: 'NOT TRIED: it needs root' }
  const missing = [...TOOLS, ...programs].find((name) => findProgram(name) === undefined)
  const obstacle = missing ? `there is no ${missing}: run .ci/tools` : await findObstacle()
  return { skip: obstacle !== undefined && `NOT TRIED: ${obstacle}` }
}

/** Starts a cluster with real nodes, which ends with the test. */
export async function clusterFor(t: Test, spec: PodClusterSpec): Promise<PodCluster> {
  const cluster = await startPodCluster(spec)
  t.teardown(cluster.stop)
  return cluster
}
