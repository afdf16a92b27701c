// The series of cAdvisor that common dashboards and alerts use, under its names and labels.
import type { ResourceAmounts } from '../../api/objects/requests.ts'
import type { PrometheusMetric, MetricSample } from '../../api/prometheus.ts'
import { bareId } from '../cri/labels.ts'
import {
  childCgroup,
  type CgroupDetailStats,
  type CgroupBlockIoStats,
  type CgroupMemory,
} from './cgroup-stats-reader.ts'
import type { NodeDiskStats } from './disk-stats-reader.ts'
import { podLabels } from './kubelet-metrics.ts'
import type { InterfaceCounters, InterfaceTrafficCounters } from './network.ts'
import type { PodStatsSample, CgroupReading, NodeStatsSample } from './sample.ts'

type CadvisorLabels = MetricSample['labels']
type CadvisorMetricDefinition<Of> = readonly [
  name: string,
  help: string,
  valueOf: (of: Of) => number | undefined,
]

interface CadvisorLabelledStats<Of> {
  readonly labels: CadvisorLabels
  readonly of: Of
}

interface CadvisorCgroupStats extends CgroupReading, CgroupDetailStats, CgroupMemory {
  readonly startedAt?: number | undefined
  readonly layerBytes?: number | undefined
}

/** What is read beside the sample. */
export interface CadvisorSources {
  readonly capacity: ResourceAmounts
  readonly disks: NodeDiskStats
  readonly detailsOf: (path: string) => CgroupDetailStats
  /** The interfaces of a pod, or else of the node. */
  readonly linksOf: (pod?: PodStatsSample) => readonly InterfaceCounters[]
}

/** Dashboards tell containers from the cgroups of pods and of the node by these empty labels. */
const UNNAMED = { container: '', id: '/', image: '', name: '', namespace: '', pod: '' }

const CPU_ROWS: readonly CadvisorMetricDefinition<CadvisorCgroupStats>[] = [
  ['cpu_usage_seconds_total', 'CPU time, in seconds.', (c) => c.cpuNs / 1e9],
]
const CGROUP_ROWS: readonly CadvisorMetricDefinition<CadvisorCgroupStats>[] = [
  ['cpu_user_seconds_total', 'CPU time in user mode, in seconds.', (c) => c.userSeconds],
  ['cpu_system_seconds_total', 'CPU time in the kernel, in seconds.', (c) => c.systemSeconds],
  ['cpu_cfs_periods_total', 'Periods of the CPU limit.', (c) => c.quotaMicros && c.periods],
  [
    'cpu_cfs_throttled_periods_total',
    'Periods in which the CPU limit was reached.',
    (c) => c.quotaMicros && c.throttledPeriods,
  ],
  [
    'cpu_cfs_throttled_seconds_total',
    'Time for which the CPU limit held processes back, in seconds.',
    (c) => c.quotaMicros && c.throttledSeconds,
  ],
  ['memory_usage_bytes', 'Memory with the file cache, in bytes.', (c) => c.usage],
  ['memory_working_set_bytes', 'Working set, in bytes.', (c) => c.workingSet],
  ['memory_rss', 'Anonymous memory, in bytes.', (c) => c.rss],
  ['memory_cache', 'File cache, in bytes.', (c) => c.cache],
  ['memory_swap', 'Swap, in bytes.', (c) => c.swap],
  ['oom_events_total', 'Processes that the OOM killer ended.', (c) => c.oomKills],
  ['threads', 'Threads.', (c) => c.threads],
  ['fs_usage_bytes', 'Size of the writable layer, in bytes.', (c) => c.layerBytes],
  ['spec_cpu_quota', 'CPU time per period, in microseconds.', (c) => c.quotaMicros],
  ['spec_cpu_period', 'Period of the CPU limit, in microseconds.', (c) => c.periodMicros],
  ['spec_memory_limit_bytes', 'Memory limit in bytes, or 0.', (c) => c.limit ?? 0],
  ['start_time_seconds', 'Unix time of the start.', (c) => c.startedAt && c.startedAt / 1000],
  ['last_seen', 'Unix time of this reading.', (c) => Math.floor(c.time / 1000)],
]
const IO_ROWS: readonly CadvisorMetricDefinition<CgroupBlockIoStats>[] = [
  ['fs_reads_bytes_total', 'Bytes read.', (io) => io.readBytes],
  ['fs_writes_bytes_total', 'Bytes written.', (io) => io.writtenBytes],
  ['fs_reads_total', 'Reads.', (io) => io.reads],
  ['fs_writes_total', 'Writes.', (io) => io.writes],
]
const TRAFFIC: readonly (readonly [string, keyof InterfaceTrafficCounters])[] = [
  ['bytes', 'bytes'],
  ['packets', 'packets'],
  ['errors', 'errors'],
  ['packets_dropped', 'dropped'],
]
const LINK_ROWS = (['receive', 'transmit'] as const).flatMap((way) =>
  TRAFFIC.map(([name, field]): CadvisorMetricDefinition<InterfaceCounters> => {
    const help = `The interface's ${way} counter of ${name.replace('_', ' ')}.`
    return [`network_${way}_${name}_total`, help, (link) => link[way][field]]
  }),
)

