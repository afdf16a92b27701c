import type { Test } from 'tap'
import type { PodCluster } from '../../harness/index.ts'
import { IDLE, shell } from './pod-box.ts'
import { openBox } from './run-scenarios.ts'

export const KUBELET_METRICS = 'kubectl top shows what the kubelets measure'

const HELD_MIB = 60
const LIMIT_MILLICORES = 100
const PAUSE_MS = 1000

/** Keelson's API server serves `metrics.k8s.io` from the `/stats/summary` of real kubelets. */
export async function checkKubeletMetrics(t: Test, cluster: PodCluster): Promise<void> {
  const box = await openBox(t, 'metrics', cluster)
  const resources = { limits: { cpu: `${LIMIT_MILLICORES}m` } }
  const containers = [
    shell(`dd if=/dev/zero of=/dev/shm/file bs=1M count=${HELD_MIB}; ${IDLE}`, { name: 'holds' }),
    shell('while :; do :; done', { name: 'spins', resources }),
  ]
  const { spec } = await box.start('load', { containers, terminationGracePeriodSeconds: 0 })
  /** The millicores and MiB in the row of `kubectl top` that has this cell. */
  const usageOf = (table: string, cell = '') => {
    const [, cpu, memory] = new RegExp(`\\b${cell} +(\\d+)m .*?(\\d+)Mi`).exec(table) ?? []
    return { cpu: Number(cpu), memory: Number(memory) }
  }
  // A kubelet samples every 10 to 15 s, and has no rate of CPU before its second sample.
  let table = ''
  const isMeasured = async (): Promise<boolean> => {
    table = await box.kubectl(['top', 'pod', 'load', '--containers']).catch(String)
    return usageOf(table, 'holds').memory >= HELD_MIB && usageOf(table, 'spins').cpu > 10
  }
  await box
    .until('both containers are measured', isMeasured, PAUSE_MS)
    .finally(() => t.comment(table))
  t.ok(usageOf(table, 'holds').memory < 2 * HELD_MIB, 'the memory is what the container holds')
  t.ok(usageOf(table, 'spins').memory < HELD_MIB, 'and counts for that container alone')
  t.ok(usageOf(table, 'spins').cpu < 2 * LIMIT_MILLICORES, 'the CPU is about at most the limit')

  const nodes = await box.kubectl(['top', 'nodes'])
  t.ok(usageOf(nodes, spec.nodeName).memory > HELD_MIB, nodes)
  for (const { name } of box.nodes) t.ok(usageOf(nodes, name).cpu > 0, `${name} uses CPU`)
  await box.request('DELETE', 'pods')
}
