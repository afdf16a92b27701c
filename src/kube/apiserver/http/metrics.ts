import type { DurationFigures } from '../../../member/index.ts'
import type { ObjectStorage } from '../storage/object-storage.ts'
import type { Answer } from './response.ts'

type Labels = Readonly<Record<string, string>>

interface Series {
  readonly labels: Labels
  readonly value: number
}

interface Histogram {
  readonly labels: Labels
  readonly durations: DurationFigures
}

/** One value, one per value of a label, or series with any labels. */
type Values =
  | { readonly value: number }
  | { readonly label: string; readonly values: Readonly<Record<string, number>> }
  | { readonly series: readonly Series[] }

/** A histogram if it has `histograms`, a counter if its name ends in `_total`, else a gauge. */
export type Metric = { readonly name: string; readonly help: string } & (
  Values | { readonly histograms: readonly Histogram[] }
)

/** The metrics of the watch caches, under kube-apiserver's names. */
export function cacheMetrics(places: readonly ObjectStorage[]): readonly Metric[] {
  const sum = (name: 'visited' | 'returned'): number =>
    places.reduce((total, { registry }) => total + registry.counts[name], 0)
  return [
    {
      name: 'apiserver_cache_list_fetched_objects_total',
      help: 'Number of objects read from the cache while serving lists.',
      value: sum('visited'),
    },
    {
      name: 'apiserver_cache_list_returned_objects_total',
      help: 'Number of objects returned by lists.',
      value: sum('returned'),
    },
  ]
}

/** Metrics in Prometheus' text format. */
export function metricsAnswer(metrics: readonly Metric[]): Answer {
  const text = metrics.flatMap(linesOf).join('\n')
  return { status: 200, type: 'text/plain; version=0.0.4', pieces: [Buffer.from(`${text}\n`)] }
}

function linesOf(metric: Metric): readonly string[] {
  const { name, help } = metric
  const head = (type: string): string[] => [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`]
  if ('histograms' in metric) {
    return [...head('histogram'), ...metric.histograms.flatMap((one) => histogramLines(name, one))]
  }
  const samples = seriesOf(metric).map(({ labels, value }) => line(name, labels, value))
  return [...head(name.endsWith('_total') ? 'counter' : 'gauge'), ...samples]
}

function seriesOf(values: Values): readonly Series[] {
  if ('series' in values) return values.series
  if ('value' in values) return [{ labels: {}, value: values.value }]
  return Object.entries(values.values).map(([key, value]) => {
    return { labels: { [values.label]: key }, value }
  })
}

function histogramLines(name: string, { labels, durations }: Histogram): readonly string[] {
  let total = 0
  const buckets = durations.counts.map((count, at) => {
    total += count
    return line(`${name}_bucket`, { ...labels, le: String(durations.bounds[at] ?? '+Inf') }, total)
  })
  const sum = line(`${name}_sum`, labels, durations.sumSeconds)
  return [...buckets, sum, line(`${name}_count`, labels, total)]
}

function line(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => {
    return `${label}="${text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`
  })
  return pairs.length === 0 ? `${name} ${value}` : `${name}{${pairs.join()}} ${value}`
}
