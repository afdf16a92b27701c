// A life: what a user does to two claims over time, in any order. `../run.ts` has the storms.
import { errorText, pick } from '../../../../base/index.ts'
import type { ModelSeedResult } from '../../model-command.ts'
import { createWorld } from '../../sim-world.ts'
import { CLAIMS, VolumeLifecycleCluster } from './life-cluster.ts'
import { repairNodes, STEPS } from './steps.ts'
import { VolumeLifecycleUser } from './volume-lifecycle-user.ts'

const STEPS_PER_LIFE = 14
const LOTS = Object.entries(STEPS).flatMap((step) =>
  Array.from({ length: step[1].weight }, () => step),
)

export async function runLife(seed: number): Promise<ModelSeedResult> {
  const world = createWorld(seed)
  const cluster = new VolumeLifecycleCluster(world)
  const user = new VolumeLifecycleUser(cluster)
  const taken: string[] = []
  const live = async (): Promise<void> => {
    await cluster.startControlPlane()
    await user.rest()
    await user.place.backUp()
    while (taken.length < STEPS_PER_LIFE) {
      const [name, { run }] = pick(world.random, LOTS)
      const claim = pick(world.random, CLAIMS)
      taken.push(name)
      world.note(`step ${name} ${claim}`)
      await run(user, claim)
      await user.rest()
    }
    await repairNodes(user)
    await user.rest()
  }
  let ending: { readonly error?: unknown } | undefined
  live().then(
    () => (ending = {}),
    (error: unknown) => (ending = { error }),
  )
  const isOver = (): boolean => ending !== undefined || cluster.ledger.problem !== undefined
  await world.runUntil(isOver, Infinity).catch((error: unknown) => (ending = { error }))
  const cause =
    cluster.ledger.problem ?? (ending?.error === undefined ? undefined : errorText(ending.error))
  if (cause) for (const object of cluster.api.backUp().objects) world.note(JSON.stringify(object))
  const problem =
    cause && `a life, at ${Math.round(world.clock.now())} ms: ${cause} (after ${taken.join(', ')})`
  return { seed, problem, trace: world.trace.recent(100_000) }
}
