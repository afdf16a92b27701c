import { statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Pod, Volume } from '../../api/generated/core.ts'
import type { FsStats, VolumeStats } from '../../api/objects/reports/stats-summary.ts'
import { claimNameOf } from '../../api/objects/volumes.ts'
import { timeText } from '../../api/times.ts'
import type { FilesystemUsage } from '../cri/generated/messages.ts'
import { bareId } from '../cri/labels.ts'
import { containerStats, measureTree } from '../upkeep/usage.ts'
import type { NodeStatsDeps } from './parts.ts'
import type { NodeStatsSample } from './sample.ts'

/** Walking directories is slow. The kubelet does it once a minute. */
const FRESH_MS = 30_000
/** A request takes the previous stats rather than wait for a large volume, or one that hangs. */
const WAIT_MS = 2000

/** What a container takes of the disks. */
export interface ContainerDiskUsage {
  readonly rootfs: FsStats | undefined
  readonly logs: FsStats | undefined
}

/** The file systems of a node, its containers by their runs' ids, and its pods' volumes by uid. */
export interface NodeDiskStats {
  readonly nodeFs?: FsStats | undefined
  readonly imageFs?: FsStats | undefined
  readonly containers: ReadonlyMap<string, ContainerDiskUsage>
  readonly volumes: ReadonlyMap<string, readonly VolumeStats[]>
}

/** Measures disks on request, one measurement at a time. */
export class DiskStatsReader {
  readonly #parts: NodeStatsDeps
  #stats: NodeDiskStats = { containers: new Map(), volumes: new Map() }
  #staleAt = -Infinity
  #measuring: Promise<void> | undefined

  constructor(parts: NodeStatsDeps) {
    this.#parts = parts
  }

  /** Measures again if the stats are old, or lack a container of the sample. */
  async of(sample: NodeStatsSample): Promise<NodeDiskStats> {
    const { clock } = this.#parts
    const runs = sample.pods.flatMap(({ containers }) => containers.map(({ run }) => run.id))
    const isComplete = runs.every((id) => this.#stats.containers.has(id))
    if (isComplete && clock.now() < this.#staleAt) return this.#stats
    const measuring = (this.#measuring ??= this.#measure(sample).finally(() => {
      this.#measuring = undefined
    }))
    await new Promise<void>((resolve, reject) => {
      const timer = clock.after(WAIT_MS, resolve)
      measuring.finally(() => timer.cancel()).then(resolve, reject)
    })
    return this.#stats
  }

  async #measure({ pods }: NodeStatsSample): Promise<void> {
    const { cri, runtime, rootDir, clock } = this.#parts
    const stats = await containerStats(cri)
    const [images] = (await cri.call('ImageFsInfo', {}).catch(() => {}))?.imageFilesystems ?? []
    const imageFs = await this.#fileSystem(images?.fsId?.mountpoint)
    const containers = new Map<string, ContainerDiskUsage>()
    const volumes = new Map<string, readonly VolumeStats[]>()
    for (const { pod, containers: running } of pods) {
      for (const { id } of running.map(({ run }) => run)) {
        const log = runtime.logPathOf(id)
        const rootfs = shareOf(imageFs, stats.get(bareId(id))?.writableLayer)
        containers.set(id, { rootfs, logs: await this.#directory(log && dirname(log)) })
      }
      const own = await Promise.all((pod.spec.volumes ?? []).map((one) => this.#volume(pod, one)))
      volumes.set(pod.metadata.uid, own.flat())
    }
    const nodeFs = await this.#fileSystem(rootDir)
    this.#stats = { nodeFs, imageFs: shareOf(imageFs, images), containers, volumes }
    this.#staleAt = clock.now() + FRESH_MS
  }

  async #volume(pod: Pod, volume: Volume): Promise<readonly VolumeStats[]> {
    const { name, emptyDir } = volume
    const { uid, namespace } = pod.metadata
    const claim = claimNameOf(pod, volume)
    if (emptyDir === undefined && claim === undefined) return []
    const path = await this.#parts.volumes.pathOf(uid, name)
    const stats = await (emptyDir ? this.#directory(path) : this.#claim(path))
    const pvcRef = claim === undefined ? undefined : { name: claim, namespace }
    return stats === undefined ? [] : [{ ...stats, name, pvcRef }]
  }

  /** As with the kubelet, a claim without a quota shows the whole file system that it is on. */
  async #claim(path: string | undefined): Promise<FsStats | undefined> {
    // With `/.` a block device fails, rather than show the file system of its device file.
    const whole = await this.#fileSystem(path && `${path}/.`)
    if (path === undefined || whole === undefined) return undefined
    const quota = await this.#parts.quotaAt?.(path).catch(() => undefined)
    if (quota === undefined) return whole
    const { usedBytes, limitBytes: capacityBytes } = quota
    const left = Math.min(capacityBytes - usedBytes, whole.availableBytes ?? Infinity)
    return { ...whole, usedBytes, capacityBytes, availableBytes: Math.max(0, left) }
  }

  async #directory(path: string | undefined): Promise<FsStats | undefined> {
    const whole = await this.#fileSystem(path)
    if (path === undefined || whole === undefined) return undefined
    const { disk, inodes } = await measureTree(path)
    return { ...whole, usedBytes: disk, inodesUsed: inodes }
  }

  async #fileSystem(path: string | undefined): Promise<FsStats | undefined> {
    const found = path ? await statfs(path).catch(() => undefined) : undefined
    if (found === undefined) return undefined
    const { bsize, blocks, bfree, bavail, files, ffree } = found
    return {
      time: timeText(this.#parts.clock.wallTime()),
      availableBytes: bavail * bsize,
      capacityBytes: blocks * bsize,
      usedBytes: (blocks - bfree) * bsize,
      inodesFree: ffree,
      inodes: files,
      inodesUsed: files - ffree,
    }
  }
}

function shareOf(
  whole: FsStats | undefined,
  usage: FilesystemUsage | undefined,
): FsStats | undefined {
  const usedBytes = usage?.usedBytes?.value ?? 0
  return whole && { ...whole, usedBytes, inodesUsed: usage?.inodesUsed?.value ?? 0 }
}
