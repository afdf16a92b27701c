import { readFile } from 'node:fs/promises'
import { posix } from 'node:path'
import type { EntryData } from 'tar'
import { decompressed } from './compression.ts'
import type { ImageBlobTempFile } from './image-blob-temp-file.ts'
import { ImageError } from './image-error.ts'
import { MAX_MANIFEST_BYTES } from './manifest.ts'
import type { ImageStore } from './image-store.ts'
import { tarItems } from './tar-items.ts'

const MAX_ENTRIES = 20_000
const MAX_LINK_DEPTH = 8

/** The files of a tar archive, held as drafts. A path in the archive is only a key of a map. */
export class ImageArchiveFiles {
  readonly #drafts: ImageBlobTempFile[] = []
  /** A string is the target of a link. */
  readonly #byPath = new Map<string, ImageBlobTempFile | string>()

  /** Reads a whole archive in one pass, so that it can come from a pipe. */
  async read(store: ImageStore, input: AsyncIterable<Buffer>): Promise<void> {
    let current: ImageBlobTempFile | undefined
    for await (const item of tarItems(decompressed(input))) {
      if (item instanceof Uint8Array) {
        await current?.append(item)
        continue
      }
      await current?.close()
      current = await this.#begin(store, item)
    }
    await current?.close()
  }

  /** The file at `path`, following links. */
  find(path: string): ImageBlobTempFile | undefined {
    let found = this.#byPath.get(normalize(path))
    for (let depth = 0; typeof found === 'string' && depth < MAX_LINK_DEPTH; depth++) {
      found = this.#byPath.get(found)
    }
    return typeof found === 'string' ? undefined : found
  }

  /** The content of each file that is small enough to be a manifest. */
  async *smallFiles(): AsyncGenerator<Buffer> {
    for (const { path, size } of this.#drafts) {
      if (size <= MAX_MANIFEST_BYTES) yield readFile(path)
    }
  }

  /** Deletes the files that were not moved into the store. */
  async discard(): Promise<void> {
    for (const draft of this.#drafts) await draft.discard()
  }

  async #begin(store: ImageStore, entry: EntryData): Promise<ImageBlobTempFile | undefined> {
    const { type, linkpath = '' } = entry
    const path = normalize(entry.path)
    if (Math.max(this.#byPath.size, this.#drafts.length) >= MAX_ENTRIES) {
      throw new ImageError('archive', `not an image archive: it has over ${MAX_ENTRIES} files`)
    }
    if (type === 'Link') this.#byPath.set(path, normalize(linkpath))
    if (type === 'SymbolicLink') this.#byPath.set(path, posix.resolve(path, '..', linkpath))
    if (type !== 'File' && type !== 'OldFile') return undefined
    const draft = await store.draft()
    this.#drafts.push(draft)
    this.#byPath.set(path, draft)
    return draft
  }
}

/** Reads a manifest or a configuration into memory. */
export async function readSmall(file: ImageBlobTempFile, what: string): Promise<Buffer> {
  if (file.size <= MAX_MANIFEST_BYTES) return readFile(file.path)
  throw new ImageError('archive', `${what} is larger than ${MAX_MANIFEST_BYTES} bytes`)
}

function normalize(path: string): string {
  return posix.resolve('/', path)
}
