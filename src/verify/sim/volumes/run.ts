// Storms of faults on one volume, and single faults that have a rule of their own.
import { chance, errorText, pick } from '../../../base/index.ts'
import type { ModelSeedResult } from '../model-command.ts'
import { createWorld } from '../sim-world.ts'
import {
  askForThirdNode,
  declareOff,
  OTHER_FAULTS,
  PROCESS_FAULTS,
  REQUESTS,
} from './disturbances.ts'
import { runLife } from './lives/run.ts'
import { API, LATE_MS_MAX } from './sim-api.ts'
import { PLACER, SingleVolumeSimCluster } from './volume-cluster.ts'
import type { SingleVolumeSimNode } from './single-volume-sim-node.ts'

const STORMS_PER_SEED = 2
const DISTURBANCES_PER_STORM = 14
const LOOK_MS = 1000
/** A move whose last transfer has failed several times rests for minutes. */
const RECOVERY_MS = 400_000
/** The lease of 15 s and its margin, and then slow watches and disks. */
const FAILOVER_MS = 35_000
/** The Node's grace period, and the wait of a receiver that has made no promise yet. */
const LATE_FAILOVER_MS = 150_000
const OUTAGE_MS = 45_000

/** Each begins and ends with a cluster at rest. */
const SCENES = {
  async storm(cluster) {
    const { world, nodes } = cluster
    const { random } = world
    const busy = new Set<SingleVolumeSimNode>()
    let lasting = 0
    for (let count = 0; count < DISTURBANCES_PER_STORM; count++) {
      const other = pick(random, nodes)
      const hit = pick(random, [cluster.holder, cluster.receiver ?? other, other])
      const group = pick(random, [PROCESS_FAULTS, OTHER_FAULTS, REQUESTS])
      const [kind, disturb] = pick(random, Object.entries(group))
      if (group === PROCESS_FAULTS) {
        if (busy.has(hit) || hit.disk.isLost) continue
        busy.add(hit)
      }
      const what = group === REQUESTS ? kind : `${kind} ${hit.name}`
      world.note(`begin ${what}`)
      lasting += 1
      void Promise.resolve(disturb(cluster, hit)).finally(() => {
        if (group !== REQUESTS) world.note(`end ${what}`)
        if (group === PROCESS_FAULTS) busy.delete(hit)
        lasting -= 1
      })
      await awaitMoment(cluster)
    }
    await cluster.run(RECOVERY_MS, () => lasting === 0)
  },
  async stopApi(cluster) {
    const { holder, links } = cluster
    const end = links.disturb('cut', (from, to) => from === API || to === API)
    await cluster.run(OUTAGE_MS, () => !holder.isPodRunning)
    end()
    await cluster.run(LATE_MS_MAX, () => !holder.isPodRunning)
    if (!holder.isPodRunning) throw new Error('an outage of only the API has stopped the pod')
  },
  async stopAgent(cluster) {
    const { holder, world } = cluster
    await world.settle(holder.stopAgent(), undefined, 'the agent to stop')
    await cluster.run(OUTAGE_MS, () => !holder.isPodRunning)
    if (!holder.isPodRunning) throw new Error('a graceful stop of the agent has stopped the pod')
    holder.agent.restart()
  },
  /** All links are cut and come back together, as when a switch restarts. */
  async stopSwitch(cluster) {
    const epoch = cluster.placement?.spec.epoch
    const end = cluster.links.disturb('cut', (from, to) => from !== PLACER && to !== PLACER)
    await cluster.run(OUTAGE_MS)
    end()
    await cluster.run(OUTAGE_MS)
    if (cluster.placement?.spec.epoch !== epoch)
      throw new Error('the volume has failed over needlessly')
  },
  /** The copy falls behind, a backup is taken, and the primary dies. */
  async outdateCopy(cluster) {
    const { holder, links, backups, world } = cluster
    const end = links.disturb('cut', (from, to) => from === holder.name && to !== API)
    await cluster.run(OUTAGE_MS)
    await world.settle(backups.take(holder), undefined, 'a backup')
    await cluster.run(OUTAGE_MS)
    const bringBack = declareOff(cluster, holder)
    end()
    await cluster.run(LATE_FAILOVER_MS)
    await world.settle(bringBack(), undefined, 'the node to return')
  },
  /** The store goes back to before all that the storms have done. */
  async restoreFirstStore(cluster) {
    const [first] = cluster.backups.stores
    if (first !== undefined) cluster.restoreStore(first)
  },
  killHolder: (cluster) => killHolder(cluster, FAILOVER_MS),
  async moveFromDead(cluster) {
    askForThirdNode(cluster)
    await killHolder(cluster, LATE_FAILOVER_MS)
  },
} satisfies Record<string, (cluster: SingleVolumeSimCluster) => Promise<void>>

