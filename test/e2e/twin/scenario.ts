import { etcd, keelson, type Contender } from '../../harness/store/contender.ts'
import { buildClient } from './go-clients.ts'
import { worseIn, type Measure, type Outcome, type Tolerance } from './outcome.ts'

/** One play of a scenario, on etcd or on Keelson. */
export interface Run {
  readonly contender: Contender
  /** False for the short form, which the gate runs. */
  readonly isFull: boolean
  /** Registers a step of the clean-up. The last one runs first. */
  defer(cleanUp: () => unknown): void
}

/** A stress that both stores get alike. It starts its own members and clients. */
export interface Scenario {
  /** Its row in the table. It describes the full form. */
  readonly title: string
  readonly needsRoot?: boolean
  /** Set if no short form could reach the limit in question. `testShortForms` leaves it out. */
  readonly isFullOnly?: boolean
  readonly tolerance?: Tolerance
  play(run: Run): Promise<Outcome>
}

export interface Comparison {
  readonly etcd: Outcome
  readonly keelson: Outcome
  readonly worse: readonly Measure[]
}

const ETCD = etcd('etcd-3.7') ?? etcd(`${process.cwd()}/.cache/bin/etcd-3.7`)
const NO_ETCD = 'etcd-3.7 is not on PATH: `.ci/tools etcd` builds it'

/** Why a scenario cannot run here, if it cannot. */
export function obstacle({ needsRoot = false }: Scenario): string | undefined {
  if (ETCD === undefined) return NO_ETCD
  return needsRoot && process.getuid?.() !== 0 ? 'it needs root' : undefined
}

/**
 * Plays a scenario on both stores. Short forms run side by side, so that a busy host slows both
 * alike. Full forms run in turn, because each may need all processors.
 */
export async function compare(scenario: Scenario, isFull: boolean): Promise<Comparison> {
  if (ETCD === undefined) throw new Error(NO_ETCD)
  await buildClient('load')
  const once = async (): Promise<Comparison> => {
    const onEtcd = play(scenario, ETCD, isFull)
    if (isFull) await onEtcd
    const onKeelson = play(scenario, keelson(), isFull)
    await Promise.allSettled([onEtcd, onKeelson])
    const outcomes = { etcd: await onEtcd, keelson: await onKeelson }
    const worse = worseIn(outcomes.etcd, outcomes.keelson, scenario.tolerance)
    return { ...outcomes, worse }
  }
  return byMajority(once, (slow) =>
    console.error(`RETRY: ${scenario.title}: ${slow.etcd.outageMs} / ${slow.keelson.outageMs} ms`),
  )
}

/** A busy host can stall one try. If only its outage is worse, two more tries can outvote it. */
export async function byMajority(
  once: () => Promise<Comparison>,
  onRetry: (slow: Comparison) => void,
): Promise<Comparison> {
  const first = await once()
  if (first.worse.length !== 1 || first.worse[0] !== 'outageMs') return first
  onRetry(first)
  const second = await once()
  return second.worse.length > 0 ? second : once()
}

function play(scenario: Scenario, contender: Contender, isFull: boolean): Promise<Outcome> {
  return withRun(contender, isFull, (run) => scenario.play(run))
}

/** Calls `work` with a new run, and cleans up after it. */
export async function withRun<Result>(
  contender: Contender,
  isFull: boolean,
  work: (run: Run) => Promise<Result>,
): Promise<Result> {
  const cleanUps: (() => unknown)[] = []
  try {
    return await work({ contender, isFull, defer: (step) => cleanUps.unshift(step) })
  } finally {
    for (const cleanUp of cleanUps) await cleanUp()
  }
}
