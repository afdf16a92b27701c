import { sleep, type Clock } from '../../../base/index.ts'
import type { PrometheusMetric } from '../../api/prometheus.ts'
import type { ApiStorageBackend } from '../storage/object-storage.ts'
import type { ApiResponse } from './message.ts'

/** The timeout of kube-apiserver's etcd health check. */
const PATIENCE_MS = 2000
const TEXT = { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' }

/** Health checks by kube-apiserver's names. */
type ApiHealthChecks = Readonly<Record<string, () => Promise<boolean>>>

/** The runs of one check at one endpoint. */
interface HealthCheckCounts {
  readonly labels: { readonly name: string; readonly type: string }
  /** Undefined before the first run. */
  isWell: boolean | undefined
  success: number
  error: number
}

/**
 * Serves `/livez`, `/readyz`, `/healthz` and single checks such as `/readyz/etcd`, without
 * authentication. As in kube-apiserver, all fail while a store does not answer. A liveness probe
 * can use `/livez?exclude=etcd` to avoid a restart in that case.
 */
export class ApiHealthEndpoints {
  readonly #kinds: ReadonlyMap<string, ApiHealthChecks>
  readonly #tallies: HealthCheckCounts[] = []
  readonly #clock: Clock

  constructor(places: readonly ApiStorageBackend[], clock: Clock) {
    this.#clock = clock
    const every = (
      look: (place: ApiStorageBackend) => Promise<unknown>,
    ): (() => Promise<boolean>) => once(clock, () => Promise.all(places.map(look)))
    const etcd = every(({ client, root }) => {
      return client.get(`${root}health`, { timeoutMs: PATIENCE_MS })
    })
    const live = { ping: () => Promise.resolve(true), etcd }
    // Lists and watches are served from the cache, so a server whose cache lags is not ready.
    const isSynced = every(async ({ registry }) => {
      if (registry.revision === 0) throw new Error('the objects are not loaded yet')
      await registry.latest()
    })
    this.#kinds = new Map<string, ApiHealthChecks>([
      ['healthz', this.#counted('healthz', live)],
      ['livez', this.#counted('livez', live)],
      ['readyz', this.#counted('readyz', { ...live, 'informer-sync': isSynced })],
    ])
  }

  /** Returns undefined if the path is not a health endpoint. */
  async answer(path: string, query: URLSearchParams): Promise<ApiResponse | undefined> {
    const [, kind = '', one, ...more] = path.split('/')
    const checks = this.#kinds.get(kind)
    if (checks === undefined || more.length > 0) return undefined
    if (one === undefined) return verdict(...(await report(kind, checks, query)))
    const check = Object.hasOwn(checks, one) ? checks[one] : undefined
    if (check === undefined) return undefined
    const isWell = await check()
    const answer = verdict(isWell, isWell ? 'ok' : `internal server error: ${one} failed\n`)
    // `keelson status` compares the members' clocks by it, so it is that of this server's clock.
    const date = new Date(this.#clock.wallTime()).toUTCString()
    return { ...answer, headers: { ...answer.headers, date } }
  }

  /** `/metrics/slis`: the checks that clients have asked for. A scrape runs none. */
  metrics(): readonly PrometheusMetric[] {
    const tallies = this.#tallies.filter(({ isWell }) => isWell !== undefined)
    return [
      {
        name: 'kubernetes_healthcheck',
        help: 'Whether the last run of a health check passed.',
        series: tallies.map(({ labels, isWell }) => ({ labels, value: Number(isWell) })),
      },
      {
        name: 'kubernetes_healthchecks_total',
        help: 'Number of runs of a health check, by result.',
        series: tallies.flatMap((tally) =>
          (['success', 'error'] as const).map((status) => {
            return { labels: { ...tally.labels, status }, value: tally[status] }
          }),
        ),
      },
    ]
  }

  #counted(type: string, checks: ApiHealthChecks): ApiHealthChecks {
    const entries = Object.entries(checks).map(([name, check]) => {
      const tally: HealthCheckCounts = {
        labels: { name, type },
        isWell: undefined,
        success: 0,
        error: 0,
      }
      this.#tallies.push(tally)
      const run = async (): Promise<boolean> => {
        const isWell = await check()
        tally.isWell = isWell
        tally[isWell ? 'success' : 'error'] += 1
        return isWell
      }
      return [name, run] as const
    })
    return Object.fromEntries(entries)
  }
}

function verdict(isWell: boolean, text: string): ApiResponse {
  const body = { type: 'whole', pieces: [Buffer.from(text)] } as const
  return { status: isWell ? 200 : 500, headers: TEXT, body }
}

/** Runs the checks that are not excluded. Lists them if one fails or `verbose` is set. */
async function report(
  kind: string,
  checks: ApiHealthChecks,
  query: URLSearchParams,
): Promise<readonly [isWell: boolean, text: string]> {
  const excluded = new Set(query.getAll('exclude'))
  const passed = await Promise.all(
    Object.entries(checks).map(async ([name, check]) => {
      const isExcluded = excluded.delete(name)
      return { name, isExcluded, isWell: isExcluded || (await check()) }
    }),
  )
  const isWell = passed.every((one) => one.isWell)
  if (isWell && !query.has('verbose')) return [true, 'ok']
  const lines = passed.map(({ name, isExcluded, isWell }) => {
    if (!isWell) return `[-]${name} failed: reason withheld`
    return isExcluded ? `[+]${name} excluded: ok` : `[+]${name} ok`
  })
  const unknown = [...excluded].map((name) => JSON.stringify(name)).join()
  const warning = `warn: some health checks cannot be excluded: no matches for ${unknown}`
  const told = [...lines, ...(unknown === '' ? [] : [warning])]
  return [isWell, [...told, `${kind} check ${isWell ? 'passed' : 'failed'}`, ''].join('\n')]
}

/** Makes a check with a timeout. Concurrent callers share one run. */
function once(clock: Clock, look: () => Promise<unknown>): () => Promise<boolean> {
  let asked: Promise<boolean> | undefined
  const ask = async (): Promise<boolean> => {
    const patience = new AbortController()
    const late = sleep(clock, PATIENCE_MS, patience.signal).then(
      () => false,
      () => false,
    )
    const isWell = look().then(
      () => true,
      () => false,
    )
    const answer = await Promise.race([isWell, late])
    patience.abort()
    asked = undefined
    return answer
  }
  return () => (asked ??= ask())
}
