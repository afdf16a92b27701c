import { Counter, Gauge, type Registry } from 'prom-client'

/** The value of one label set. */
export type ScrapedSeries = readonly [labels: Readonly<Record<string, string>>, value: number]

/** A counter or gauge whose values are kept elsewhere. */
export interface ScrapedMetricDefinition {
  readonly name: string
  readonly type: 'counter' | 'gauge'
  readonly help: string
  readonly labelNames?: readonly string[]
  /** Returns a number if the metric has no labels. */
  readonly read: () => number | readonly ScrapedSeries[]
}

/** Adds a metric that is read at each scrape. */
export function addScraped(
  registry: Registry,
  { type, read, ...named }: ScrapedMetricDefinition,
): void {
  const Kind = type === 'gauge' ? Gauge : Counter
  const metric: Counter | Gauge = new Kind({
    ...named,
    registers: [registry],
    collect: () => {
      const found = read()
      const series: readonly ScrapedSeries[] = typeof found === 'number' ? [[{}, found]] : found
      metric.reset()
      for (const [labels, value] of series) {
        // The library's counters offer only increments.
        if (metric instanceof Gauge) metric.set(labels, value)
        else metric.inc(labels, value)
      }
    },
  })
}
