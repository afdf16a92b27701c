import type {
  CgroupStats,
  FsStats,
  NetworkStats,
  PodStats,
  StatsSummary,
} from '../../api/objects/reports/stats-summary.ts'
import { timeText } from '../../api/times.ts'
import type { CpuRates } from './cpu-rates.ts'
import type { NodeDiskStats } from './disk-stats-reader.ts'
import type { InterfaceCounters } from './network.ts'
import type { PodStatsSample, CgroupReading, NodeStatsSample } from './sample.ts'

/** What a summary is made of. Without disks and links it has only CPU and memory. */
export interface StatsSummarySources {
  readonly nodeName: string
  /** The node's memory, in bytes. */
  readonly memory: number | undefined
  readonly rates: Pick<CpuRates, 'of'>
  readonly disks?: NodeDiskStats
  /** The interfaces of a pod, or else of the node. */
  readonly linksOf?: (pod?: PodStatsSample) => readonly InterfaceCounters[]
}

/** `/stats/summary`. */
export function summaryOf(sample: NodeStatsSample, sources: StatsSummarySources): StatsSummary {
  const { nodeName, memory, disks, linksOf } = sources
  const node = {
    nodeName,
    ...cgroupStats(sample.reading, sources, memory),
    network: networkStats(linksOf?.(), sample.time),
    fs: disks?.nodeFs,
    runtime: disks?.imageFs && { imageFs: disks.imageFs },
  }
  return { node, pods: sample.pods.map((pod) => podStats(pod, sources, sample.time)) }
}

function podStats(sample: PodStatsSample, sources: StatsSummarySources, time: number): PodStats {
  const { disks, linksOf } = sources
  const { metadata, spec, status } = sample.pod
  const { name, namespace, uid } = metadata
  const containers = sample.containers.map(({ run, reading }) => ({
    name: run.name,
    startTime: timeText(run.startedAt ?? time),
    ...cgroupStats(reading, sources),
    ...disks?.containers.get(run.id),
  }))
  const volume = disks?.volumes.get(uid)
  const onDisk = (spec.volumes ?? []).filter(({ emptyDir }) => emptyDir && !emptyDir.medium)
  const ephemeral = [
    ...containers.flatMap(({ rootfs, logs }) => [rootfs, logs]),
    ...onDisk.map((one) => volume?.find((stats) => stats.name === one.name)),
  ]
  return {
    podRef: { name, namespace, uid },
    startTime: status.startTime,
    containers,
    ...cgroupStats(sample.reading, sources),
    network: networkStats(linksOf?.(sample), time),
    volume,
    'ephemeral-storage': disks?.nodeFs && sumOn(disks.nodeFs, ephemeral),
  }
}

function cgroupStats(
  reading: CgroupReading | undefined,
  { rates }: StatsSummarySources,
  limit = reading?.memory.limit,
): CgroupStats {
  if (reading === undefined) return {}
  const time = timeText(reading.time)
  const { nanoCores: usageNanoCores, windowMs } = rates.of(reading) ?? {}
  const { usage, workingSet, rss, pageFaults, majorPageFaults } = reading.memory
  return {
    cpu: { time, usageNanoCores, usageCoreNanoSeconds: reading.cpuNs, windowMs },
    memory: {
      time,
      availableBytes: limit && Math.max(0, limit - workingSet),
      usageBytes: usage,
      workingSetBytes: workingSet,
      rssBytes: rss,
      pageFaults,
      majorPageFaults,
    },
  }
}

function networkStats(
  links: readonly InterfaceCounters[] = [],
  time: number,
): NetworkStats | undefined {
  const interfaces = links.map(({ name, receive, transmit }) => ({
    name,
    rxBytes: receive.bytes,
    rxErrors: receive.errors,
    txBytes: transmit.bytes,
    txErrors: transmit.errors,
  }))
  return interfaces[0] && { time: timeText(time), ...interfaces[0], interfaces }
}

function sumOn(whole: FsStats, parts: readonly (FsStats | undefined)[]): FsStats {
  const sum = (field: 'usedBytes' | 'inodesUsed'): number =>
    parts.reduce((total, part) => total + (part?.[field] ?? 0), 0)
  return { ...whole, usedBytes: sum('usedBytes'), inodesUsed: sum('inodesUsed') }
}
