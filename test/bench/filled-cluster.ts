import { setTimeout as wait } from 'node:timers/promises'
import type { StartCluster } from './case.ts'
import type { Contender } from '../harness/store/contender.ts'
import { generateAt } from './load/load-figures.ts'
import { fill } from './load/loads.ts'
import { RunningCluster } from '../harness/store/running-cluster.ts'

/** A fresh server's warm-up, as a multiple of a case's warm-up. */
const STAGE_WARMTH = 4
/** A pause after filling, for the servers' background writes to finish. */
const SETTLE_MS = 1000

/** Starts a filled cluster and warms it up, because a fresh server is not representative. */
export const startWarm: StartCluster = async (contender, { members, keys }, { warmMs }) => {
  const cluster = await startFilled(contender, members, keys)
  try {
    const times = { warmMs: 0, measureMs: warmMs * STAGE_WARMTH }
    if (keys > 0)
      await generateAt('80 % get, 20 % put', { inFlight: 100 }, { cluster, keys }, times)
    await wait(SETTLE_MS)
    return cluster
  } catch (error) {
    await cluster.stop()
    throw error
  }
}

/** A fresh cluster that holds the first `keys` keys. */
export async function startFilled(
  contender: Contender,
  members: number,
  keys: number,
): Promise<RunningCluster> {
  const cluster = await RunningCluster.start(contender, members)
  try {
    const channel = (await cluster.leader()).connect()
    await fill(channel, keys).finally(() => channel.close())
    return cluster
  } catch (error) {
    await cluster.stop()
    throw error
  }
}
