import { get } from 'node:http'
import { get as getSecure } from 'node:https'
import { tlsClientOptions, type ClientTls } from '../../rpc/index.ts'

/** Fetches a member's metrics from its client URL, in the Prometheus text format. */
export function readMetrics(
  url: string,
  tls: ClientTls | undefined,
  timeoutMs = 5000,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { ...tlsClientOptions(tls ?? {}), timeout: timeoutMs }
    const ask = url.startsWith('https:') ? getSecure : get
    const request = ask(`${url}/metrics`, { ...options, agent: false }, (response) => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', (part: string) => (text += part)).on('error', reject)
      response.on('end', () => {
        if (response.statusCode === 200) resolve(text)
        else reject(new Error(`${url}/metrics returned HTTP status ${response.statusCode}`))
      })
    })
    request
      .on('error', reject)
      .on('timeout', () => request.destroy(new Error('the metrics request timed out')))
  })
}

/** The sum of a metric over all label sets, or undefined if the metric is absent. */
export function metricValue(metrics: string, name: string): number | undefined {
  const values = metrics
    .split('\n')
    .filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`))
    .map((line) => Number(line.slice(line.lastIndexOf(' ') + 1)))
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0)
}

/** A histogram as pairs of upper bound and cumulative count. */
export type Buckets = readonly (readonly [number, number])[]

/** Reads the buckets of a histogram that has a single label set. */
export function metricBuckets(metrics: string, name: string): Buckets {
  const found = metrics.matchAll(new RegExp(`^${name}_bucket{.*?le="([^"]+)".*?} (\\S+)$`, 'gm'))
  return Array.from(found, ([, bound = '', count]) => {
    return [bound === '+Inf' ? Infinity : Number(bound), Number(count)]
  })
}

/** The bucket bound of a quantile of the samples between two readings, if there are any. */
export function quantile(before: Buckets, after: Buckets, share: number): number | undefined {
  const counts = after.map(([bound, count], at) => [bound, count - (before[at]?.[1] ?? 0)] as const)
  const all = counts.at(-1)?.[1] ?? 0
  return all <= 0 ? undefined : counts.find(([, count]) => count >= all * share)?.[0]
}
