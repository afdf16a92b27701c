import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ImageBlobStore } from './image-blob-store.ts'
import { ImageBlobTempFile, removeOrphans } from './image-blob-temp-file.ts'
import { ImageError } from './image-error.ts'
import { ImageBlobGcPins } from './image-blob-gc-pins.ts'
import { withLock } from './lock.ts'
import { requiredBlobs, type OciManifest } from './manifest.ts'
import { nameIn, repositoryOf, tagOf } from './names.ts'
import {
  ImageRecordStore,
  type StoredImageRecord,
  type StoredImageOrigin,
} from './image-record-store.ts'

/** A manifest with the name to store it under. */
export interface NamedImageManifest {
  readonly name: string
  readonly manifest: OciManifest
}

/**
 * The images of a data directory. Several processes can use it at once: readers take no lock,
 * writers prepare their files without it, and hold it only to rename or delete them.
 */
export class ImageStore {
  readonly blobs: ImageBlobStore
  readonly records: ImageRecordStore
  /** On the same file system as the blobs. */
  readonly temporaryDir: string
  readonly #leases: ImageBlobGcPins
  readonly #lockPath: string

  private constructor(dir: string) {
    this.temporaryDir = join(dir, 'tmp')
    this.blobs = new ImageBlobStore(join(dir, 'blobs'))
    this.records = new ImageRecordStore(join(dir, 'images'), this.temporaryDir)
    this.#leases = new ImageBlobGcPins(join(dir, 'leases'))
    this.#lockPath = join(dir, 'lock')
  }

  /** Opens or creates the store in `dir`. It holds nothing open, and needs no closing. */
  static async open(dir: string): Promise<ImageStore> {
    for (const name of ['tmp', 'blobs', 'images', 'leases']) {
      await mkdir(join(dir, name), { recursive: true, mode: 0o700 })
    }
    const store = new ImageStore(dir)
    await removeOrphans(store.temporaryDir)
    return store
  }

  /** Starts a new blob. The caller discards it in the end. */
  draft(): Promise<ImageBlobTempFile> {
    return ImageBlobTempFile.create(this.temporaryDir)
  }

  /** Stores a blob. If it is part of a push to `repository`, it is kept for its manifest. */
  async addBlob(draft: ImageBlobTempFile, repository?: string): Promise<void> {
    await draft.sync()
    await withLock(this.#lockPath, async () => {
      if (repository !== undefined) await this.#leases.take(repository, draft.digest)
      await this.blobs.add([draft])
    })
  }

  /** Keeps a blob for a push to `repository` that relies on it. False if it is not stored. */
  async keepBlob(digest: string, repository: string): Promise<boolean> {
    if ((await this.blobs.size(digest)) === undefined) return false
    await withLock(this.#lockPath, () => this.#leases.take(repository, digest))
    return (await this.blobs.size(digest)) !== undefined
  }

  /** Stores `content`, and then the images. Pushed images must refer only to stored content. */
  async addImages(
    images: readonly NamedImageManifest[],
    source: StoredImageOrigin,
    content: readonly ImageBlobTempFile[] = [],
  ): Promise<void> {
    const drafts = [...content]
    try {
      for (const { manifest } of images) {
        const draft = await this.draft()
        drafts.push(draft)
        await draft.hashLike(manifest.digest)
        await draft.append(manifest.bytes)
      }
      for (const draft of drafts) await draft.sync()
      await withLock(this.#lockPath, async () => {
        if (source === 'pushed') for (const image of images) await this.#assertComplete(image)
        await this.blobs.add(drafts)
        for (const image of images) await this.#record(image, source)
      })
    } finally {
      for (const draft of drafts) await draft.discard()
    }
  }

  /** Removes these names, and every blob that nothing needs. Returns the bytes freed. */
  removeImages(names: readonly string[]): Promise<number> {
    return withLock(this.#lockPath, async () => {
      for (const name of names) await this.records.remove(name)
      const used = await this.#usedBlobs()
      const leased = await this.#leases.sweep()
      let freed = 0
      for (const digest of await this.blobs.list()) {
        if (!used.has(digest) && !leased.has(digest))
          freed += (await this.blobs.remove(digest)) ?? 0
      }
      return freed
    })
  }

  /** Removes a blob that no image uses. False if it is not stored. */
  removeBlob(digest: string): Promise<boolean> {
    return withLock(this.#lockPath, async () => {
      if ((await this.#usedBlobs()).has(digest)) {
        throw new ImageError('inUse', `an image uses ${digest}: delete its manifest first`)
      }
      return (await this.blobs.remove(digest)) !== undefined
    })
  }

  /** The images of one repository. */
  async imagesIn(repository: string): Promise<readonly StoredImageRecord[]> {
    return (await this.records.list()).filter(({ name }) => repositoryOf(name) === repository)
  }

  async #usedBlobs(): Promise<ReadonlySet<string>> {
    return this.blobs.reachableFrom((await this.records.list()).map(({ digest }) => digest))
  }

  async #assertComplete({ manifest }: NamedImageManifest): Promise<void> {
    for (const { digest, size } of [...manifest.children, ...requiredBlobs(manifest)]) {
      const stored = await this.blobs.size(digest)
      if (stored === undefined) throw new ImageError('incomplete', `${digest} is not uploaded`)
      if (stored !== size) {
        throw new ImageError('manifest', `${digest} has ${stored} bytes, not ${size}`)
      }
    }
  }

  /**
   * A manifest is listed by digest only while no other image of its repository contains it. A
   * pushed referrer always is, so that it outlives a tag or an index that names it.
   */
  async #record({ name, manifest }: NamedImageManifest, source: StoredImageOrigin): Promise<void> {
    const repository = repositoryOf(name)
    const all = await this.imagesIn(repository)
    const isCached = source === 'cached'
    // What the user stored wins over the outside, and never depends on a cached tag.
    if (isCached && all.some((one) => one.name === name && one.source !== source)) return
    const peers = all.filter((one) => (one.source === 'cached') === isCached)
    const isReferrer = source === 'pushed' && manifest.subject !== undefined
    const isContained =
      !isReferrer &&
      tagOf(name) === undefined &&
      (await this.blobs.reachableFrom(peers.map(({ digest }) => digest))).has(manifest.digest)
    const parts = await this.blobs.reachableFrom([manifest.digest])
    if (!isContained) {
      const storedAt = new Date().toISOString()
      const { digest } = manifest
      const names = new Set(isReferrer ? [nameIn(repository, digest), name] : [name])
      for (const one of names) await this.records.put({ name: one, digest, source, storedAt })
      const covered = peers.filter((one) => tagOf(one.name) === undefined && parts.has(one.digest))
      for (const one of covered) {
        const isKept = (await this.blobs.manifest(one.digest))?.subject !== undefined
        if (!isKept && !names.has(one.name)) await this.records.remove(one.name)
      }
    }
    if (source === 'pushed') for (const part of parts) await this.#leases.release(repository, part)
  }
}
