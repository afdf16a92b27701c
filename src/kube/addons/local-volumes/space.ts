// Measures the local volumes of a node, and reports those that are filling up.
import { errorText, sleep } from '../../../base/index.ts'
import { readMountTable } from '../../../os/index.ts'
import { Node, type Pod } from '../../api/generated/core.ts'
import {
  FULL_VOLUMES,
  LOST_POOL,
  fullnessCode,
  NEARLY_FULL_PERCENT,
  type VolumeFullness,
} from '../../api/objects/reports/disk-space.ts'
import { POOLED_PREFIX } from '../../api/objects/local-volumes.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { EventRecorder, warning } from '../../client/event-recorder.ts'
import type { LocalVolumeDiskUsage } from '../../csi-protocol/driver.ts'
import { usedBytes } from './copying.ts'
import { mountsOf, podOf } from './mounts.ts'
import { isPooled } from './names.ts'
import type { LocalVolumeStorage } from './storage.ts'

/** No file system announces the size of a folder, so it is measured again after this time. */
const MEASURE_MS = 30_000
/** The pause is at least this many times as long as the measurement, which reads every inode. */
const REST_FACTOR = 100
/** Growth is counted over this time. */
const GROWTH_MS = 600_000
/** An eviction takes the last measurement rather than wait for a large volume. */
const WAIT_MS = 2000

interface VolumeUsageSample {
  readonly at: number
  readonly bytes: number
}

/** What is known of one volume. */
interface VolumeUsageGauge {
  /** Of the PersistentVolume. Only the path of a mount tells it, if it differs from the id. */
  name: string
  /** The oldest first. Only the last may be older than `GROWTH_MS`. */
  samples: readonly VolumeUsageSample[]
  /** The claim's size, or the quota that the pool enforces. */
  limitBytes: number
  dueAt: number
  measuring?: Promise<void> | undefined
}

/** The sizes of a node's local volumes. */
export class VolumeSpaceMonitor {
  readonly #deps: KubeClientDeps
  readonly #storage: LocalVolumeStorage
  readonly #events: EventRecorder
  readonly #gauges = new Map<string, VolumeUsageGauge>()
  #poolGeneration = ''

  constructor(deps: KubeClientDeps, storage: LocalVolumeStorage) {
    this.#deps = deps
    this.#storage = storage
    this.#events = new EventRecorder(deps, { component: 'kubelet', host: storage.nodeName })
  }

