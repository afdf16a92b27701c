import { open, type FileHandle } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import type { ImageBlobTempFile } from '../images/image-blob-temp-file.ts'
import type { ImageStore } from '../images/image-store.ts'
import type { OpenImageBlob } from './send-blob.ts'
import { UpstreamError } from './upstream-registry-client.ts'

const CHUNK_BYTES = 256 * 1024

/**
 * A blob on its way into the store. Readers follow the growing file, each at its own pace. None
 * gets its last byte before the digest is verified, so a damaged blob never looks complete.
 */
export class BlobDownload {
  /** Resolves when the blob is stored. */
  readonly done: Promise<void>
  #size: number | undefined
  #file: FileHandle | undefined
  #written = 0
  #isStored = false
  #progress: PromiseWithResolvers<void> = Promise.withResolvers()
  /** The readers and the download itself. The last of them closes the file. */
  #users = 1

  constructor(store: ImageStore, digest: string, response: Promise<IncomingMessage>) {
    this.done = this.#run(store, digest, response)
    const wake = (): Promise<void> => {
      this.#progress.resolve()
      return this.#leave()
    }
    void this.done.then(wake, wake)
  }

  /** Joins the download. Undefined once the blob is stored, which a blob of unknown size awaits. */
  async open(): Promise<OpenImageBlob | undefined> {
    await this.#until(() => this.#written > 0 && this.#size !== undefined)
    const file = this.#file
    if (this.#isStored || this.#size === undefined || file === undefined) return undefined
    this.#users++
    return {
      size: this.#size,
      read: (start, end) => this.#read(file, start, end),
      close: () => this.#leave(),
    }
  }

  async #run(store: ImageStore, digest: string, pending: Promise<IncomingMessage>): Promise<void> {
    const response = await pending
    const length = response.headers['content-length']
    this.#size = length === undefined ? undefined : Number(length)
    let draft: ImageBlobTempFile | undefined
    try {
      draft = await store.draft()
      await draft.hashLike(digest)
      this.#file = await open(draft.path)
      for await (const chunk of response as AsyncIterable<Buffer>) {
        await draft.append(chunk)
        this.#written = draft.size
        this.#progress.resolve()
        this.#progress = Promise.withResolvers()
      }
      if (draft.digest !== digest) {
        throw new UpstreamError('unreachable', 'the download does not match its digest')
      }
      await store.addBlob(draft)
      this.#isStored = true
    } finally {
      response.destroy()
      await draft?.discard()
    }
  }

  async *#read(file: FileHandle, start: number, end: number): AsyncGenerator<Buffer> {
    const available = (): number => (this.#isStored ? end : Math.min(this.#written, end - 1))
    for (let at = start; at < end;) {
      await this.#until(() => available() > at)
      const buffer = Buffer.allocUnsafe(Math.min(available() - at, CHUNK_BYTES))
      const { bytesRead } = await file.read(buffer, 0, buffer.length, at)
      if (bytesRead === 0) throw new Error('the downloaded file is shorter than announced')
      at += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
  }

  /** Waits for `isReady` or the end of the download, and rejects if the download has failed. */
  async #until(isReady: () => boolean): Promise<void> {
    while (!this.#isStored && !isReady()) {
      const progress = this.#progress
      await progress.promise
      // Only the end resolves the promise without replacing it.
      if (progress === this.#progress) await this.done
    }
  }

  async #leave(): Promise<void> {
    if (--this.#users > 0) return
    const file = this.#file
    this.#file = undefined
    await file?.close()
  }
}
