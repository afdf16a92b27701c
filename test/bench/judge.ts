import { title, type Titled } from './case.ts'
import type { Comparison } from './compare.ts'
import type { Contender } from '../harness/store/contender.ts'
import { METRIC_NAMES, METRICS, type MetricName } from './figures.ts'
import { markAgainst, reached, type Mark, type Reached } from './marks.ts'

/** One metric of one case, with the other server's value and the target. */
export interface Judged {
  readonly case: string
  readonly metric: MetricName
  readonly ours: number | undefined
  readonly theirs: number | undefined
  /** Keelson's value divided by the other server's. */
  readonly ratio: number | undefined
  readonly mark: (Pick<Mark, 'must' | 'aim' | 'on'> & { readonly reached: Reached }) | undefined
}

/** Lists all measured metrics, and compares each with its target if it has one. */
export function judge(
  contenders: readonly Contender[],
  comparisons: readonly Comparison[],
): readonly Judged[] {
  return comparisons.flatMap(({ figures, on }) =>
    METRIC_NAMES.filter((name) => figures.some((each) => each?.[name] !== undefined)).map((name) =>
      judgeOne(on, name, [figures[0]?.[name], figures[1]?.[name]], contenders[1]?.version),
    ),
  )
}

function judgeOne(
  on: Titled,
  metric: MetricName,
  [ours, theirs]: readonly [number | undefined, number | undefined],
  against = '',
): Judged {
  const ratio = ours === undefined || !theirs ? undefined : ours / theirs
  const found = { case: title(on), metric, ours, theirs, ratio }
  return { ...found, mark: targetOf(on, found, against) }
}

/** The case's target for a metric against a version of the peer, and how far it was reached. */
export function targetOf(
  on: Titled,
  { metric, ours, ratio }: Pick<Judged, 'metric' | 'ours' | 'ratio'>,
  against: string,
): Judged['mark'] {
  const mark = on.marks[metric]
  if (mark === undefined) return undefined
  const marks = markAgainst(mark, against)
  const value = mark.on === 'ratio' ? ratio : ours
  return { ...marks, on: mark.on, reached: reached(value, marks, METRICS[metric].moreIsBetter) }
}
