import { errorText, sleep, unlessThrown } from '../../../base/index.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { DiskFillingPodDetector, type DiskHeadroom } from './disk-filling-pod-detector.ts'
import { NodeEvictionManager, pressureOf } from './node-eviction-manager.ts'
import { bytesToFree } from './image-choice.ts'
import { ImageGcManager } from './image-keeper.ts'
import { rotateLog } from './log-rotation.ts'
import { diskLevels, memoryLeftIn, memoryLevel } from './machine.ts'
import type { NodeHousekeepingDeps } from './parts.ts'
import { leastOf, shortagesOf, type EvictionSignal } from './thresholds.ts'

/** The kubelet's intervals. */
const INTERVAL_MS = 10_000
const IMAGE_INTERVAL_MS = 300_000
/** Between rounds, the disk is looked at before a writer of this speed could fill it. */
const FAST_BYTES_PER_MS = 1e6
const LOOK_MS_MIN = 1000

/**
 * The tasks of a real node that no event announces: eviction, image collection and log rotation.
 * Without a shortage or a storage limit, a round reads a few files and does not call the runtime.
 */
export class NodeHousekeeping {
  readonly #parts: NodeHousekeepingDeps
  readonly #images: ImageGcManager
  readonly #evictor: NodeEvictionManager
  readonly #diskWatch: DiskFillingPodDetector
  /** The tasks whose last round failed, which has been logged. */
  readonly #failing = new Set<string>()
  #rotation: Promise<void> | undefined
  #imagesDueAt = -Infinity
  #imagesInUse = ''
  #wasDiskShort = false

  constructor(parts: NodeHousekeepingDeps) {
    this.#parts = parts
    this.#images = new ImageGcManager(parts)
    this.#evictor = new NodeEvictionManager(parts)
    this.#diskWatch = new DiskFillingPodDetector(parts)
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    while (!this.#parts.signal.aborted) {
      await this.round()
      await this.#pause().catch(() => undefined)
    }
  }

  /** The rotation of logs that a round has begun, until it is over. */
  get rotation(): Promise<void> | undefined {
    return this.#rotation
  }

  /** Does each task once. Never rejects. */
  async round(): Promise<void> {
    // Compressing a flooded log takes long, and eviction must not wait for it.
    this.#rotation ??= this.#attempt('rotate logs', () => this.#rotateLogs()).finally(() => {
      this.#rotation = undefined
    })
    await this.#attempt('collect images', () => this.#keepImages())
    await this.#attempt('check for eviction', () => this.#relieve())
    await this.#attempt('find what fills the disk', () => this.#diskWatch.check(this.#diskRoom()))
  }

  /** Ends early if the disk fills fast. A whole interval could cost the store its last room. */
  async #pause(): Promise<void> {
    const { clock, signal } = this.#parts
    const end = clock.now() + INTERVAL_MS
    const room = (): DiskHeadroom | undefined => unlessThrown(() => this.#diskRoom())
    const { headroom = Infinity, available = 0 } = room() ?? {}
    const allowed = Math.max(headroom / 3, available / 20)
    for (let lost = 0; clock.now() < end && lost <= allowed;) {
      const safeMs = Math.max(LOOK_MS_MIN, (headroom - lost) / FAST_BYTES_PER_MS)
      await sleep(clock, Math.min(safeMs, end - clock.now()), signal)
      lost = available - (room()?.available ?? available)
    }
  }

  #diskRoom(): DiskHeadroom {
    const { rootDir, thresholds } = this.#parts
    const roomOf = (dir: string, signal: EvictionSignal): DiskHeadroom => {
      const { available, capacity } = diskLevels(dir).bytes
      return {
        available,
        capacity,
        headroom: available - leastOf(thresholds.get(signal), capacity),
      }
    }
    const nodeFs = roomOf(rootDir, 'nodefs.available')
    const imageFs = roomOf(this.#images.dir, 'imagefs.available')
    return nodeFs.headroom < imageFs.headroom ? nodeFs : imageFs
  }

  async #attempt(task: string, work: () => Promise<void>): Promise<void> {
    const { log, signal } = this.#parts
    try {
      await work()
      this.#failing.delete(task)
    } catch (error) {
      if (this.#failing.has(task) || signal.aborted) return
      this.#failing.add(task)
      log.warn(`cannot ${task}; retrying`, { error: errorText(error) })
    }
  }

  async #rotateLogs(): Promise<void> {
    const { pods, runtime } = this.#parts
    const rotations = pods
      .pods()
      .filter((pod) => !isTerminal(pod))
      .map(async ({ metadata }) => {
        for (const { id, state } of (await runtime.podState(metadata.uid)).runs) {
          const path = state === 'running' ? runtime.logPathOf(id) : undefined
          if (path) await rotateLog(this.#parts, id, path)
        }
      })
    await Promise.all(rotations)
  }

  /** The list is read again when the pods' images change, since a pull may have added one. */
  async #keepImages(): Promise<void> {
    const { pods, clock, imagePolicy } = this.#parts
    const statuses = pods.pods().flatMap(({ status }) => status.containerStatuses ?? [])
    const inUse = [...new Set(statuses.map(({ imageID }) => imageID))].toSorted().join()
    if (inUse === this.#imagesInUse && clock.now() < this.#imagesDueAt) return
    await this.#images.refresh()
    const bytes = bytesToFree(diskLevels(this.#images.dir).bytes, imagePolicy)
    if (bytes > 0) await this.#images.free(bytes)
    this.#imagesInUse = inUse
    this.#imagesDueAt = clock.now() + IMAGE_INTERVAL_MS
  }

  async #relieve(): Promise<void> {
    const { rootDir, declaredMemory, limitedCgroup, thresholds, soft } = this.#parts
    const nodeFs = diskLevels(rootDir)
    const imageFs = diskLevels(this.#images.dir)
    const { capacity, available } = memoryLevel(declaredMemory)
    const forPods = limitedCgroup === undefined ? Infinity : memoryLeftIn(limitedCgroup)
    const levels = {
      'memory.available': { capacity, available: Math.min(available, forPods) },
      'nodefs.available': nodeFs.bytes,
      'nodefs.inodesFree': nodeFs.inodes,
      'imagefs.available': imageFs.bytes,
      'imagefs.inodesFree': imageFs.inodes,
    }
    const hard = shortagesOf(thresholds, levels)
    const mild = soft === undefined ? [] : shortagesOf(soft.thresholds, levels)
    this.#evictor.report([...hard, ...mild])
    const [first] = [...hard, ...this.#evictor.overdue(mild)]
    // No await may come between the levels and this question: a victim could be released in it.
    const awaitsRelief = first !== undefined && this.#evictor.awaitsRelief(first)
    // Unused images go before any pod. The next round shows whether that was enough.
    const isDisk = first !== undefined && pressureOf(first) === 'DiskPressure'
    const hasFreed = isDisk && (await this.#images.free(Infinity).catch(() => false))
    // So do the volumes of deleted claims.
    const mayBeFreed = isDisk && !this.#wasDiskShort && this.#parts.hasErasable?.()
    this.#wasDiskShort = isDisk
    const shortage = hasFreed || mayBeFreed || awaitsRelief ? undefined : first
    for (const { asCulprit } of await this.#evictor.evict(shortage)) {
      if (asCulprit !== undefined) this.#diskWatch.name(asCulprit)
    }
  }
}
