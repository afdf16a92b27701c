import { bytesToLatin1, type DiskWrite } from '../../../../base/index.ts'
import { decodePointer } from './pointer.ts'
import type { ValueExtent } from './value-folder.ts'

/** A file's size, and how much of it pointers refer to. */
export interface ValueFileLiveBytes {
  readonly file: number
  bytes: number
  liveBytes: number
}

/** Which bytes of a store's files are still needed. It is rebuilt from the pointers at a start. */
export class FileUsage {
  /** The highest file number so far. That file is never removed, so no number is used twice. */
  newest = 0
  readonly #files = new Map<number, ValueFileLiveBytes>()
  /** By latin1 key. */
  readonly #extents = new Map<string, ValueExtent>()

  /** All files but the newest, oldest first. */
  get sealed(): readonly ValueFileLiveBytes[] {
    return [...this.#files.values()].filter(({ file }) => file !== this.newest)
  }

  /** The record of a file, which is created on first use. */
  of(file: number): ValueFileLiveBytes {
    let use = this.#files.get(file)
    if (use === undefined) {
      use = { file, bytes: 0, liveBytes: 0 }
      this.#files.set(file, use)
      this.newest = Math.max(this.newest, file)
    }
    return use
  }

  /** Follows writes as the key-value store gets them. Returns whether any bytes have died. */
  note(stored: readonly DiskWrite[]): boolean {
    let hasFreed = false
    if (this.newest === 0) return false
    for (const write of stored) {
      const extent = write.type === 'put' && !write.trailer ? decodePointer(write.value) : undefined
      if (extent === undefined && this.#extents.size === 0) continue
      const name = bytesToLatin1(write.key)
      const before = this.#extents.get(name)
      if (before !== undefined) {
        this.of(before.file).liveBytes -= before.length
        this.#extents.delete(name)
        hasFreed = true
      }
      if (extent !== undefined) this.add(name, extent)
    }
    return hasFreed
  }

  /** Counts the pointer of a key that had none. */
  add(name: string, extent: ValueExtent): void {
    this.#extents.set(name, extent)
    this.of(extent.file).liveBytes += extent.length
  }

  extentOf(name: string): ValueExtent | undefined {
    return this.#extents.get(name)
  }

  /** Whether the key still points to the extent that {@link livingIn} gave. */
  isCurrent(name: string, extent: ValueExtent): boolean {
    return this.#extents.get(name) === extent
  }

  /** The keys whose values lie in a file, in the file's order. */
  livingIn(file: number): readonly (readonly [name: string, extent: ValueExtent])[] {
    const living: (readonly [string, ValueExtent])[] = []
    this.#extents.forEach((extent, name) => {
      if (extent.file === file) living.push([name, extent])
    })
    return living.toSorted(([, a], [, b]) => a.offset - b.offset)
  }

  forget(file: number): void {
    this.#files.delete(file)
  }
}
