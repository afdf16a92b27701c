// `npm run bench -- --neighbours`: what a flood costs another client of the same store.
import { setTimeout as wait } from 'node:timers/promises'
import { FLOOD_QUOTA, QUIET_CLIENT, startLoad, type LoadSpec } from '../e2e/twin/load.ts'
import { endpointsOf, rolesOf, startMembers } from '../e2e/twin/members.ts'
import type { Outcome } from '../e2e/twin/outcome.ts'
import { withRun, type Run } from '../e2e/twin/scenario.ts'
import type { Contender } from '../harness/store/contender.ts'
import { title, type BenchTimes, type Titled } from './case.ts'
import { compareInTurn } from './cluster/compare.ts'
import type { BenchResult, Comparison, Progress } from './compare.ts'
import type { Figures } from './figures.ts'
import { KEYS } from './load/loads.ts'
import { aimAtMost, atMost } from './marks.ts'

export const NEIGHBOURS_METHOD = 'A figure is that of the quiet client, unless it names the flood.'

/** A flood, and the members that it goes to. By default it goes to all. */
type Flood = Omit<LoadSpec, 'endpoints'> & { readonly to?: 'leader' | 'follower' }

/** The quiet client, alone or beside a flood. */
export interface NeighbourCase extends Titled {
  readonly flood?: Flood
}

/** `must` is the quiet client's p99, as a ratio to that on etcd. */
const FLOODS: readonly { readonly name: string; readonly flood: Flood; readonly must: number }[] = [
  {
    name: '5,000 small puts',
    flood: { workload: 'putFlood', count: 5000, valueBytes: 256 },
    must: 0.1,
  },
  {
    name: '100 large puts',
    flood: { workload: 'putFlood', count: 100, valueBytes: 256 * 1024 },
    must: 0.05,
  },
  { name: '30 lists', flood: { workload: 'listFlood', count: 30, valueBytes: 1000 }, must: 0.2 },
  {
    name: '3,000 watchers',
    flood: { workload: 'watchFlood', count: 3000, valueBytes: 256 },
    must: 0.1,
  },
]

const ROUTES: Readonly<Record<string, Pick<Flood, 'connections' | 'to'>>> = {
  'to all': {},
  'over 200 connections': { connections: 200 },
  'to the leader': { to: 'leader' },
  'to a follower': { to: 'follower' },
}

const UNHARMED = { failed: atMost(0), lostLeases: atMost(0) }
const ALONE: NeighbourCase = { name: 'alone', members: 3, keys: KEYS, marks: UNHARMED }

/** The quiet client alone, and beside each flood on each route. */
export const NEIGHBOUR_CASES: readonly NeighbourCase[] = [
  ALONE,
  ...Object.entries(ROUTES).flatMap(([routeName, route]) =>
    FLOODS.map(({ name, flood, must }): NeighbourCase => ({
      ...ALONE,
      name: `${name} ${routeName}`,
      flood: { ...flood, ...route },
      marks: { ...UNHARMED, quietP99: { on: 'ratio', must }, slowdown: aimAtMost(3) },
      commitMarks: { floodRate: { on: 'ratio', must: 0.9 } },
    })),
  ),
]

/** A real flood would come from another machine, and take no CPU from the store. */
const LOWEST_PRIORITY = ['nice', '-n', '19']

/** Measures the sides in turn, case by case. The case `alone` always runs, as the baseline. */
export async function compareNeighbours(
  sides: readonly Contender[],
  cases: readonly NeighbourCase[],
  times: BenchTimes,
  progress: Progress,
): Promise<BenchResult> {
  const comparisons: Comparison[] = []
  const failed: string[] = []
  for (const on of new Set([ALONE, ...cases])) {
    const tell: Progress = (text) => progress(`${title(on)}: ${text}`)
    const result = await compareInTurn(
      sides,
      [on],
      times.rounds,
      tell,
      async (side, tellOfSide) => {
        tellOfSide('measuring')
        const figures = await withRun(side, true, (run) => measure(run, on.flood, times))
        // Neither a median nor a ratio would show the errors of one round.
        if (side.name === 'keelson' && (figures.failed || figures.lostLeases)) {
          const harm = `failed calls: ${figures.failed}, lost leases: ${figures.lostLeases}`
          failed.push(`${title(on)}: keelson: the quiet client's ${harm}`)
        }
        const alone = comparisons[0]?.figures[sides.indexOf(side)]
        return new Map([[on, withSlowdown(figures, alone)]])
      },
    )
    comparisons.push(...result.comparisons)
    failed.push(...result.failed.map((text) => `${title(on)}: ${text}`))
  }
  return { comparisons, skipped: [], failed }
}

function withSlowdown(figures: Figures, alone: Figures | undefined): Figures {
  if (figures.quietP99 === undefined || alone?.quietP99 === undefined) return figures
  return { ...figures, slowdown: figures.quietP99 / alone.quietP99 }
}

async function measure(run: Run, flood: Flood | undefined, times: BenchTimes): Promise<Figures> {
  const cluster = await startMembers(run, { flags: [FLOOD_QUOTA] })
  const roles = await rolesOf(cluster)
  const quietSpec = { ...QUIET_CLIENT, endpoints: endpointsOf(cluster.members), isOptimized: true }
  const warmUp = await startLoad(run, quietSpec)
  await wait(times.warmMs)
  await warmUp.finish()
  const endpoints = endpointsOf(flood?.to === undefined ? cluster.members : [roles[flood.to]])
  const flooder =
    flood && (await startLoad(run, { ...flood, endpoints, isOptimized: true }, LOWEST_PRIORITY))
  if (flooder !== undefined) await wait(times.warmMs)
  const quiet = await startLoad(run, quietSpec)
  await wait(times.measureMs)
  const { p50Ms = NaN, p99Ms = NaN, refused, leasesLost } = await quiet.finish()
  const figures = { p50: p50Ms, quietP99: p99Ms, failed: refused, lostLeases: leasesLost }
  return flooder === undefined ? figures : { ...figures, ...floodFigures(await flooder.finish()) }
}

function floodFigures({ servedPerSecond, eventsPerSecond, refused, errors }: Outcome): Figures {
  if (servedPerSecond === undefined) {
    throw new Error(`the flood got no answer: ${JSON.stringify(errors)}`)
  }
  const figures = { floodRate: servedPerSecond, floodFailed: refused }
  return eventsPerSecond === undefined ? figures : { ...figures, floodEvents: eventsPerSecond }
}