/** The outcome of a seed. */
export interface VolumeSimResult extends ModelSeedResult {
  readonly causes: SingleVolumeSimCluster['causes']
}

/** Runs the storms of a seed, and if they pass, its life. */
export async function runVolumeSeed(seed: number): Promise<VolumeSimResult> {
  const storms = await runStorms(seed)
  if (storms.problem !== undefined) return storms
  const { problem, trace } = await runLife(seed)
  return { ...storms, problem, trace: [...storms.trace, ...trace] }
}

/** One seed in four has a plain volume, and the others a replicated one. */
export async function runStorms(seed: number): Promise<VolumeSimResult> {
  const world = createWorld(seed)
  const cluster = new SingleVolumeSimCluster(world, 3 + world.random.below(2), seed % 4 !== 0)
  const storms = Array.from({ length: STORMS_PER_SEED }, () => 'storm' as const)
  const last = pick(world.random, ['stopApi', 'stopAgent', 'stopSwitch', 'killHolder'] as const)
  const worst = pick(world.random, ['outdateCopy', 'restoreFirstStore'] as const)
  let problem: string | undefined
  let kind = 'start'
  try {
    await recover(cluster)
    await world.settle(cluster.backups.take(cluster.holder), undefined, 'a backup')
    for (const scene of [...storms, last, 'moveFromDead' as const, worst]) {
      world.note((kind = scene))
      await SCENES[scene](cluster)
      await recover(cluster)
    }
  } catch (error) {
    problem = `${kind}, at ${Math.round(world.clock.now())} ms: ${errorText(error)}`
  }
  return { seed, problem, causes: cluster.causes, trace: world.trace.recent(100_000) }
}

async function killHolder(cluster: SingleVolumeSimCluster, withinMs: number): Promise<void> {
  const { holder, nodes } = cluster
  const isRunning = (): boolean => nodes.some(({ isPodRunning }) => isPodRunning)
  holder.cutPower()
  await cluster.run(withinMs, isRunning)
  if (cluster.isReplicated && !isRunning()) throw new Error('the volume has not failed over')
  holder.agent.restart()
}

/** The steps of a move are short, so most disturbances are timed by the placement's writes. */
async function awaitMoment(cluster: SingleVolumeSimCluster): Promise<void> {
  const { random } = cluster.world
  if (chance(random, 0.3)) return cluster.run(random.below(20_000))
  let seen = cluster.placement
  let writes = 1 + random.below(6)
  await cluster.run(20_000, () => {
    if (seen !== cluster.placement) writes -= 1
    seen = cluster.placement
    return writes === 0
  })
}

/** The cluster is at rest when it has had nothing to do for longer than a message can be late. */
async function recover(cluster: SingleVolumeSimCluster): Promise<void> {
  for (let waitedMs = 0, calmMs = 0; calmMs <= LATE_MS_MAX; waitedMs += LOOK_MS) {
    await cluster.run(LOOK_MS)
    const left = cluster.unfinished()
    if (left !== undefined && waitedMs > RECOVERY_MS) throw new Error(`after the faults, ${left}`)
    calmMs = left === undefined ? calmMs + LOOK_MS : 0
  }
}
