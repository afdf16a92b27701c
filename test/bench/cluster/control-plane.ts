import type { Titled } from '../case.ts'
import type { Progress } from '../compare.ts'
import type { Contender } from '../../harness/store/contender.ts'
import { middle, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { ratio } from '../marks.ts'
import type { ClusterBench } from './compare.ts'
import { addNodes, measureBinding, measureRollout } from './rollout.ts'
import { Stack } from '../../harness/control-plane/stack.ts'

const NODES = 100
const PODS = 1000

const rollout = {
  members: 1,
  keys: KEYS,
  marks: { available: ratio(0.3, 0.15), cpuSeconds: ratio(0.3, 0.15) },
}

const CASES: readonly Titled[] = [
  { ...rollout, name: 'first Deployment of 1,000 pods on 100 nodes' },
  { ...rollout, name: 'later Deployment of 1,000 pods on 100 nodes' },
  { ...rollout, name: 'pod, create to bound', marks: { p50: { on: 'ratio', must: 1 } } },
]

/** `npm run bench -- --cluster`. */
export const CONTROL_PLANE: ClusterBench = {
  method: 'The nodes are simulated, and their CPU is not counted. Client rate limits are lifted.',
  cases: CASES,
  measure,
}

async function measure(
  upstreamApiOn: Contender | undefined,
  rounds: number,
  progress: Progress,
  own: Contender,
): Promise<readonly Figures[]> {
  progress(`starting the control plane and ${NODES} simulated nodes`)
  const stack = await Stack.start({
    upstreamApiOn,
    keelson: own,
    controllers: upstreamApiOn ? 'upstream' : 'keelson',
  })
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
