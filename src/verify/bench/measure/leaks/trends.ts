// How the figures of a run develop. Pure.
import { median } from '../../figures.ts'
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
 * Compares the last sixth of the run with the sixth before its middle. Each is taken at its median,
 * because compactions and connections come and go.
 */
export function trendsOf(samples: readonly Gauges[]): readonly Trend[] {
  const names = new Set(samples.flatMap((sample) => Object.keys(sample)))
  return [...names].map((name) => {
    const values = samples.flatMap((sample) => sample[name] ?? [])
    const before = (end: number): number =>
      median(values.slice(Math.max(0, end - Math.ceil(values.length / 6)), end))
    const atHalf = before(Math.ceil(values.length / 2))
    const atEnd = before(values.length)
    return { name, values, atHalf, atEnd, growth: (atEnd - atHalf) / Math.max(1, atHalf) }
  })
}

/** The growth with its sign, in per cent. */
export function showGrowth({ growth }: Trend): string {
  return `${growth > 0 ? '+' : ''}${(growth * 100).toFixed(1)} %`
}
