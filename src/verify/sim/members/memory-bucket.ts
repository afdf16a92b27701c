import { Readable } from 'node:stream'
import { ArchiveError, readAll } from '../../../store/backup/archive/index.ts'
import type { BackupFileChunks, BackupFileRange } from '../../../store/backup/archive/index.ts'
import type { BackupLocationFile, BackupStorage } from '../../../store/backup/archive/index.ts'

/** Stands between a request and the bucket. It may delay or fail it, before or after its effect. */
export type BucketRequestCarrier = <Result>(effect: () => Result) => Promise<Result>

/** A bucket in memory, whose files are in a map by path. */
export class MemoryBucket implements BackupStorage {
  readonly keepsRemoved = false
  readonly #files: Map<string, Buffer>
  readonly #carry: BucketRequestCarrier
  readonly #prefix: string

  constructor(
    files: Map<string, Buffer>,
    carry: BucketRequestCarrier = async (effect) => effect(),
    prefix = '',
  ) {
    this.#files = files
    this.#carry = carry
    this.#prefix = prefix
  }

  locate(name: string): string {
    return this.#prefix + name
  }

  list(): Promise<readonly BackupLocationFile[]> {
    return this.#carry(() => {
      return [...this.#files].flatMap(([path, { length: bytes }]) => {
        const name = path.slice(this.#prefix.length)
        const isOwn = path.startsWith(this.#prefix) && !name.includes('/')
        return isOwn ? { name, bytes, modified: 0 } : []
      })
    })
  }

  async *read(name: string): AsyncGenerator<Uint8Array, void, void> {
    const bytes = await this.#carry(() => this.#files.get(this.locate(name)))
    if (bytes === undefined) throw new ArchiveError('refused', `${this.locate(name)} is missing`)
    yield bytes
  }

  async readPart(name: string, start: number, end: number): Promise<BackupFileRange | undefined> {
    const part = await this.#carry(() => this.#files.get(this.locate(name))?.subarray(start, end))
    return part && { bytes: part.length, stream: streamOf(part) }
  }

  async write(name: string, pieces: BackupFileChunks): Promise<void> {
    const bytes = await readAll(pieces)
    await this.#carry(() => this.#files.set(this.locate(name), bytes))
  }

  async remove(name: string): Promise<void> {
    await this.#carry(() => this.#files.delete(this.locate(name)))
  }

  async unfinished(): Promise<readonly []> {
    return []
  }

  below(name: string): BackupStorage {
    return new MemoryBucket(this.#files, this.#carry, `${this.locate(name)}/`)
  }

  async removeBelow(name: string): Promise<void> {
    const folder = this.below(name)
    for (const file of await folder.list()) await folder.remove(file.name)
  }
}

/** Node's own iterator waits for ticks, between which the simulator would go on. */
function streamOf(bytes: Buffer): Readable {
  return Object.assign(Readable.from([bytes]), {
    async *[Symbol.asyncIterator]() {
      yield bytes
    },
  })
}
