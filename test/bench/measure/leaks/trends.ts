// How the figures of a run develop. Pure.
import type { Gauges } from './gauges.ts'
import { PLANTED_ON } from './probe-file.ts'

/** The figure in which the probe plants a leak. A run that misses it proves nothing. */
export const PLANTED: string = `${PLANTED_ON} console: heap, KB`

/** The share by which a figure may grow in the second half of a run. */
const GROWTH_MAX = 0.05

/**
 * The log compacts its LevelDB after this many KB of truncated entries, which take about an hour of
 * churn. A run sees one tooth of that saw, so the tables are judged by their size.
 */
const LOG_TABLES_KB_MAX = 32 * 1024

/** Code is compiled and history reaches its size in this share of a run, which is not judged. */
const WARM_UP = 0.2

/** One figure over a run. */
export interface Trend {
  readonly name: string
  readonly values: readonly number[]
  /** The peaks of the two halves. */
  readonly atHalf: number
  readonly atEnd: number
  /** From the first half to the second, as a share. */
  readonly growth: number
}

/**
 * Compares the two halves of the run after its warm-up. Files are freed whole, so their size is a
 * sawtooth with uneven teeth. A leak raises its troughs as well as its peaks, so the lesser counts.
 */
export function trendsOf(samples: readonly Gauges[]): readonly Trend[] {
  const names = new Set(samples.flatMap((sample) => Object.keys(sample)))
  return [...names].map((name) => {
    const values = samples.flatMap((sample) => sample[name] ?? [])
    const warm = values.slice(Math.floor(values.length * WARM_UP))
    const half = Math.ceil(warm.length / 2)
    const first = extremesOf(warm.slice(0, half))
    const second = extremesOf(warm.slice(-half))
    const growth = Math.min(
      growthOf(first.peak, second.peak),
      growthOf(first.trough, second.trough),
    )
    return { name, values, atHalf: first.peak, atEnd: second.peak, growth }
  })
}

/** The 5th and the 95th percentile. */
function extremesOf(values: readonly number[]): Readonly<Record<'trough' | 'peak', number>> {
  const sorted = values.toSorted((a, b) => a - b)
  const outliers = Math.floor(values.length / 20)
  return { trough: sorted[outliers] ?? Number.NaN, peak: sorted.at(-1 - outliers) ?? Number.NaN }
}

function growthOf(from: number, to: number): number {
  return (to - from) / Math.max(1, from)
}

/** Whether a figure has grown more than it may. */
export function isLeaking({ name, growth, atEnd }: Trend): boolean {
  return name.includes('tables of the log') ? atEnd > LOG_TABLES_KB_MAX : growth > GROWTH_MAX
}

/** The figures that are wrong: those that grew, and the planted leak if it did not. */
export function findingsOf(trends: readonly Trend[]): readonly string[] {
  const grown = trends.filter(isLeaking).map(({ name }) => name)
  const leaks = grown.filter((name) => name !== PLANTED)
  return grown.includes(PLANTED) ? leaks : [...leaks, `the planted leak was not found: ${PLANTED}`]
}

/** The growth with its sign, in per cent. */
export function showGrowth({ growth }: Trend): string {
  return `${growth > 0 ? '+' : ''}${(growth * 100).toFixed(1)} %`
}
