import { lane, pageOf, rates } from '../../../../src/verify/chaos/report/timeline-parts.ts'
import { findingsOf, isLeaking, showGrowth, type Trend } from './trends.ts'

/** Draws each figure from zero to its maximum, in red if it grew too much. Pure. */
export function leakPage(trends: readonly Trend[], rounds: number, endMs: number): string {
  const leaks = trends.filter(isLeaking)
  const lanes = trends.map((trend) => {
    const slices = trend.values.map((value) =>
      leaks.includes(trend) ? { ok: 0, errors: value } : { ok: value, errors: 0 },
    )
    return lane(`${trend.name}: ${trend.atEnd}, ${showGrowth(trend)}`, rates(slices), 'tall')
  })
  return pageOf({
    title: 'Leaks',
    findings: { problems: findingsOf(trends), inconclusive: [] },
    facts: { 'Rounds of churn': String(rounds) },
    timeline: { endMs, happenings: [], members: [] },
    lanes,
    legend: [],
  })
}
