// Reads metrics from Prometheus' text format.

/** The sum of a metric over all label sets, or undefined if the metric is absent. */
export function metricValue(metrics: string, name: string): number | undefined {
  const values = metrics
    .split('\n')
    .filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`))
    .map((line) => Number(line.slice(line.lastIndexOf(' ') + 1)))
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0)
}

/** Each series of a metric whose label values have no escapes. */
export function metricSeries(
  metrics: string,
  name: string,
): readonly { readonly labels: Readonly<Record<string, string>>; readonly value: number }[] {
  return [...metrics.matchAll(new RegExp(`^${name}{(.*)} (\\S+)$`, 'gm'))].map(
    ([, labels = '', value]) => ({
      labels: Object.fromEntries([...labels.matchAll(/(\w+)="([^"]*)"/g)].map((m) => m.slice(1))),
      value: Number(value),
    }),
  )
}

/** A histogram as pairs of upper bound and cumulative count. */
export type HistogramBuckets = readonly (readonly [number, number])[]

/** Reads the buckets of a histogram, summed over all label sets. */
export function metricBuckets(metrics: string, name: string): HistogramBuckets {
  const found = metrics.matchAll(new RegExp(`^${name}_bucket{.*?le="([^"]+)".*?} (\\S+)$`, 'gm'))
  const counts = new Map<number, number>()
  for (const [, text, count] of found) {
    const bound = text === '+Inf' ? Infinity : Number(text)
    counts.set(bound, (counts.get(bound) ?? 0) + Number(count))
  }
  return [...counts]
}

/** The bucket bound of a quantile of the samples between two readings, if there are any. */
export function quantile(
  before: HistogramBuckets,
  after: HistogramBuckets,
  share: number,
): number | undefined {
  const counts = after.map(([bound, count], at) => [bound, count - (before[at]?.[1] ?? 0)] as const)
  const all = counts.at(-1)?.[1] ?? 0
  return all <= 0 ? undefined : counts.find(([, count]) => count >= all * share)?.[0]
}
