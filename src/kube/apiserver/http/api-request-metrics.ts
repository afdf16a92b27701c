import { DurationHistogram } from '../../../base/index.ts'
import type { ApiRequest } from './message.ts'
import type { PrometheusMetric } from '../../api/prometheus.ts'
import type { RequestInfo } from './request-info.ts'

/** A subset of kube-apiserver's buckets, in seconds. */
const BUCKETS = [0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 1, 2, 4, 5, 8, 15, 30, 60]
const METHODS = new Set(['GET', 'POST', 'PUT', 'PATCH', 'DELETE'])
/** The code of a request whose client left first, which is no error of the server. */
const CLIENT_GONE = 499

interface VerbRequestCounts {
  readonly byCode: Map<number, number>
  /** By scope. Both histograms are made from these, so a request is timed only once. */
  readonly durations: Map<string, DurationHistogram>
}

/** Counts and times requests. The verbs are a closed set, so clients cannot add series. */
export class ApiRequestMetrics {
  readonly #verbs = new Map<string, VerbRequestCounts>()

  /** Records the start of a response. `info` is undefined if the URL was malformed. */
  note(request: ApiRequest, info: RequestInfo | undefined, status: number, tookMs: number): void {
    const verb = verbOf(request, info)
    const counts = this.#verbs.getOrInsertComputed(verb, () => ({
      byCode: new Map(),
      durations: new Map(),
    }))
    const code = status >= 400 && request.signal.aborted ? CLIENT_GONE : status
    counts.byCode.set(code, (counts.byCode.get(code) ?? 0) + 1)
    const scope = scopeOf(info)
    let durations = counts.durations.get(scope)
    if (durations === undefined)
      counts.durations.set(scope, (durations = new DurationHistogram(BUCKETS)))
    durations.note(tookMs)
  }

  /** The counts and durations, under kube-apiserver's names. */
  metrics(): readonly PrometheusMetric[] {
    const verbs = [...this.#verbs]
    return [
      {
        name: 'apiserver_request_total',
        help: 'Number of requests, by verb and status code.',
        series: verbs.flatMap(([verb, { byCode }]) =>
          [...byCode].map(([code, value]) => ({ labels: { code: String(code), verb }, value })),
        ),
      },
      {
        name: 'apiserver_request_duration_seconds',
        help: 'Time from the arrival of a request to the start of its response.',
        histograms: verbs.map(([verb, { durations }]) => {
          return { labels: { verb }, durations: sumOf([...durations.values()]) }
        }),
      },
      {
        name: 'apiserver_request_sli_duration_seconds',
        help: 'The same time by scope, without watches and streams.',
        histograms: verbs
          .filter(([verb]) => verb !== 'WATCH' && verb !== 'CONNECT')
          .flatMap(([verb, { durations }]) =>
            [...durations].map(([scope, one]) => {
              return { labels: { scope, verb }, durations: one.snapshot() }
            }),
          ),
      },
    ]
  }
}

function sumOf(all: readonly DurationHistogram[]): ReturnType<DurationHistogram['snapshot']> {
  return all
    .map((one) => one.snapshot())
    .reduce((a, b) => ({
      bounds: BUCKETS,
      counts: a.counts.map((count, at) => count + (b.counts[at] ?? 0)),
      sumSeconds: a.sumSeconds + b.sumSeconds,
    }))
}

/** Kubernetes' latency objectives are 1 s for an object, 5 s for a namespace and 30 s for all. */
function scopeOf(info: RequestInfo | undefined): string {
  if (info?.action.type !== 'resource') return ''
  const { name, namespace, verb } = info.action
  if (name !== '' || verb === 'create') return 'resource'
  return namespace === '' ? 'cluster' : 'namespace'
}

function verbOf({ method, headers }: ApiRequest, info: RequestInfo | undefined): string {
  if (info?.isLong === true) return info.isWatch ? 'WATCH' : 'CONNECT'
  if (info?.target !== undefined && info.action.verb === 'list') return 'LIST'
  if (method === 'PATCH' && headers['content-type']?.includes('apply-patch')) return 'APPLY'
  return METHODS.has(method) ? method : 'other'
}
