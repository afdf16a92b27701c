import { seededRandom, type Clock } from '../base/index.ts'
import type { ClaimRecord, LeaseRecord, ObserverRecord } from '../judge/index.ts'
import { http2Engine } from '../rpc/http2/index.ts'
import type { ChaosCluster } from './chaos-cluster.ts'
import { runContender, runObserver } from './claim-load.ts'
import { runCompactions, type Archive } from './compaction-load.ts'
import { runLeases } from './lease-load.ts'
import { CLIENTS_MAX, COMPACT_EVERY_MS, SIDE_THINK_MS } from './limits.ts'
import type { WorkloadContext } from './workload.ts'

const LEASE_HOLDERS = 6
const CONTENDERS = 3

/** What those found who hold leases, want a lock, observe who has it, and compact. */
export interface SideEvidence extends Archive {
  readonly leases: readonly LeaseRecord[]
  readonly claims: readonly ClaimRecord[]
  readonly observers: readonly ObserverRecord[]
}

/** What clients do beside reading and writing a few keys, until `signal` aborts. */
export async function runSideLoads(
  cluster: ChaosCluster,
  seed: number,
  shared: WorkloadContext,
  signal: AbortSignal,
): Promise<SideEvidence> {
  const context = { ...shared, thinkMs: SIDE_THINK_MS, clock: hurried(shared.clock, signal) }
  let last = CLIENTS_MAX
  const seat = () => {
    const number = (last += 1)
    const own = seed * 1000 + number
    return { number, client: cluster.client(own), random: seededRandom(own) }
  }
  const holding = Array.from({ length: LEASE_HOLDERS }, seat).map(({ client, number, random }) => {
    // Some know one member only, and ask it again however long it is silent.
    const renewer = number % 2 === 0 ? client : cluster.client(seed, [cluster.anyUrl(random)])
    return runLeases(number, { client, renewer }, random, context, signal)
  })
  const contending = Array.from({ length: CONTENDERS }, seat).map(({ client, number, random }) =>
    runContender(number, client, random, context, signal),
  )
  const { client, random } = seat()
  const openChannel = async () => http2Engine.connect(cluster.anyUrl(random))
  const [leases, claims, observer, archive] = await Promise.all([
    Promise.all(holding),
    Promise.all(contending),
    runObserver(seat().client, signal),
    runCompactions({ client, openChannel }, random, context, COMPACT_EVERY_MS, signal),
  ])
  return { ...archive, leases: leases.flat(), claims: claims.flat(), observers: [observer] }
}

/** Tells the same time, but all waiting is over once `signal` aborts: these seconds are real. */
function hurried(clock: Clock, signal: AbortSignal): Clock {
  return {
    ...clock,
    after(ms, act) {
      const cancel = (): void => {
        timer.cancel()
        signal.removeEventListener('abort', fire)
      }
      const fire = (): void => {
        cancel()
        act()
      }
      const timer = clock.after(signal.aborted ? 0 : ms, fire)
      signal.addEventListener('abort', fire)
      return { cancel }
    },
  }
}
