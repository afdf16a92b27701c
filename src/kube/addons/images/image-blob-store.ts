import { open, readdir, readFile, rm, stat, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { ifExists, syncPath } from '../../../os/index.ts'
import { algorithmOf, digestFromHex, hexOf, isDigest } from './digest.ts'
import type { ImageBlobTempFile } from './image-blob-temp-file.ts'
import { ImageError } from './image-error.ts'
import { MAX_MANIFEST_BYTES, parseManifest, type OciManifest } from './manifest.ts'

/** A directory of layers, configurations and manifests, each named by its digest. */
export class ImageBlobStore {
  readonly #dir: string

  constructor(dir: string) {
    this.#dir = dir
  }

  /** Opens a blob. It stays readable even if it is deleted meanwhile. */
  open(digest: string): Promise<FileHandle | undefined> {
    return ifExists(open(this.#path(digest)))
  }

  async size(digest: string): Promise<number | undefined> {
    return (await ifExists(stat(this.#path(digest))))?.size
  }

  /** Reads a manifest; undefined if the blob is missing or is something else. */
  async manifest(digest: string): Promise<OciManifest | undefined> {
    if (((await this.size(digest)) ?? Infinity) > MAX_MANIFEST_BYTES) return undefined
    const bytes = await ifExists(readFile(this.#path(digest)))
    try {
      return bytes && parseManifest(bytes, algorithmOf(digest))
    } catch (error) {
      if (error instanceof ImageError) return undefined
      throw error
    }
  }

  /** The digests of these manifests and of all that they refer to, stored or not. */
  async reachableFrom(roots: readonly string[]): Promise<ReadonlySet<string>> {
    const found = new Set(roots)
    for await (const { children, blobs } of this.manifestsFrom(roots)) {
      for (const { digest } of [...children, ...blobs]) found.add(digest)
    }
    return found
  }

  /** Yields these manifests and all that they list, each once, as far as they are stored. */
  async *manifestsFrom(roots: readonly string[]): AsyncGenerator<OciManifest> {
    const digests = new Set(roots)
    for (const digest of digests) {
      const manifest = await this.manifest(digest)
      if (manifest === undefined) continue
      for (const child of manifest.children) digests.add(child.digest)
      yield manifest
    }
  }

  async list(): Promise<readonly string[]> {
    return (await readdir(this.#dir)).map(digestFromHex).filter(isDigest)
  }

  /** Publishes synced drafts under the digests of their content. Needs the store's lock. */
  async add(drafts: readonly ImageBlobTempFile[]): Promise<void> {
    for (const draft of drafts) await draft.moveTo(this.#path(draft.digest))
    await syncPath(this.#dir)
  }

  /** Deletes a blob and returns its size. Needs the store's lock. */
  async remove(digest: string): Promise<number | undefined> {
    const size = await this.size(digest)
    await rm(this.#path(digest), { force: true })
    return size
  }

  #path(digest: string): string {
    return join(this.#dir, hexOf(digest))
  }
}
