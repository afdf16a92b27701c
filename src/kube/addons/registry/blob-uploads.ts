import { randomUUID } from 'node:crypto'
import type { ImageBlobTempFile } from '../images/image-blob-temp-file.ts'
import type { ImageStore } from '../images/image-store.ts'
import { RegistryError } from './registry-error.ts'

const MAX_UPLOADS = 128
const IDLE_MS = 10 * 60_000

/** Limits of {@link BlobUploads}. */
export interface BlobUploadLimits {
  readonly maxUploads?: number
  /** An upload that receives nothing for this long is removed. */
  readonly uploadIdleMs?: number
}

interface BlobUpload {
  readonly repository: string
  readonly draft: Promise<ImageBlobTempFile>
  readonly expiry: NodeJS.Timeout
  isBusy: boolean
}

/** The blob uploads that are open. They end with the process, and clients then start again. */
export class BlobUploads {
  readonly #store: ImageStore
  readonly #limits: BlobUploadLimits
  readonly #open = new Map<string, BlobUpload>()

  constructor(store: ImageStore, limits: BlobUploadLimits) {
    this.#store = store
    this.#limits = limits
  }

  /** Opens an upload and returns its ID. */
  async start(repository: string): Promise<string> {
    const { maxUploads = MAX_UPLOADS, uploadIdleMs = IDLE_MS } = this.#limits
    if (this.#open.size >= maxUploads) {
      throw new RegistryError('TOOMANYREQUESTS', `too many uploads: ${maxUploads} are already open`)
    }
    const id = randomUUID()
    const expire = (): void => void this.end(id).catch(() => undefined)
    const expiry = setTimeout(expire, uploadIdleMs).unref()
    const draft = this.#store.draft()
    this.#open.set(id, { repository, draft, expiry, isBusy: false })
    await draft.catch(expire)
    return draft.then(() => id)
  }

  /** The bytes that an upload has received. */
  async size(repository: string, id: string): Promise<number> {
    return (await this.#find(repository, id).draft).size
  }

  /** Runs `work` as the only writer of an upload. Each call of `touch` delays the expiry. */
  async write(
    repository: string,
    id: string,
    work: (draft: ImageBlobTempFile, touch: () => void) => Promise<void>,
  ): Promise<void> {
    const upload = this.#find(repository, id)
    if (upload.isBusy) {
      throw new RegistryError('BLOB_UPLOAD_INVALID', 'another request writes to this upload')
    }
    upload.isBusy = true
    upload.expiry.refresh()
    try {
      await work(await upload.draft, () => upload.expiry.refresh())
    } finally {
      upload.isBusy = false
    }
  }

  /** Closes an upload, and deletes its data unless that was stored. */
  async end(id: string): Promise<void> {
    const upload = this.#open.get(id)
    this.#open.delete(id)
    clearTimeout(upload?.expiry)
    await (await upload?.draft)?.discard()
  }

  #find(repository: string, id: string): BlobUpload {
    const upload = this.#open.get(id)
    if (upload?.repository === repository) return upload
    throw new RegistryError('BLOB_UPLOAD_UNKNOWN', 'the upload is unknown or has expired')
  }
}
