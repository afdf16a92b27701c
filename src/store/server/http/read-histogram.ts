import type { DurationHistogramData } from '../../../base/index.ts'
import { Gauge, Histogram, type Registry } from 'prom-client'

/** The observations for one label set. */
export interface LabelledDurations {
  readonly labels: Readonly<Record<string, string>>
  readonly durations: DurationHistogramData
}

/** The observations of a histogram without labels, or those of each label set. */
export type HistogramObservations = DurationHistogramData | readonly LabelledDurations[]

/** A histogram's declaration, and the function that reads it at each scrape. */
export interface DurationHistogramOptions {
  readonly name: string
  readonly help: string
  readonly labelNames?: readonly string[]
  /** Exported in milliseconds, as a few of etcd's are. */
  readonly inMilliseconds?: boolean
  readonly read: () => HistogramObservations
}

/** Adds a histogram of seconds that is read at each scrape. */
export function addDurations(registry: Registry, options: DurationHistogramOptions): void {
  // The constructor registers it.
  // The constructor registers it.
  // oxlint-disable-next-line typescript/no-meaningless-void-operator
  void new ScrapedHistogram(registry, options)
}

type CollectedGauge = Awaited<ReturnType<Gauge['get']>>
type HistogramSample = CollectedGauge['values'][number] & { readonly metricName: string }

/**
 * Exports a histogram whose buckets the member counts itself. The library's histogram accepts only
 * single observations, so this is a gauge that reports itself as a histogram.
 */
class ScrapedHistogram extends Gauge {
  readonly #name: string
  readonly #read: () => HistogramObservations
  /** Units per second. */
  readonly #unit: number
  /** Not registered; it only supplies the metric type. */
  readonly #kind: Histogram

  constructor(
    registry: Registry,
    { name, help, labelNames = [], inMilliseconds, read }: DurationHistogramOptions,
  ) {
    super({ name, help, labelNames: [...labelNames], registers: [registry] })
    this.#kind = new Histogram({ name, help, registers: [] })
    this.#name = name
    this.#read = read
    this.#unit = inMilliseconds === true ? 1000 : 1
  }

  override async get(): Promise<CollectedGauge> {
    const { type } = await this.#kind.get()
    const observed = this.#read()
    const sets = 'counts' in observed ? [{ labels: {}, durations: observed }] : observed
    const values = sets.flatMap((each) => this.#values(each))
    return { ...(await super.get()), type, values }
  }

  #values({ labels, durations }: LabelledDurations): readonly HistogramSample[] {
    const { bounds, counts, sumSeconds } = durations
    let count = 0
    const buckets = counts.map((own, at) => {
      count += own
      const le = boundText(bounds[at], this.#unit)
      return { metricName: `${this.#name}_bucket`, labels: { ...labels, le }, value: count }
    })
    return [
      ...buckets,
      { metricName: `${this.#name}_sum`, labels, value: sumSeconds * this.#unit },
      { metricName: `${this.#name}_count`, labels, value: count },
    ]
  }
}

/** Formats a bucket bound as Go does, since Prometheus compares `le` labels as strings. */
function boundText(seconds = Infinity, unit: number): string {
  const bound = unit === 1 ? seconds : Math.round(seconds * unit * 1e3) / 1e3
  if (bound === Infinity) return '+Inf'
  return bound < 1e6 ? String(bound) : bound.toExponential().replace(/\+(\d)$/, '+0$1')
}
