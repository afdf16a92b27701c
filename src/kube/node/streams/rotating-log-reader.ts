import { open, readdir, stat, type FileHandle } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { ifExists } from '../../../os/index.ts'
import { CriLogReader, type CriLogEntry } from './log-file.ts'

/** A file of a log. Its inode identifies it, because rotation changes its name. */
interface RotatedContainerLogFile {
  readonly path: string
  readonly inode: number
  readonly size: number
}

/** Reads a run's log, starting in its newest file and moving on when that is rotated. */
export class RotatingLogReader {
  readonly #path: string
  #tailLines: number | undefined
  #current: { file: FileHandle; inode: number; reader: CriLogReader } | undefined

  constructor(path: string, tailLines: number | undefined) {
    this.#path = path
    this.#tailLines = tailLines
  }

  /** All entries that were written since the last call. */
  async *read(): AsyncGenerator<readonly CriLogEntry[], void, void> {
    for (;;) {
      // The successor is looked up first: once it has content, the present file is complete.
      const next = await this.#successor()
      const reader = this.#current?.reader
      for (let batch = await reader?.next(); batch; batch = await reader?.next()) yield batch
      if (next === undefined) break
      await this.#open(next.path)
    }
    this.#tailLines = undefined
  }

  async close(): Promise<void> {
    await this.#current?.file.close()
  }

  async #open(path: string): Promise<void> {
    const file = await ifExists(open(path))
    if (file === undefined) return
    await this.close()
    this.#current = { file, inode: (await file.stat()).ino, reader: new CriLogReader(file) }
    if (this.#tailLines !== undefined) await this.#current.reader.seekTail(this.#tailLines)
    this.#tailLines = undefined
  }

  async #successor(): Promise<RotatedContainerLogFile | undefined> {
    const live = await generationAt(this.#path)
    const inode = this.#current?.inode
    if (inode === undefined) return live ?? (await this.#rotated()).at(-1)
    if (live?.inode === inode) return undefined
    const all = [...(await this.#rotated()), ...(live === undefined ? [] : [live])]
    // The oldest files are compressed or deleted first. If ours is gone, all that remain are newer.
    return all
      .slice(all.findLastIndex((one) => one.inode === inode) + 1)
      .find(({ size }) => size > 0)
  }

  /** The files `N.log.TIMESTAMP`, oldest first. */
  async #rotated(): Promise<readonly RotatedContainerLogFile[]> {
    const folder = dirname(this.#path)
    const names = (await ifExists(readdir(folder))) ?? []
    const found = names
      .filter((name) => name.startsWith(`${basename(this.#path)}.`) && !/\.(gz|tmp)$/.test(name))
      .toSorted()
      .map((name) => generationAt(join(folder, name)))
    return (await Promise.all(found)).filter((one) => one !== undefined)
  }
}

async function generationAt(path: string): Promise<RotatedContainerLogFile | undefined> {
  const stats = await ifExists(stat(path))
  return stats && { path, inode: stats.ino, size: stats.size }
}