  /**
   * Measures what is due. The Node lists the volumes that fill up, and their pods get Events. It
   * also names a pool that has lost its image.
   */
  async report(node: Node, pods: readonly Pod[]): Promise<void> {
    const { client, clock } = this.#deps
    const volumes = await this.#survey()
    const generation = this.#storage.pool.generation()
    const hasPoolChanged = generation === '' || generation !== this.#poolGeneration
    await this.#storage.pool.commit()
    const full: Record<string, VolumeFullness> = {}
    for (const { id, gauge, podUids } of volumes) {
      const mayHaveChanged = podUids.length > 0 || gauge.samples.length === 0
      const isDue = isPooled(id) ? hasPoolChanged : mayHaveChanged && clock.now() >= gauge.dueAt
      if (isDue) await Promise.race([this.#measure(id, gauge), sleep(clock, WAIT_MS)])
      const fullness = fullnessOf(id, gauge)
      if (fullness === undefined) continue
      full[gauge.name] = fullness
      const users = isDue ? pods.filter(({ metadata }) => podUids.includes(metadata.uid)) : []
      for (const pod of users) this.#events.record(pod, eventOf(gauge.name, fullness))
    }
    this.#poolGeneration = generation
    const annotations = {
      [FULL_VOLUMES]: Object.keys(full).length > 0 ? JSON.stringify(full) : null,
      [LOST_POOL]: this.#storage.pool.lostImage() ?? null,
    }
    const present = node.metadata.annotations ?? {}
    if (Object.entries(annotations).every(([key, text]) => text === (present[key] ?? null))) return
    await client.patch(Node, node.metadata, { metadata: { annotations } })
  }

  /** Measures what the volumes that pods have mounted take from the node's disk. */
  async uses(): Promise<readonly LocalVolumeDiskUsage[]> {
    const mounted = (await this.#survey()).filter(({ podUids }) => podUids.length > 0)
    const plain = mounted.filter(({ id }) => !isPooled(id))
    const measured = Promise.all(plain.map(({ id, gauge }) => this.#measure(id, gauge)))
    await Promise.race([measured, sleep(this.#deps.clock, WAIT_MS)])
    return mounted.map(({ id, podUids, gauge: { name, samples, limitBytes } }) => {
      const sizes = isPooled(id) ? [] : samples.map(({ bytes }) => bytes)
      const used = sizes.at(-1) ?? 0
      const excessBytes = Math.max(0, used - limitBytes)
      const grownBytes = used - Math.min(used, ...sizes)
      return { name, podUids, isOnNodeDisk: !isPooled(id), excessBytes, grownBytes }
    })
  }

  async #survey(): Promise<
    readonly { id: string; gauge: VolumeUsageGauge; podUids: readonly string[] }[]
  > {
    const { volumes } = this.#storage
    const all = new Map(await volumes.list())
    const table = readMountTable()
    for (const id of this.#gauges.keys()) if (!all.has(id)) this.#gauges.delete(id)
    return [...all].map(([id, { capacityBytes }]) => {
      const mounts = mountsOf(table, volumes.dataDir(id))
      const name = id.replace(POOLED_PREFIX, '')
      const gauge = this.#gauges.getOrInsertComputed(id, () => ({
        name,
        samples: [],
        limitBytes: 0,
        dueAt: 0,
      }))
      for (const { point } of mounts)
        gauge.name = /~csi\/(.+)\/mount$/.exec(point)?.[1] ?? gauge.name
      if (!isPooled(id)) gauge.limitBytes = capacityBytes
      return { id, gauge, podUids: mounts.flatMap((mount) => podOf(mount) ?? []) }
    })
  }

  /** Never rejects: a volume may be deleted or moved meanwhile. */
  #measure(id: string, gauge: VolumeUsageGauge): Promise<void> {
    const { clock, log } = this.#deps
    const dir = this.#storage.volumes.dataDir(id)
    const measure = async (): Promise<void> => {
      const at = clock.now()
      const quota = isPooled(id) ? await this.#storage.pool.usageOf(dir) : undefined
      const bytes = quota?.usedBytes ?? (await usedBytes(dir))
      if (Number.isNaN(bytes)) return
      gauge.limitBytes = quota?.limitBytes ?? gauge.limitBytes
      gauge.samples = [...gauge.samples.filter((one) => at - one.at < GROWTH_MS), { at, bytes }]
      gauge.dueAt = clock.now() + Math.max(MEASURE_MS, REST_FACTOR * (clock.now() - at))
    }
    return (gauge.measuring ??= measure()
      .catch((error: unknown) => {
        log.debug('cannot measure a volume', { volume: id, error: errorText(error) })
      })
      .finally(() => (gauge.measuring = undefined)))
  }
}

function fullnessOf(
  id: string,
  { samples, limitBytes }: VolumeUsageGauge,
): VolumeFullness | undefined {
  const bytes = samples.at(-1)?.bytes ?? 0
  const percent = Math.floor((100 * bytes) / limitBytes)
  const isReported = isPooled(id) ? percent >= NEARLY_FULL_PERCENT : bytes > limitBytes
  return isReported ? { percent, capacityBytes: limitBytes, isEnforced: isPooled(id) } : undefined
}

/** Without the size, so that repeats are one Event. */
function eventOf(name: string, fullness: VolumeFullness): ReturnType<typeof warning> {
  const share = fullness.isEnforced ? `${NEARLY_FULL_PERCENT} % of its` : 'its'
  const state = `holds more than ${share} ${fullness.capacityBytes} bytes`
  return warning(fullnessCode(fullness), `the volume ${name} ${state}; expand its claim`)
}
