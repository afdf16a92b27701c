import { readdir, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { digestFromHex, digestOf, hexOf } from './digest.ts'

/** The time that a push has between sending a blob and sending its manifest. */
const LEASE_MS = 3_600_000

/**
 * Protects the blobs of a running push, to which no image refers yet, from garbage collection.
 * A lease is an empty file. All methods need the store's lock.
 */
export class ImageBlobGcPins {
  readonly #dir: string

  constructor(dir: string) {
    this.#dir = dir
  }

  /** Takes or renews a lease. */
  take(repository: string, digest: string): Promise<void> {
    return writeFile(this.#path(repository, digest), '')
  }

  release(repository: string, digest: string): Promise<void> {
    return rm(this.#path(repository, digest), { force: true })
  }

  /** Deletes the expired leases, and returns the digests of the others. */
  async sweep(): Promise<ReadonlySet<string>> {
    const leased = new Set<string>()
    for (const name of await readdir(this.#dir)) {
      const path = join(this.#dir, name)
      if (Date.now() - (await stat(path)).mtimeMs > LEASE_MS) await rm(path)
      else leased.add(digestFromHex(name.slice(0, name.indexOf('-'))))
    }
    return leased
  }

  #path(repository: string, digest: string): string {
    return join(this.#dir, `${hexOf(digest)}-${hexOf(digestOf(repository))}`)
  }
}
