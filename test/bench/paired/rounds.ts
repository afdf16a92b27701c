// `npm run bench -- --paired`: ratios with confidence intervals.
import type { Contender } from '../../harness/store/contender.ts'
import { title, type Titled } from '../case.ts'
import type { BenchResult, Progress } from '../compare.ts'
import { mean, METRIC_NAMES, type Figures, type MetricName } from '../figures.ts'
import { targetOf, type Judged } from '../judge.ts'
import { estimate, type Estimate } from './interval.ts'

/** One figure of this checkout, divided by that of another side. */
export interface Paired extends Estimate {
  readonly case: string
  readonly metric: MetricName
  readonly against: string
  /** The means over the rounds. */
  readonly ours: number
  readonly theirs: number
  /** The ratio in each round in which both sides were measured. */
  readonly rounds: readonly number[]
  /** A case has one set of targets against the peer, and another against a commit. */
  readonly mark: Judged['mark']
}

/** The result of all rounds. */
export interface PairedResult extends Pick<BenchResult, 'skipped' | 'failed'> {
  readonly pairs: readonly Paired[]
}

/** Starts new servers for the sides, measures each of them, and stops them. */
export type RunRound = (
  sides: readonly Contender[],
  progress: Progress,
  reference: Contender | undefined,
) => Promise<BenchResult>

/** The figures of one round, by case and side. */
type Round = ReadonlyMap<Titled, ReadonlyMap<Contender, Figures | undefined>>

/** Compared in every case that measures them, also without a target. */
const COMPARED: readonly MetricName[] = [
  'rate',
  'cpu',
  'cpuSeconds',
  'idleCpu',
  'p50',
  'p99',
  'quietP99',
  'slowdown',
  'floodRate',
  'floodEvents',
  'available',
  'planned',
  'rss',
]

/**
 * Compares the first side with each other side. Two starts of the same server differ for as long as
 * they run, in what V8 has optimized and in which member leads. Only rounds on new servers are
 * therefore independent samples, however many turns a round has.
 */
export async function compareInRounds(
  sides: readonly Contender[],
  count: number,
  runRound: RunRound,
  progress: Progress,
  onRound?: (soFar: PairedResult) => void,
): Promise<PairedResult> {
  const rounds: Round[] = []
  const skipped = new Set<string>()
  const failed: string[] = []
  const soFar = (): PairedResult => ({
    pairs: pairsOf(sides, rounds),
    skipped: [...skipped],
    failed,
  })
  for (let at = 0; at < count; at++) {
    const place = `round ${at + 1} of ${count}`
    // No side is always the first to start, or the last.
    const order = [...sides.slice(at % sides.length), ...sides.slice(0, at % sides.length)]
    const result = await runRound(order, (text) => progress(`${place}: ${text}`), sides.at(-1))
    rounds.push(roundOf(order, result))
    for (const text of result.skipped) skipped.add(text)
    failed.push(...result.failed.map((text) => `${place}: ${text}`))
    onRound?.(soFar())
  }
  return soFar()
}

/** Whether a side is another project's, and not another build of Keelson. */
export function isPeer({ name }: Contender): boolean {
  return ['etcd', 'etcd3', 'kubernetes'].includes(name)
}

/** How a pair names its other side. */
export function labelOf({ name, version }: Contender): string {
  return `${name} ${version}`
}

function roundOf(order: readonly Contender[], { comparisons }: BenchResult): Round {
  return new Map(
    comparisons.map(({ on, figures }) => [
      on,
      new Map(order.map((side, at) => [side, figures[at]])),
    ]),
  )
}

function pairsOf([own, ...others]: readonly Contender[], rounds: readonly Round[]): Paired[] {
  if (own === undefined) return []
  const pairs: Paired[] = []
  for (const on of new Set(rounds.flatMap((round) => [...round.keys()]))) {
    for (const metric of comparedIn(on)) {
      for (const other of others) {
        const both = rounds.flatMap((round) => {
          const ours = round.get(on)?.get(own)?.[metric]
          const theirs = round.get(on)?.get(other)?.[metric]
          return ours && theirs ? [{ ours, theirs }] : []
        })
        if (both.length === 0) continue
        const found = { case: title(on), metric, ...summaryOf(both) }
        const mark = targetOf({ ...on, marks: marksAgainst(on, other) }, found, other.version)
        pairs.push({ ...found, against: labelOf(other), mark })
      }
    }
  }
  return pairs
}

function comparedIn({ marks, commitMarks }: Titled): readonly MetricName[] {
  const targets = { ...marks, ...commitMarks }
  return METRIC_NAMES.filter((metric) => COMPARED.includes(metric) || metric in targets)
}

function marksAgainst({ marks, commitMarks = {} }: Titled, other: Contender): Titled['marks'] {
  if (isPeer(other)) return marks
  return other.name === 'commit' ? commitMarks : {}
}

function summaryOf(
  both: readonly Pick<Paired, 'ours' | 'theirs'>[],
): Omit<Paired, 'case' | 'metric' | 'against' | 'mark'> {
  const rounds = both.map(({ ours, theirs }) => ours / theirs)
  return {
    ours: mean(both.map(({ ours }) => ours)),
    theirs: mean(both.map(({ theirs }) => theirs)),
    rounds,
    ...estimate(rounds),
  }
}
