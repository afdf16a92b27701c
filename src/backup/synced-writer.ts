import type { FileHandle } from 'node:fs/promises'

/** Bytes that are written at once. */
const WRITE_BYTES = 1024 * 1024
/**
 * Bytes that the disk may be behind, and as many again. A sync waits for all that the disk has to
 * write, whoever wrote it: of gigabytes that are synced at the end, a put of a member on the same
 * disk waits for 160 ms, and it is these bytes that it waits for now.
 */
const BEHIND_BYTES = 2 * 1024 * 1024

/** A long file that is written from front to back, and synced on the way. */
export class SteadyFile {
  readonly #file: FileHandle
  #waiting: Uint8Array[] = []
  #waitingBytes = 0
  #unsyncedBytes = 0
  #syncing: Promise<void> | undefined

  constructor(file: FileHandle) {
    this.#file = file
  }

  /** Adds some bytes, which are the file's from now on. */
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
    // Of Node's ways to write, the only one that goes on after a part of it.
    await this.#file.writeFile(Buffer.concat(this.#waiting))
    this.#unsyncedBytes += this.#waitingBytes
    this.#waiting = []
    this.#waitingBytes = 0
    if (this.#unsyncedBytes < BEHIND_BYTES) return
    await this.#syncing
    this.#unsyncedBytes = 0
    this.#syncing = this.#file.datasync()
    // Whoever waits for it next hears of a failure.
    this.#syncing.catch(() => {})
  }
}
