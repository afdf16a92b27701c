import {
  showRecords,
  type MemberDataDisk,
  type DiskStoreReadView,
  type OrderedKeyValueDb,
  type DiskRecordVisitor,
} from '../../base/index.ts'
import type { SimProcessRun } from './sim-process-run.ts'

type DiskScanSlices = ReturnType<OrderedKeyValueDb['scan']>

/**
 * A disk as one run of a process sees it. Results are delivered only while the process is alive and
 * not paused, and a process that has ended cannot write.
 */
export class SimProcessDisk implements MemberDataDisk {
  readonly #disk: MemberDataDisk
  readonly #life: SimProcessRun

  constructor(disk: MemberDataDisk, life: SimProcessRun) {
    this.#disk = disk
    this.#life = life
  }

  async open(path: string, visit?: DiskRecordVisitor): Promise<OrderedKeyValueDb> {
    // Visit the records through this wrapper, so that the scan stops if the process ends.
    return showRecords(this.#store(await this.#ask(() => this.#disk.open(path))), visit)
  }

  exists(path: string): Promise<boolean> {
    return this.#ask(() => this.#disk.exists(path))
  }

  list(path: string): Promise<readonly string[]> {
    return this.#ask(() => this.#disk.list(path))
  }

  remove(path: string): Promise<void> {
    return this.#ask(() => this.#disk.remove(path))
  }

  readFile(path: string): Promise<Uint8Array | undefined> {
    return this.#ask(() => this.#disk.readFile(path))
  }

  writeFile(path: string, bytes: Uint8Array): Promise<void> {
    return this.#ask(() => this.#disk.writeFile(path, bytes))
  }

  freeBytes(): Promise<number> {
    return this.#ask(() => this.#disk.freeBytes())
  }

  #store(store: OrderedKeyValueDb): OrderedKeyValueDb {
    return {
      batch: (writes, options) => this.#ask(() => store.batch(writes, options)),
      get: (key) => store.get(key),
      partsOf: (key) => store.partsOf?.(key),
      scan: (range) => this.#scan(store.scan(range)),
      snapshot: () => this.#snapshot(store.snapshot()),
      size: () => this.#ask(() => store.size()),
      compact: (range) => this.#ask(() => store.compact(range)),
      releaseMemory: () => this.#ask(() => store.releaseMemory()),
      scrubFiles: () => store.scrubFiles(),
      close: () => this.#ask(() => store.close()),
    }
  }

  #snapshot(snapshot: DiskStoreReadView): DiskStoreReadView {
    return {
      scan: (range) => this.#scan(snapshot.scan(range)),
      close: () => this.#ask(() => snapshot.close()),
    }
  }

  async *#scan(slices: DiskScanSlices): DiskScanSlices {
    const source = slices[Symbol.asyncIterator]()
    try {
      for (;;) {
        const { done, value } = await this.#ask(() => source.next())
        if (done === true) return
        yield value
      }
    } finally {
      await source.return?.()
    }
  }

  /** Runs a disk call, which never settles if the process has ended. */
  #ask<Answer>(act: () => Promise<Answer>): Promise<Answer> {
    return new Promise((resolve, reject) => {
      if (!this.#life.alive) return
      act().then(
        (answer) => this.#life.run(() => resolve(answer)),
        (error: unknown) => this.#life.run(() => reject(error)),
      )
    })
  }
}
