import { assert, storedValue } from '../../../../base/index.ts'
import type {
  DiskError,
  DiskScanOptions,
  DiskStoreReadView,
  OrderedKeyValueDb,
  DiskWrite,
  Random,
} from '../../../../base/index.ts'
import type { MemoryStoreImage } from './disk-image.ts'
import type { SimulatedDiskBehavior } from './memory-device.ts'
import { MemoryFolder } from './memory-folder.ts'
import { SortedMemoryMap } from './memory-map.ts'
import { DiskQueue } from './disk-queue.ts'

type MemoryStoreScan = ReturnType<OrderedKeyValueDb['scan']>

/** The number of recent synced batches that `tear` can undo. */
const TEARABLE = 20

/** The contents of one store, which outlive its handles and survive crashes. */
export class MemoryDiskStoreContents {
  readonly map = new SortedMemoryMap()
  readonly folder: MemoryFolder
  readonly #device: SimulatedDiskBehavior
  readonly #queue: DiskQueue
  /** Undo records of the unsynced batches, oldest first. */
  #undo: (readonly DiskWrite[])[] = []
  /** Undo records of the most recent synced batches. */
  #covered: (readonly DiskWrite[])[] = []
  #handle: MemoryDiskStoreHandle | undefined

  constructor(device: SimulatedDiskBehavior, image?: MemoryStoreImage) {
    this.#device = device
    this.folder = new MemoryFolder(device)
    for (const [key, value] of image?.records ?? []) this.map.set(key, value)
    for (const [file, appends] of image?.valueFiles ?? []) this.folder.files.set(file, [...appends])
    this.#queue = new DiskQueue(device.clock, () => device.heldUntil())
  }

  get opened(): boolean {
    return this.#handle !== undefined
  }

  image(): MemoryStoreImage {
    const pinned = this.map.pin()
    const records = [...pinned.slices({})].flat()
    pinned.release()
    const files = this.folder.files.entries()
    return { records, valueFiles: new Map(files.map(([file, appends]) => [file, [...appends]])) }
  }

  open(): OrderedKeyValueDb {
    assert(this.#handle === undefined, 'a store is opened once at a time')
    this.#handle = new MemoryDiskStoreHandle(this, this.#device)
    return this.#handle
  }

  batch(writes: readonly DiskWrite[], sync: boolean): Promise<void> {
    return this.#queue.push(this.#device.writeMs(sync), () => {
      const fault = this.#device.fault(sync)
      // After a failed sync the batch may or may not be durable. The next crash decides.
      if (fault?.code !== 'noSpace') this.#apply(writes)
      if (fault !== undefined) throw fault
      if (sync) this.#cover()
    })
  }

  async close(): Promise<void> {
    await this.#queue.drained()
    this.#handle = undefined
  }

  /** Invalidates the handle and loses a random suffix of the unsynced batches. */
  crash(random: Random): void {
    const kept = random.below(this.#undo.length + this.#queue.length + 1)
    const inFlightDone = Math.max(kept - this.#undo.length, 0)
    while (this.#undo.length > kept) this.#revert(this.#undo.pop() ?? [])
    this.#queue.crash(inFlightDone)
    this.folder.crash(random)
    this.#cover()
    this.#handle?.die()
    this.#handle = undefined
  }

  /** Undoes up to `count` of the newest batches, although they were synced. */
  tear(count: number): void {
    assert(!this.opened, 'a store is closed when its tail is torn')
    const kept = Math.max(this.#covered.length - (count - this.folder.tear(count)), 0)
    for (const undo of this.#covered.splice(kept).toReversed()) this.#revert(undo)
  }

  #cover(): void {
    this.#covered = [...this.#covered, ...this.#undo].slice(-TEARABLE)
    this.#undo = []
  }

  #apply(writes: readonly DiskWrite[]): void {
    const undo: DiskWrite[] = []
    for (const write of writes) {
      const value = write.type === 'put' ? storedValue(write).slice() : undefined
      const before = this.map.set(write.key, value)
      const key = write.key.slice()
      undo.push(before === undefined ? { type: 'del', key } : { type: 'put', key, value: before })
    }
    this.#undo.push(undo)
    this.folder.lateAppends = 0
  }

  #revert(undo: readonly DiskWrite[]): void {
    for (const write of undo.toReversed()) {
      this.map.set(write.key, write.type === 'put' ? write.value : undefined)
    }
  }
}

/** One process's handle on a store. */
class MemoryDiskStoreHandle implements OrderedKeyValueDb {
  readonly #store: MemoryDiskStoreContents
  readonly #device: SimulatedDiskBehavior
  #state: 'open' | 'closed' | 'dead' = 'open'
  #failure: DiskError | undefined
  #closing: Promise<void> | undefined

  constructor(store: MemoryDiskStoreContents, device: SimulatedDiskBehavior) {
    this.#store = store
    this.#device = device
  }

  async batch(writes: readonly DiskWrite[], { sync }: { readonly sync: boolean }): Promise<void> {
    this.#assertOpen()
    if (this.#failure !== undefined) throw this.#failure
    try {
      await this.#store.batch(writes, sync)
    } catch (error) {
      this.#failure ??= error as DiskError
    }
    // Batches queued behind a failed one fail too.
    if (this.#failure !== undefined) throw this.#failure
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen()
    this.#assertRead()
    return this.#store.map.get(key)
  }

  scan(range: DiskScanOptions): MemoryStoreScan {
    this.#assertOpen()
    return this.#scan(range)
  }

  snapshot(): DiskStoreReadView {
    this.#assertOpen()
    const pinned = this.#store.map.pin()
    return {
      scan: (range) => this.#slowly(pinned.slices(range)),
      close: () => Promise.resolve(pinned.release()),
    }
  }

  size(): Promise<number> {
    this.#assertOpen()
    return Promise.resolve(this.#store.map.bytes + this.#store.folder.bytes)
  }

  /** Deleted records take no space here. */
  async compact(): Promise<void> {
    this.#assertOpen()
  }

  /** There are no underlying files to scrub. */
  async *scrubFiles(): AsyncGenerator<never> {}

  /** There is no read cache to release. */
  async releaseMemory(): Promise<void> {
    this.#assertOpen()
  }

  close(): Promise<void> {
    if (this.#closing === undefined) {
      this.#assertOpen()
      this.#state = 'closed'
      this.#closing = this.#store.close()
    }
    return this.#closing
  }

  die(): void {
    this.#state = 'dead'
  }

  async *#scan(range: DiskScanOptions): MemoryStoreScan {
    const pinned = this.#store.map.pin()
    try {
      yield* this.#slowly(pinned.slices(range))
    } finally {
      pinned.release()
    }
  }

  /** Yields each slice in a later event, as a real disk does. */
  async *#slowly<Slice>(slices: Iterable<Slice>): AsyncGenerator<Slice> {
    for (const slice of slices) {
      await new Promise<void>((resolve) => {
        this.#device.clock.defer(() => {
          if (this.#state !== 'dead') resolve()
        })
      })
      this.#assertRead()
      yield slice
    }
  }

  #assertRead(): void {
    const fault = this.#device.readFault()
    if (fault !== undefined) throw fault
  }

  #assertOpen(): void {
    assert(this.#state !== 'dead', 'a handle of before a crash is not used')
    assert(this.#state === 'open', 'a closed store is not used')
  }
}
