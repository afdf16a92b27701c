import type { ObjectStorage } from '../storage/object-storage.ts'
import type { Answer } from './response.ts'

/** A counter if its name ends in `_total`, else a gauge. It has one value, or one per label. */
export type Metric = { readonly name: string; readonly help: string } & (
  | { readonly value: number }
  | { readonly label: string; readonly values: Readonly<Record<string, number>> }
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
  const type = name.endsWith('_total') ? 'counter' : 'gauge'
  const head = [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`]
  if ('value' in metric) return [...head, `${name} ${metric.value}`]
  const samples = Object.entries(metric.values)
  return [...head, ...samples.map(([key, value]) => `${name}{${metric.label}="${key}"} ${value}`)]
}