/** `/metrics/cadvisor`. */
export function cadvisorMetrics(
  sample: NodeStatsSample,
  sources: CadvisorSources,
): readonly PrometheusMetric[] {
  const { capacity } = sources
  const cgroups = cgroupsOf(sample, sources)
  const totals = cgroups.map(({ labels, of }) => ({ labels: { ...labels, cpu: 'total' }, of }))
  const devices = cgroups.flatMap(({ labels, of: { io } }) => {
    return io.map((of) => ({ labels: { ...labels, device: of.device }, of }))
  })
  return [
    ...metricsOf(CPU_ROWS, totals),
    ...metricsOf(CGROUP_ROWS, cgroups),
    ...metricsOf(IO_ROWS, devices),
    ...metricsOf(LINK_ROWS, interfacesOf(sample, sources)),
    { name: 'machine_cpu_cores', help: 'CPUs.', value: (capacity.get('cpu') ?? 0) / 1000 },
    { name: 'machine_memory_bytes', help: 'Memory, in bytes.', value: capacity.get('memory') ?? 0 },
  ]
}

function cgroupsOf(
  sample: NodeStatsSample,
  sources: CadvisorSources,
): readonly CadvisorLabelledStats<CadvisorCgroupStats>[] {
  const entry = (
    reading: CgroupReading | undefined,
    labels: CadvisorLabels,
    more: Partial<CadvisorCgroupStats> = {},
  ) => {
    if (reading === undefined) return []
    const of = { ...more, ...reading, ...reading.memory, ...sources.detailsOf(reading.path) }
    return [{ labels: { ...UNNAMED, id: reading.path, ...labels }, of }]
  }
  const ofPod = (pod: PodStatsSample): readonly CadvisorLabelledStats<CadvisorCgroupStats>[] => [
    ...entry(pod.reading, podLabels(pod)),
    ...pod.containers.flatMap(({ reading, run: { id, name, image, startedAt } }) => {
      const labels = { ...podLabels(pod), container: name, image, name: bareId(id) }
      const layerBytes = sources.disks.containers.get(id)?.rootfs?.usedBytes
      return entry(reading, labels, { startedAt, layerBytes })
    }),
  ]
  return [...entry(sample.reading, {}), ...sample.pods.flatMap(ofPod)]
}

/** A pod's interfaces belong to its sandbox, which has an image but no container name. */
function interfacesOf(
  { pods }: NodeStatsSample,
  { linksOf }: CadvisorSources,
): readonly CadvisorLabelledStats<InterfaceCounters>[] {
  const entries = (
    pod: PodStatsSample | undefined,
    labels: CadvisorLabels,
  ): CadvisorLabelledStats<InterfaceCounters>[] =>
    linksOf(pod).map((of) => ({ labels: { ...UNNAMED, ...labels, interface: of.name }, of }))
  const ofPod = (pod: PodStatsSample): CadvisorLabelledStats<InterfaceCounters>[] => {
    const id = childCgroup(pod.reading?.path ?? '', pod.sandboxId)
    return entries(pod, { ...podLabels(pod), id, image: 'pause', name: pod.sandboxId })
  }
  return [...entries(undefined, {}), ...pods.flatMap(ofPod)]
}

function metricsOf<Of>(
  rows: readonly CadvisorMetricDefinition<Of>[],
  all: readonly CadvisorLabelledStats<Of>[],
): readonly PrometheusMetric[] {
  return rows.map(([name, help, valueOf]) => ({
    name: `container_${name}`,
    help,
    series: all.flatMap(({ labels, of }) => {
      const value = valueOf(of)
      return value === undefined ? [] : [{ labels, value }]
    }),
  }))
}
