import { sleep } from '../../../base/index.ts'
import type { StatsSummary } from '../../api/objects/reports/stats-summary.ts'
import { METRICS_TYPE, metricsText, type PrometheusMetric } from '../../api/prometheus.ts'
import { processMetrics } from '../../client/process-metrics.ts'
import { HttpError, type KubeletStatsHandler } from '../streams/agent-api.ts'
import { cached } from './cached.ts'
import { cadvisorMetrics } from './cadvisor-metrics.ts'
import { CgroupStatsReader, childCgroup } from './cgroup-stats-reader.ts'
import { CpuRates, WINDOW_MIN_MS } from './cpu-rates.ts'
import { DiskStatsReader } from './disk-stats-reader.ts'
import { agentMetrics, resourceMetrics } from './kubelet-metrics.ts'
import { linksOf, type InterfaceCounters } from './network.ts'
import type { NodeStatsDeps } from './parts.ts'
import { readingsOf, takeSample, type PodStatsSample, type NodeStatsSample } from './sample.ts'
import { summaryOf } from './summary.ts'

/** Requests within this time get the same document, so no client can keep the agent busy. */
const FRESH_MS = 1000
/** A timer may fire a little early by the monotonic clock. */
const SLACK_MS = 5

/** Answers the kubelet's `/stats` and `/metrics`. Nothing is read between requests. */
export function statsReader(parts: NodeStatsDeps): KubeletStatsHandler {
  const stats = new NodeStatsCollector(parts)
  const json = (withAll: boolean) => {
    return cached(parts.clock, FRESH_MS, async () => {
      return { type: 'application/json', text: JSON.stringify(await stats.summary(withAll)) }
    })
  }
  const text = (read: () => Promise<readonly PrometheusMetric[]>) => {
    return cached(parts.clock, FRESH_MS, async () => {
      return { type: METRICS_TYPE, text: metricsText(await read()) }
    })
  }
  const brief = json(false)
  const documents = new Map([
    ['stats/summary', json(true)],
    ['metrics', text(() => stats.own())],
    ['metrics/resource', text(async () => resourceMetrics(await stats.sample()))],
    ['metrics/cadvisor', text(() => stats.cadvisor())],
    ['metrics/probes', text(async () => parts.runtime.probeCounts.metrics(parts.pods()))],
  ])
  return async (path, query) => {
    const isBrief = path === 'stats/summary' && query.get('only_cpu_and_memory') === 'true'
    const read = isBrief ? brief : documents.get(path)
    if (read === undefined) throw new HttpError(404, '404 page not found')
    return read()
  }
}

class NodeStatsCollector {
  /** Concurrent calls share one, so that the rates get their readings in order. */
  readonly sample: () => Promise<NodeStatsSample>
  readonly #parts: NodeStatsDeps
  readonly #cgroups: CgroupStatsReader
  readonly #disks: DiskStatsReader
  readonly #rates = new CpuRates()

  constructor(parts: NodeStatsDeps) {
    this.#parts = parts
    this.#cgroups = new CgroupStatsReader(parts.root)
    this.#disks = new DiskStatsReader(parts)
    this.sample = cached(parts.clock, 0, async () => {
      const sample = await takeSample(parts, this.#cgroups)
      this.#rates.record(readingsOf(sample))
      return sample
    })
  }

  /** Takes a second where a cgroup is new, or was not read lately: a rate needs two readings. */
  async summary(withAll: boolean): Promise<StatsSummary> {
    const { clock, nodeName, capacity } = this.#parts
    const rates = this.#rates
    let sample = await this.sample()
    if (readingsOf(sample).some((reading) => rates.of(reading) === undefined)) {
      await sleep(clock, WINDOW_MIN_MS + SLACK_MS)
      sample = await this.sample()
    }
    const sources = { nodeName, memory: capacity().get('memory'), rates }
    if (!withAll) return summaryOf(sample, sources)
    const disks = await this.#disks.of(sample)
    return summaryOf(sample, { ...sources, disks, linksOf: (pod) => this.#linksOf(pod) })
  }

  async own(): Promise<readonly PrometheusMetric[]> {
    const sample = await this.sample()
    const disks = await this.#disks.of(sample)
    return [...agentMetrics(this.#parts.nodeName, sample, disks), ...processMetrics()]
  }

  async cadvisor(): Promise<readonly PrometheusMetric[]> {
    const disks = await this.#disks.of(await this.sample())
    // Disks may take seconds, and these series carry no time of their own.
    return cadvisorMetrics(await this.sample(), {
      capacity: this.#parts.capacity(),
      disks,
      detailsOf: (path) => this.#cgroups.details(path),
      linksOf: (pod) => this.#linksOf(pod),
    })
  }

  #linksOf(pod: PodStatsSample | undefined): readonly InterfaceCounters[] {
    const { root } = this.#parts
    if (pod === undefined) return linksOf('self', root)
    const pid = pod.reading && this.#cgroups.firstPid(childCgroup(pod.reading.path, pod.sandboxId))
    return pid === undefined ? [] : linksOf(pid, root)
  }
}
