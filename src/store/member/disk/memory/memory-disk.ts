import { DiskError, assert, FaultOverridableValue, showRecords } from '../../../../base/index.ts'
import type {
  Clock,
  MemberDataDisk,
  OrderedKeyValueDb,
  Random,
  DiskRecordVisitor,
} from '../../../../base/index.ts'
import { noteCut } from '../cut-marker.ts'
import { openJournalStore, openValueStore } from '../values/open-values.ts'
import { VALUE_LIMITS, type ValueLimits } from '../values/value-folder.ts'
import { damage, type SimulatedDiskDamageKind } from './damage.ts'
import type { MemoryDiskImage } from './disk-image.ts'
import { DiskQueue } from './disk-queue.ts'
import { MemoryDiskStoreContents } from './memory-store.ts'
import type { SimulatedDiskBehavior } from './memory-device.ts'

const LOG = 'log'

/** A simulated disk's options. Durations are milliseconds, uniform in [min, max). */
export interface MemoryDiskOptions {
  /** A clock that outlives the processes which use the disk. */
  readonly clock: Clock
  readonly random: Random
  /** The duration of an unsynced batch or a metadata read. Default: 0.01 to 0.02. */
  readonly writeMs?: readonly [min: number, max: number]
  /** The duration of a synced batch, file write or removal. Default: 0.5 to 2. */
  readonly syncMs?: readonly [min: number, max: number]
  /** Which values go into files. Default: as on a real disk. */
  readonly valueLimits?: ValueLimits | undefined
}

/**
 * An in-memory disk with simulated latency, which can lose unsynced writes in a crash.
 *
 * A crash invalidates all handles: their pending calls never settle, and new calls fail an
 * assertion. Whatever survives a crash is durable from then on.
 */
export class MemoryDisk implements MemberDataDisk {
  readonly #options: MemoryDiskOptions
  readonly #device: SimulatedDiskBehavior
  readonly #stores = new Map<string, MemoryDiskStoreContents>()
  readonly #files = new Map<string, Uint8Array>()
  readonly #folders = new Set<string>()
  /** Orders file writes and removals. */
  readonly #queue: DiskQueue
  readonly #full = new FaultOverridableValue(false)
  readonly #slowness = new FaultOverridableValue(1)
  #life = 0
  #syncFails = false
  #readFails = false
  #heldUntil = 0
  /** The log's tail was lost, and the log has not been opened since. */
  #isLogTorn = false

