import { createReadStream } from 'node:fs'
import { open, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { ifExists, makeFolder, syncFolder } from '../../../os/index.ts'
import { SyncedWriter } from '../../snapshot/synced-writer.ts'
import type {
  BackupFileRange,
  BackupFileChunks,
  BackupStorage,
  BackupLocationFile,
  UnfinishedBackupWrite,
} from './place.ts'

/** The suffix of a file that is being written. */
const PART = '.part'
const READ_BYTES = 1024 * 1024

/** A folder of backups. Only the owner may read what is written there. */
export class FolderStorage implements BackupStorage {
  readonly keepsRemoved = false
  readonly #folder: string
  readonly #signal: AbortSignal | undefined

  constructor(folder: string, signal: AbortSignal | undefined) {
    this.#folder = folder
    this.#signal = signal
  }

  locate(name: string): string {
    return join(this.#folder, name)
  }

  async list(): Promise<readonly BackupLocationFile[]> {
    const files: BackupLocationFile[] = []
    for (const name of await readdir(this.#folder)) {
      // Retention may delete a file meanwhile.
      const found = await stat(this.locate(name)).catch(() => undefined)
      if (found?.isFile() !== true || name.endsWith(PART)) continue
      files.push({ name, bytes: found.size, modified: found.mtimeMs })
    }
    return files
  }

  async *read(name: string): AsyncGenerator<Uint8Array, void, void> {
    const options = { highWaterMark: READ_BYTES, signal: this.#signal }
    yield* createReadStream(this.locate(name), options)
  }

  async readPart(name: string, start: number, end: number): Promise<BackupFileRange | undefined> {
    const found = await ifExists(stat(this.locate(name)))
    if (found === undefined) return undefined
    const bytes = Math.min(end, found.size) - start
    if (bytes <= 0) return { bytes: 0, stream: Readable.from([]) }
    const range = { start, end: start + bytes - 1 }
    const options = { ...range, highWaterMark: READ_BYTES, signal: this.#signal }
    return { bytes, stream: createReadStream(this.locate(name), options) }
  }

  async write(name: string, pieces: BackupFileChunks): Promise<void> {
    await makeFolder(this.#folder)
    const part = this.locate(name + PART)
    const file = await open(part, 'wx', 0o600)
    try {
      const writer = new SyncedWriter(file)
      for await (const piece of pieces) await writer.add(piece)
      await writer.end()
      this.#signal?.throwIfAborted()
      await rename(part, this.locate(name))
    } catch (error) {
      await rm(part, { force: true })
      throw error
    } finally {
      await file.close()
    }
    await syncFolder(this.#folder)
  }

  remove(name: string): Promise<void> {
    return rm(this.locate(name), { force: true })
  }

  below(name: string): BackupStorage {
    return new FolderStorage(this.locate(name), this.#signal)
  }

  removeBelow(name: string): Promise<void> {
    return rm(this.locate(name), { recursive: true, force: true })
  }

  async unfinished(): Promise<readonly UnfinishedBackupWrite[]> {
    const parts = (await readdir(this.#folder)).filter((name) => name.endsWith(PART))
    return parts.map((part) => {
      return { name: part.slice(0, -PART.length), discard: () => this.remove(part) }
    })
  }
}
