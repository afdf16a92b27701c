import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ifExists, syncPath } from '../../../os/index.ts'
import { digestOf, hexOf } from './digest.ts'
import { ImageBlobTempFile } from './image-blob-temp-file.ts'

/** How an image came into the store. */
export type StoredImageOrigin = 'loaded' | 'pushed' | 'cached' | 'built-in'

/** A name, and the digest of the manifest or index that it stands for. */
export interface StoredImageRecord {
  /** In the form of `storedName`. */
  readonly name: string
  readonly digest: string
  readonly source: StoredImageOrigin
  readonly storedAt: string
}

/** A directory with one JSON file per image. File names are hashes, so names never become paths. */
export class ImageRecordStore {
  readonly #dir: string
  readonly #temporaryDir: string

  constructor(dir: string, temporaryDir: string) {
    this.#dir = dir
    this.#temporaryDir = temporaryDir
  }

  find(name: string): Promise<StoredImageRecord | undefined> {
    return read(this.#path(name))
  }

  /** All records, sorted by name. */
  async list(): Promise<readonly StoredImageRecord[]> {
    const records: StoredImageRecord[] = []
    for (const file of await readdir(this.#dir)) {
      const record = file.endsWith('.json') ? await read(join(this.#dir, file)) : undefined
      if (record !== undefined) records.push(record)
    }
    return records.sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Writes a record atomically and durably. Needs the store's lock. */
  async put(record: StoredImageRecord): Promise<void> {
    const draft = await ImageBlobTempFile.create(this.#temporaryDir)
    try {
      await draft.append(Buffer.from(`${JSON.stringify(record)}\n`))
      await draft.sync()
      await draft.moveTo(this.#path(record.name))
    } finally {
      await draft.discard()
    }
    await syncPath(this.#dir)
  }

  /** Deletes a record durably, so that it cannot outlive its blobs. Needs the store's lock. */
  async remove(name: string): Promise<void> {
    await rm(this.#path(name), { force: true })
    await syncPath(this.#dir)
  }

  #path(name: string): string {
    return join(this.#dir, `${hexOf(digestOf(name))}.json`)
  }
}

async function read(path: string): Promise<StoredImageRecord | undefined> {
  const text = await ifExists(readFile(path, 'utf8'))
  try {
    return text === undefined ? undefined : (JSON.parse(text) as StoredImageRecord)
  } catch (cause) {
    throw new Error(`${path} is damaged: delete it, and load its image again`, { cause })
  }
}
