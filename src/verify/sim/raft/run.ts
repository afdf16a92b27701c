import { SimRaftCluster } from './cluster.ts'
import type { SimRaftClusterOptions } from './cluster.ts'
import { RaftFaultInjector } from './raft-fault-injector.ts'
import { RaftLoad } from './raft-load.ts'
import { recover } from './recovery.ts'
import { SimFailure } from '../sim-failure.ts'
import { SimRunTrace } from '../sim-run-trace.ts'

/** Trace lines that a failure shows. */
const RECENT_LINES = 60

/** The statistics of a run, passed or failed. */
export interface RaftRunStats {
  readonly seed: number
  readonly steps: number
  readonly committed: number
  readonly elections: number
  /** The ticks from the end of all faults until the cluster had recovered. */
  readonly recoveryTicks: number
  readonly counts: ReadonlyMap<string, number>
}

/** The outcome of one seed. */
export type RaftRunResult =
  | ({ readonly type: 'passed' } & RaftRunStats)
  | ({
      readonly type: 'failed'
      readonly what: string
      /** Virtual time, and the last lines of the trace. */
      readonly now: number
      readonly recent: readonly string[]
    } & RaftRunStats)

/** Runs one seed. A failure without a trace is replayed with tracing on. */
export function runRaftSeed(seed: number, options: SimRaftClusterOptions = {}): RaftRunResult {
  const result = runOnce(seed, options)
  if (result.type === 'passed' || options.trace !== undefined) return result
  return runOnce(seed, { ...options, trace: new SimRunTrace(RECENT_LINES) })
}

function runOnce(seed: number, options: SimRaftClusterOptions): RaftRunResult {
  const cluster = new SimRaftCluster(seed, options)
  const recovery = { ticks: 0 }
  const runStats = (): RaftRunStats => ({
    seed,
    steps: cluster.steps,
    committed: cluster.checker.committed,
    elections: cluster.checker.elections,
    recoveryTicks: recovery.ticks,
    counts: cluster.counts,
  })
  try {
    recovery.ticks = live(cluster)
    return { type: 'passed', ...runStats() }
  } catch (error) {
    // Any error is a finding, whether from the core's assertions or from the checker.
    if (!(error instanceof Error)) throw error
    const where = error instanceof SimFailure ? error.message : (error.stack ?? error.message)
    const recent = options.trace?.recent(RECENT_LINES) ?? []
    return { type: 'failed', what: where, now: cluster.now, recent, ...runStats() }
  }
}

/** Runs load and faults, then recovery. Returns the ticks that the recovery took. */
function live(cluster: SimRaftCluster): number {
  const load = new RaftLoad(cluster)
  const faults = new RaftFaultInjector(cluster)
  while (cluster.now < cluster.profile.duration) cluster.step()
  load.end()
  faults.end()
  return recover(cluster, load)
}
