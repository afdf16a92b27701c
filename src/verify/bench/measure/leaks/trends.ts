// How the figures of a run develop. Pure.
import type { Gauges } from './gauges.ts'

/** The share by which a figure may grow in the second half of a run. */
export const GROWTH_MAX = 0.05

/** One figure over a run. */
export interface Trend {
  readonly name: string
  readonly values: readonly number[]
  readonly atHalf: number
  readonly atEnd: number
  /** From `atHalf` to `atEnd`, as a share. */
  readonly growth: number
}

/**
 * Compares the two halves of the run. Each is taken near its peak, at the 95th percentile, because
 * files and caches grow and shrink in cycles.
 */
export function trendsOf(samples: readonly Gauges[]): readonly Trend[] {
  const names = new Set(samples.flatMap((sample) => Object.keys(sample)))
  return [...names].map((name) => {
    const values = samples.flatMap((sample) => sample[name] ?? [])
    const half = Math.ceil(values.length / 2)
    const atHalf = nearPeak(values.slice(0, half))
    const atEnd = nearPeak(values.slice(-half))
    return { name, values, atHalf, atEnd, growth: (atEnd - atHalf) / Math.max(1, atHalf) }
  })
}

function nearPeak(values: readonly number[]): number {
  return values.toSorted((a, b) => b - a)[Math.floor(values.length / 20)] ?? Number.NaN
}

/** The growth with its sign, in per cent. */
export function showGrowth({ growth }: Trend): string {
  return `${growth > 0 ? '+' : ''}${(growth * 100).toFixed(1)} %`
}
