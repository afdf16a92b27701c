import type { ObjectStorage } from '../storage/object-storage.ts'
import type { Answer } from './response.ts'

/** Prometheus metrics, under kube-apiserver's names. */
export function metricsAnswer(places: readonly ObjectStorage[]): Answer {
  const sum = (name: 'visited' | 'returned'): number =>
    places.reduce((total, { registry }) => total + registry.counts[name], 0)
  const text = [
    ...counter(
      'fetched',
      'Number of objects read from the cache while serving lists.',
      sum('visited'),
    ),
    ...counter('returned', 'Number of objects returned by lists.', sum('returned')),
  ].join('\n')
  return { status: 200, type: 'text/plain; version=0.0.4', pieces: [Buffer.from(`${text}\n`)] }
}

function counter(name: string, help: string, value: number): readonly string[] {
  const full = `apiserver_cache_list_${name}_objects_total`
  return [`# HELP ${full} ${help}`, `# TYPE ${full} counter`, `${full} ${value}`]
}
