import { errorText } from '../../../base/index.ts'
import type { Titled } from '../case.ts'
import type { BenchResult, Progress } from '../compare.ts'
import type { Contender } from '../contender.ts'
import { middle, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import type { Mark } from '../marks.ts'
import { addNodes, measureBinding, measureRollout } from './rollout.ts'
import { Stack, type Parts } from './stack.ts'

const NODES = 100
const PODS = 1000

const half: Mark = { on: 'ratio', must: 0.5 }
const rollout = { members: 1, keys: KEYS, marks: { available: half, cpuSeconds: half } }

/** The rows of the result, in the order in which they are measured. */
const CASES: readonly Titled[] = [
  { ...rollout, name: 'first Deployment of 1,000 pods on 100 nodes' },
  { ...rollout, name: 'later Deployment of 1,000 pods on 100 nodes' },
  { ...rollout, name: 'pod, create to bound', marks: { p50: { on: 'ratio', must: 1 } } },
]

/**
 * Measures Keelson's control plane, and then Kubernetes' on `etcd` if that is given. They run one
 * after the other, because an idle Kubernetes takes a share of a small machine.
 */
export async function compareClusters(
  etcd: Contender | undefined,
  rounds: number,
  progress: Progress,
): Promise<BenchResult> {
  const sides: Parts[] = [{ controllers: 'keelson' }]
  if (etcd !== undefined) sides.push({ upstreamApiOn: etcd, controllers: 'upstream' })
  const measured: (readonly Figures[])[] = []
  const failed: string[] = []
  for (const parts of sides) {
    const say: Progress = (text) => progress(`${parts.controllers}: ${text}`)
    const figures = await measure(parts, rounds, say).catch((error: unknown) => {
      failed.push(`${parts.controllers}: ${errorText(error)}`)
      return []
    })
    measured.push(figures)
  }
  const comparisons = CASES.map((on, at) => ({ on, figures: measured.map((side) => side[at]) }))
  return { comparisons, skipped: [], failed }
}

async function measure(
  parts: Parts,
  rounds: number,
  progress: Progress,
): Promise<readonly Figures[]> {
  progress(`starting the control plane and ${NODES} simulated nodes`)
  const stack = await Stack.start(parts)
  try {
    const world = await stack.connect('bench')
    await addNodes(world, NODES)
    const rollouts: Figures[] = []
    for (let round = 0; round <= rounds; round++) {
      progress(`Deployment ${round + 1} of ${rounds + 1}`)
      rollouts.push(await measureRollout(stack, world, PODS))
    }
    progress('single pods')
    return [middle(rollouts.slice(0, 1)), middle(rollouts.slice(1)), await measureBinding(world)]
  } finally {
    await stack.stop()
  }
}
