import { createHash, randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { open, readdir, rename, rm, stat, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { ifExists, syncPath } from '../../../os/index.ts'
import { algorithmOf } from './digest.ts'

/** A process in another PID namespace looks dead, so its recent files are spared. */
const ORPHAN_AGE_MS = 60_000
/** After this time, a live process with the writer's PID is taken for another one. */
const MAX_AGE_MS = 24 * 3_600_000

/** A temporary file that is hashed while it is written. No reader sees it before `moveTo`. */
export class ImageBlobTempFile {
  readonly path: string
  readonly #file: FileHandle
  #algorithm = 'sha256'
  #hash = createHash(this.#algorithm)
  #size = 0

  private constructor(path: string, file: FileHandle) {
    this.path = path
    this.#file = file
  }

  /** Creates an empty draft in `dir`. */
  static async create(dir: string): Promise<ImageBlobTempFile> {
    const path = temporaryPath(dir)
    return new ImageBlobTempFile(path, await open(path, 'wx'))
  }

  get size(): number {
    return this.#size
  }

  get digest(): string {
    return `${this.#algorithm}:${this.#hash.copy().digest('hex')}`
  }

  /** Changes to the algorithm of `digest`, which reads what is written so far once more. */
  async hashLike(digest: string): Promise<void> {
    const algorithm = algorithmOf(digest)
    if (algorithm === this.#algorithm) return
    const hash = createHash(algorithm)
    for await (const chunk of createReadStream(this.path)) hash.update(chunk as Buffer)
    this.#algorithm = algorithm
    this.#hash = hash
  }

  /** Appends `chunk`. After a failed write, the size and digest still describe the file. */
  async append(chunk: Uint8Array): Promise<void> {
    for (let rest = chunk; rest.length > 0;) {
      const { bytesWritten } = await this.#file.write(rest)
      this.#hash.update(rest.subarray(0, bytesWritten))
      this.#size += bytesWritten
      rest = rest.subarray(bytesWritten)
    }
  }

  /** Ends the writing. */
  close(): Promise<void> {
    return this.#file.close()
  }

  /** Ends the writing, and waits until the content is on the disk. */
  async sync(): Promise<void> {
    await this.close()
    await syncPath(this.path)
  }

  /** Publishes a synced draft atomically. */
  moveTo(path: string): Promise<void> {
    return rename(this.path, path)
  }

  /** Deletes the draft. Does nothing after `moveTo`. */
  async discard(): Promise<void> {
    await this.close()
    await rm(this.path, { force: true })
  }
}

/** A new path in `dir` that {@link removeOrphans} cleans up if this process is killed. */
export function temporaryPath(dir: string): string {
  return join(dir, `${process.pid}-${randomUUID()}`)
}

/** Deletes the temporary files that ended processes have left in `dir`. */
export async function removeOrphans(dir: string): Promise<void> {
  for (const name of await readdir(dir)) {
    const stats = await ifExists(stat(join(dir, name)))
    const limit = isRunning(Number.parseInt(name)) ? MAX_AGE_MS : ORPHAN_AGE_MS
    if (stats === undefined || Date.now() - stats.mtimeMs < limit) continue
    await rm(join(dir, name), { recursive: true, force: true })
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}
