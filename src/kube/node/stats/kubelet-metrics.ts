// The kubelet's `/metrics/resource` and `/metrics`, under its names.
import type { FsStats } from '../../api/objects/reports/stats-summary.ts'
import type { PrometheusMetric, MetricSample } from '../../api/prometheus.ts'
import { KUBERNETES_VERSION } from '../../api/version.ts'
import type { NodeDiskStats } from './disk-stats-reader.ts'
import type { PodStatsSample, CgroupReading, NodeStatsSample } from './sample.ts'

type KubeletMetricLabels = MetricSample['labels']

const VOLUME_METRICS: readonly (readonly [string, Exclude<keyof FsStats, 'time'>, string])[] = [
  ['capacity_bytes', 'capacityBytes', 'Size'],
  ['available_bytes', 'availableBytes', 'Available bytes'],
  ['used_bytes', 'usedBytes', 'Used bytes'],
  ['inodes', 'inodes', 'Inodes'],
  ['inodes_free', 'inodesFree', 'Free inodes'],
  ['inodes_used', 'inodesUsed', 'Used inodes'],
]

/** `/metrics/resource`, which metrics-server scrapes. */
export function resourceMetrics(sample: NodeStatsSample): readonly PrometheusMetric[] {
  const containers = containersOf(sample)
  const pods = sample.pods.map((pod) => ({ labels: podLabels(pod), reading: pod.reading }))
  return [
    ...usageMetrics('node', [{ labels: {}, reading: sample.reading }]),
    ...usageMetrics('pod', pods),
    ...usageMetrics('container', containers),
    {
      name: 'container_start_time_seconds',
      help: 'Unix time at which the container started, in seconds.',
      series: containers.map(({ labels, run }) => ({ labels, value: (run.startedAt ?? 0) / 1000 })),
    },
  ]
}

/** `/metrics`, without the metrics of the agent's process. */
export function agentMetrics(
  node: string,
  sample: NodeStatsSample,
  disks: NodeDiskStats,
): readonly PrometheusMetric[] {
  const containers = containersOf(sample)
  const logs = containers.flatMap(({ labels, run, uid }) => {
    const value = disks.containers.get(run.id)?.logs?.usedBytes
    return value === undefined ? [] : [{ labels: { ...labels, uid }, value }]
  })
  return [
    {
      name: 'kubernetes_build_info',
      help: 'The Kubernetes version that the agent implements.',
      label: 'git_version',
      values: { [KUBERNETES_VERSION]: 1 },
    },
    { name: 'kubelet_node_name', help: "The node's name.", label: 'node', values: { [node]: 1 } },
    { name: 'kubelet_running_pods', help: 'Pods with a ready sandbox.', value: sample.pods.length },
    {
      name: 'kubelet_running_containers',
      help: 'Containers that are running.',
      label: 'container_state',
      values: { running: containers.length },
    },
    {
      name: 'kubelet_container_log_filesystem_used_bytes',
      help: "Bytes that a container's logs take.",
      series: logs,
    },
    ...volumeMetrics(disks),
  ]
}

/** The labels that name a pod. */
export function podLabels({ pod: { metadata } }: PodStatsSample): KubeletMetricLabels {
  return { namespace: metadata.namespace, pod: metadata.name }
}

function containersOf({ pods }: NodeStatsSample) {
  return pods.flatMap((pod) =>
    pod.containers.map((one) => {
      const labels = { container: one.run.name, ...podLabels(pod) }
      return { ...one, labels, uid: pod.pod.metadata.uid }
    }),
  )
}

function usageMetrics(
  noun: string,
  all: readonly {
    readonly labels: KubeletMetricLabels
    readonly reading: CgroupReading | undefined
  }[],
): readonly PrometheusMetric[] {
  const seriesOf = (valueOf: (reading: CgroupReading) => number): readonly MetricSample[] =>
    all.flatMap(({ labels, reading }) => {
      return reading ? [{ labels, value: valueOf(reading), time: reading.time }] : []
    })
  return [
    {
      name: `${noun}_cpu_usage_seconds_total`,
      help: `CPU time of the ${noun}, in seconds.`,
      series: seriesOf(({ cpuNs }) => cpuNs / 1e9),
    },
    {
      name: `${noun}_memory_working_set_bytes`,
      help: `Working set of the ${noun}, in bytes.`,
      series: seriesOf(({ memory }) => memory.workingSet),
    },
  ]
}

/** A claim that several pods use is one series. */
function volumeMetrics({ volumes }: NodeDiskStats): readonly PrometheusMetric[] {
  const claims = new Map<
    string,
    { readonly labels: KubeletMetricLabels; readonly stats: FsStats }
  >()
  for (const stats of [...volumes.values()].flat()) {
    if (stats.pvcRef === undefined) continue
    const { namespace, name } = stats.pvcRef
    claims.set(`${namespace}/${name}`, {
      labels: { namespace, persistentvolumeclaim: name },
      stats,
    })
  }
  return VOLUME_METRICS.map(([suffix, field, what]) => ({
    name: `kubelet_volume_stats_${suffix}`,
    help: `${what} of the file system that holds the volume.`,
    series: [...claims.values()].map(({ labels, stats }) => ({ labels, value: stats[field] })),
  }))
}
