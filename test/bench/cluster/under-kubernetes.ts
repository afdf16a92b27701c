// `npm run bench -- --under-kubernetes`: the store's commonest job.
import type { Titled } from '../case.ts'
import type { Progress } from '../compare.ts'
import type { Contender } from '../../harness/store/contender.ts'
import type { Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { ratio } from '../marks.ts'
import { deviceBytes, residentMb, usageOf } from '../../harness/usage.ts'
import { addNodes, measureRollout } from './rollout.ts'
import { Stack } from '../../harness/control-plane/stack.ts'

const NODES = 20
const PODS = 600
const TIMES = 3
const STAGES = [
  {
    name: 'under Kubernetes, 600 pods three times',
    marks: { cpuSeconds: ratio(0.9, 0.4), rss: ratio(1.2, 0.8) },
  },
  {
    name: 'under Kubernetes, the next three times',
    marks: { cpuSeconds: ratio(0.6, 0.25), writtenMb: ratio(1, 0.5), deviceMb: ratio(1, 0.5) },
  },
]

/** What a reader of the figures must know. */
export const UNDER_METHOD: string =
  `kube-apiserver, the controller manager and the scheduler start and delete ${PODS} pods on ` +
  `${NODES} simulated nodes. Only the store's processes count. Memory is what is resident ` +
  "at the end, with etcd's mapped file. Keelson has MALLOC_ARENA_MAX=1, as in its release. " +
  "The device's count includes all other writes to the file system of TMPDIR."

/** The targets are those of one member. */
export const UNDER_CASES: readonly Titled[] = [1, 3].flatMap((members) =>
  STAGES.map(({ name, marks }) => ({ name, members, keys: KEYS, marks: members > 1 ? {} : marks })),
)

/** Measures some cases, and those that they follow, on new members of a store. */
export async function measureUnder(
  store: Contender,
  cases: readonly Titled[],
  progress: Progress,
  pods: number = PODS,
): Promise<Map<Titled, Figures>> {
  const found = new Map<Titled, Figures>()
  for (const [members, stages] of Map.groupBy(UNDER_CASES, (on) => on.members)) {
    const needed = stages.slice(0, 1 + stages.findLastIndex((on) => cases.includes(on)))
    if (needed.length === 0) continue
    progress(`starting Kubernetes on a store of ${members}`)
    const stack = await Stack.start({ upstreamApiOn: store, members, controllers: 'upstream' })
    try {
      const world = await stack.connect('bench')
      await addNodes(world, NODES)
      for (const on of needed) {
        progress(on.name)
        const rollOut = async (): Promise<void> => {
          for (let time = 0; time < TIMES; time++) await measureRollout(stack, world, pods)
        }
        found.set(on, await storeCostOf(stack, rollOut))
      }
    } finally {
      await stack.stop()
    }
  }
  return found
}

async function storeCostOf(
  { place: { dir }, storePids }: Stack,
  work: () => Promise<void>,
): Promise<Figures> {
  const takenBefore = deviceBytes(dir)
  const before = usageOf(storePids)
  await work()
  const after = usageOf(storePids)
  const taken = deviceBytes(dir)
  return {
    cpuSeconds: (after.cpuMs - before.cpuMs) / 1000,
    rss: residentMb(storePids),
    writtenMb: (after.diskBytes - before.diskBytes) / 1e6,
    ...(taken !== undefined && { deviceMb: (taken - (takenBefore ?? 0)) / 1e6 }),
  }
}
