import { readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { unlessThrown } from '../../../src/base/index.ts'
import { EXTENSION_S } from '../../../src/kube/client/heartbeat.ts'
import type { ClusterBench } from '../cluster/compare.ts'
import { startMembers } from '../cluster/member-machines.ts'
import type { Progress } from '../compare.ts'
import type { Contender } from '../../harness/store/contender.ts'
import type { Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { ratio } from '../marks.ts'
import { idleUsage, usageOf } from '../../harness/usage.ts'
import type { Launched } from '../../harness/pods/launched.ts'
import { startPodCluster } from '../../harness/pods/pod-cluster.ts'

/** Both sides still collect garbage and finish their start during this time. */
const SETTLE_MS = 60_000
/** A whole period of the Leases' writes. */
const IDLE_MS_PER_ROUND = 1000 * EXTENSION_S
const HOUR_MS = 3_600_000
const MEGABYTE = 1024 * 1024
/** Both sides have the same containerd, and the same scripts around their programs. */
const COUNTED = /^(node|etcd.*|kube.*)$/

type Cluster = Pick<Launched, 'pids' | 'stop'>

/** `npm run bench -- --idle`. */
export const IDLE_MACHINE: ClusterBench = {
  method:
    'One machine of keelson init with its add-ons, and no pod. Kubernetes is etcd, ' +
    'kube-apiserver, the controller manager, the scheduler, kubelet and kube-proxy. containerd ' +
    'counts for neither. The bytes of an hour are projected from rounds of two minutes. ' +
    'A cluster of three idles meanwhile, and its figures are sums.',
  cases: [
    {
      name: 'idle machine',
      members: 1,
      keys: KEYS,
      marks: {
        idleCpu: { on: 'ratio', must: 0.3 },
        pss: ratio(0.22, 0.15),
        writtenHourly: ratio(0.05, 0.01),
      },
    },
    { name: 'idle machines', members: 3, keys: KEYS, marks: {} },
  ],
  measure,
}

async function measure(
  etcd: Contender | undefined,
  rounds: number,
  progress: Progress,
  own: Contender,
): Promise<readonly Figures[]> {
  progress('starting')
  const clusters: Cluster[] = []
  try {
    for (const members of etcd ? [1] : [1, 3]) clusters.push(await start(etcd, own, members))
    await wait(SETTLE_MS)
    const durationMs = rounds * IDLE_MS_PER_ROUND
    progress(`idle for ${durationMs / 1000} s`)
    return await Promise.all(clusters.map((cluster) => observe(cluster, durationMs)))
  } finally {
    for (const cluster of clusters) await cluster.stop()
  }
}

async function observe(cluster: Cluster, durationMs: number): Promise<Figures> {
  const pids = (await cluster.pids()).filter((pid) => COUNTED.test(programOf(pid)))
  const before = usageOf(pids).diskBytes
  const figures = await idleUsage(pids, durationMs)
  const writtenMb = (usageOf(pids).diskBytes - before) / MEGABYTE
  return { ...figures, writtenHourly: (writtenMb * HOUR_MS) / durationMs }
}

async function start(
  etcd: Contender | undefined,
  own: Contender,
  members: number,
): Promise<Cluster> {
  if (etcd !== undefined) {
    return startPodCluster({ upstreamApiOn: etcd, agents: 'upstream', nodes: 1, images: [] })
  }
  const { machines, stop } = await startMembers(members, {}, own)
  return { pids: async () => (await Promise.all(machines.map((one) => one.pids()))).flat(), stop }
}

/** Empty for a process that has ended. */
function programOf(pid: number): string {
  return basename(unlessThrown(() => readlinkSync(`/proc/${pid}/exe`)) ?? '')
}