  constructor(options: MemoryDiskOptions) {
    this.#options = options
    this.#queue = new DiskQueue(options.clock, () => this.#heldUntil)
    this.#device = {
      clock: options.clock,
      writeMs: (sync) => this.#draw(sync),
      fault: (sync) => this.#fault(sync),
      readFault: () => this.#readFault(),
      heldUntil: () => this.#heldUntil,
    }
  }

  async open(path: string, visit?: DiskRecordVisitor): Promise<OrderedKeyValueDb> {
    checkPath(path)
    await this.#turn()
    const store = this.#stores.get(path) ?? new MemoryDiskStoreContents(this.#device)
    if (store.opened) throw new DiskError('locked', `${path} is open already`)
    // Record the lost end, which the real disk learns from its file END.
    if (path === LOG && (this.#isLogTorn || store.folder.hasZeroedEnd)) await noteCut(this)
    if (path === LOG) this.#isLogTorn = false
    this.#stores.set(path, store)
    this.#makeFolder(path)
    const inner = store.open()
    const source = {
      folder: store.folder.open(path),
      limits: this.#options.valueLimits ?? VALUE_LIMITS,
      openInner: (visitStored?: DiskRecordVisitor) => showRecords(inner, visitStored),
    }
    if (path !== LOG) return openValueStore(source, visit)
    // Only `tearLog` shortens an acknowledged frame, and it has recorded that already.
    const onTorn = async ({ how }: { how: string }) => (how === 'short' ? undefined : noteCut(this))
    return openJournalStore(source, onTorn, visit)
  }

  async exists(path: string): Promise<boolean> {
    checkPath(path)
    await this.#turn()
    return this.#folders.has(path) || this.#files.has(path)
  }

  async list(path: string): Promise<readonly string[]> {
    if (path !== '') checkPath(path)
    await this.#turn()
    const depth = path === '' ? 1 : path.split('/').length + 1
    const under = path === '' ? '' : `${path}/`
    const found = [...this.#folders].filter(
      (folder) => folder.startsWith(under) && folder.split('/').length === depth,
    )
    return found.map((folder) => folder.slice(under.length)).toSorted()
  }

  async remove(path: string): Promise<void> {
    checkPath(path)
    for (const [name, store] of this.#stores) {
      if (!isWithin(name, path) || !store.opened) continue
      throw new DiskError('locked', `${name} is open: not removed`)
    }
    await this.#queue.push(this.#draw(true), () => this.lose(path))
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    checkPath(path)
    await this.#turn()
    return this.#files.get(path)?.slice()
  }

  writeFile(path: string, bytes: Uint8Array): Promise<void> {
    checkPath(path)
    const copy = bytes.slice()
    return this.#queue.push(this.#draw(true), () => {
      const fault = this.#fault(true)
      if (fault !== undefined) throw fault
      const folder = path.split('/').slice(0, -1).join('/')
      if (folder !== '') this.#makeFolder(folder)
      this.#files.set(path, copy)
    })
  }

  async freeBytes(): Promise<number> {
    await this.#turn()
    return this.#full.value ? 0 : Infinity
  }

  /**
   * Simulates a crash. Each store loses a random suffix of its unsynced batches, including those in
   * flight. A random prefix of the pending file writes completes.
   */
  crash(random: Random): void {
    this.#life += 1
    for (const store of this.#stores.values()) store.crash(random)
    this.#queue.crash(random.below(this.#queue.length + 1))
  }

  /** Makes the next sync fail with an I/O error. */
  failNextSync(): void {
    this.#syncFails = true
  }

  /** Makes the next store read fail with an I/O error. */
  failNextRead(): void {
    this.#readFails = true
  }

  /** Blocks all writes for a time, as a device reset or an unreachable network disk does. */
  hang(milliseconds: number): void {
    this.#heldUntil = Math.max(this.#heldUntil, this.#options.clock.now() + milliseconds)
  }

  /** Multiplies latency by `factor` until the returned function is called. */
  slowDown(factor: number): () => void {
    return this.#slowness.change(factor)
  }

  /** Paths of all stores. */
  get stores(): readonly string[] {
    return [...this.#stores.keys()]
  }

  /** Silently corrupts a record or a value file of the store at `path`. Names what it hit. */
  damage(path: string, kind: SimulatedDiskDamageKind, random: Random): string | undefined {
    const store = this.#stores.get(path)
    return store === undefined ? undefined : damage(store, kind, random)
  }

  /** Deletes everything at `path` at once. */
  lose(path: string): void {
    for (const names of [this.#stores, this.#files, this.#folders]) {
      for (const name of names.keys()) if (isWithin(name, path)) names.delete(name)
    }
  }

  /**
   * Drops up to `count` of the log's newest batches, as a zeroed or truncated file tail does. The
   * process must be down.
   */
  tearLog(count: number): void {
    this.#stores.get(LOG)?.tear(count)
    this.#isLogTorn = true
  }

  /** What the disk holds now, with the writes that are not synced yet. */
  image(): MemoryDiskImage {
    const stores = new Map(this.#stores.entries().map(([path, store]) => [path, store.image()]))
    return { stores, files: new Map(this.#files), folders: new Set(this.#folders) }
  }

  /** Replaces the disk with an empty one, or with an image. The process must be down. */
  replace(image?: MemoryDiskImage): void {
    for (const things of [this.#stores, this.#files, this.#folders]) things.clear()
    if (image === undefined) return
    for (const [path, bytes] of image.files) this.#files.set(path, bytes)
    for (const folder of image.folders) this.#folders.add(folder)
    for (const [path, store] of image.stores) {
      this.#stores.set(path, new MemoryDiskStoreContents(this.#device, store))
    }
  }

  /** Ends all faults. Lost data stays lost. */
  recover(): void {
    this.#syncFails = this.#readFails = false
    this.#heldUntil = 0
    this.#full.reset()
    this.#slowness.reset()
  }

  /** Fails all writes with `noSpace` until the returned function is called. Reads still work. */
  fill(): () => void {
    return this.#full.change(true)
  }

  #fault(sync: boolean): DiskError | undefined {
    if (this.#full.value) return new DiskError('noSpace', 'no space left on the simulated disk')
    if (!sync || !this.#syncFails) return undefined
    this.#syncFails = false
    return new DiskError('io', 'the simulated device failed to sync')
  }

  #readFault(): DiskError | undefined {
    if (!this.#readFails) return undefined
    this.#readFails = false
    return new DiskError('io', 'the simulated device failed to read')
  }

  #draw(sync: boolean): number {
    const { random, writeMs = [0.01, 0.02], syncMs = [0.5, 2] } = this.#options
    const [min, max] = sync ? syncMs : writeMs
    return (min + random.next() * (max - min)) * this.#slowness.value
  }

  /** Waits for a metadata read's latency. Never resolves if the process crashes meanwhile. */
  #turn(): Promise<void> {
    const life = this.#life
    return new Promise((resolve) => {
      this.#options.clock.after(this.#draw(false), () => {
        if (life === this.#life) resolve()
      })
    })
  }

  /** Creates a folder and its parents. */
  #makeFolder(path: string): void {
    const parts = path.split('/')
    for (let depth = 1; depth <= parts.length; depth++) {
      this.#folders.add(parts.slice(0, depth).join('/'))
    }
  }
}

function isWithin(name: string, path: string): boolean {
  return name === path || name.startsWith(`${path}/`)
}

function checkPath(path: string): void {
  const parts = path.split('/')
  const plain = parts.every((part) => /^[\w.-]+$/.test(part) && part !== '.' && part !== '..')
  assert(plain, 'a path on a disk is relative, of plain names')
}
