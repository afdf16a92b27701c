import type { FileHandle } from 'node:fs/promises'

/** The size of one write. */
const WRITE_BYTES = 1024 * 1024
/**
 * The bytes between two syncs; at most twice this is unsynced. A sync waits for all of the disk's
 * pending writes, so one final sync of gigabytes delayed a put on the same disk by 160 ms.
 */
const BEHIND_BYTES = 2 * 1024 * 1024

/** A large file that is written sequentially and synced as it grows. */
export class SyncedWriter {
  readonly #file: FileHandle
  #waiting: Uint8Array[] = []
  #waitingBytes = 0
  #unsyncedBytes = 0
  #syncing: Promise<void> | undefined

  constructor(file: FileHandle) {
    this.#file = file
  }

  /** Appends bytes, which the caller must not change afterwards. */
  async add(bytes: Uint8Array): Promise<void> {
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.length
    if (this.#waitingBytes >= WRITE_BYTES) await this.#write()
  }

  /** Resolves when all is durable. */
  async end(): Promise<void> {
    await this.#write()
    await this.#syncing
    await this.#file.sync()
  }

  async #write(): Promise<void> {
    const { bytesWritten } = await this.#file.writev(this.#waiting)
    if (bytesWritten < this.#waitingBytes) {
      // `writeFile` is the only Node call that continues after a partial write.
      await this.#file.writeFile(Buffer.concat(this.#waiting).subarray(bytesWritten))
    }
    this.#unsyncedBytes += this.#waitingBytes
    this.#waiting = []
    this.#waitingBytes = 0
    if (this.#unsyncedBytes < BEHIND_BYTES) return
    await this.#syncing
    this.#unsyncedBytes = 0
    this.#syncing = this.#file.datasync()
    // The next `await` of it reports a failure.
    this.#syncing.catch(() => {})
  }
}
