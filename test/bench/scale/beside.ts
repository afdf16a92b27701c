import type { ClusterBench } from '../cluster/compare.ts'
import { KEYS } from '../load/loads.ts'
import type { Size } from './figures.ts'
import { measureScale } from './measure.ts'

const ahead = { on: 'ratio', must: 1 } as const

/** `npm run bench -- --scale --peer-bin etcd`. */
export function scaleBesidePeer(size: Size): ClusterBench {
  const name = `${size.nodes} nodes, ${size.pods} pods`
  const marks = { available: ahead, cpuSeconds: ahead, p99: ahead, rss: ahead }
  return {
    method:
      'The last step of --scale, once on each side. The nodes are simulated, and their CPU is ' +
      'not counted. Client rate limits are lifted. p99 is that of all writes other than Events.',
    cases: [{ name, members: 1, keys: KEYS, marks }],
    async measure(etcd, _, progress) {
      const { large, lostNodes } = await measureScale(size, progress, etcd)
      if (lostNodes > 0) throw new Error(`${lostNodes} nodes were marked as lost`)
      const { addedPods, readyPerSecond, cpuMsPerPod, memoryMb, writeMs } = large
      const cpuSeconds = ((cpuMsPerPod.controlPlane + cpuMsPerPod.member) * addedPods) / 1000
      const rss = memoryMb.controlPlane + memoryMb.member
      return [{ available: addedPods / readyPerSecond, cpuSeconds, p99: writeMs.p99, rss }]
    },
  }
}
