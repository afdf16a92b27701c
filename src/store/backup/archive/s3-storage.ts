import { ArchiveError } from './place.ts'
import type {
  BackupFileRange,
  BackupFileChunks,
  BackupStorage,
  BackupLocationFile,
  UnfinishedBackupWrite,
} from './place.ts'
import type { S3Address } from './s3-address.ts'
import { isMissing, type S3Client, type S3Request } from './s3-client.ts'
import { elements, textOf } from './s3-xml.ts'

/** Cloudflare R2 wants parts of one size, and S3 takes 10,000 of them: 78 GiB in all. */
const PART_BYTES = 8 * 1024 * 1024
const PARTS_MAX = 10_000
const REMOVALS_AT_ONCE = 8
/** Each bucket of Backblaze B2 has versions. */
const ALWAYS_VERSIONED = /^https?:\/\/[^/]+\.backblazeb2\.com[:/]/

type S3Query = NonNullable<S3Request['query']>

/** Backups under a prefix of a bucket. An upload holds one part in memory. */
export class S3Storage implements BackupStorage {
  keepsRemoved = false
  readonly #client: S3Client
  readonly #address: S3Address
  readonly #signal: AbortSignal | undefined

  constructor(client: S3Client, address: S3Address, signal: AbortSignal | undefined) {
    this.#client = client
    this.#address = address
    this.#signal = signal
  }

  locate(name: string): string {
    return `s3://${this.#address.bucket}/${this.#address.prefix}${name}`
  }

  async list(): Promise<readonly BackupLocationFile[]> {
    const { prefix } = this.#address
    const files = new Map<string, BackupLocationFile>()
    const query = { prefix, delimiter: '/' }
    for await (const xml of this.#pages(query, { 'list-type': '2' }, nextObjectsPage)) {
      if (elements(xml, 'ListBucketResult').length === 0) {
        throw new ArchiveError(
          'refused',
          `${this.#address.bucketUrl} did not return a valid S3 response; check the endpoint`,
        )
      }
      for (const item of elements(xml, 'Contents')) {
        const name = textOf(item, 'Key').slice(prefix.length)
        const bytes = Number(textOf(item, 'Size'))
        files.set(name, { name, bytes, modified: Date.parse(textOf(item, 'LastModified')) })
      }
    }
    return [...files.values()]
  }

  async *read(name: string): AsyncGenerator<Uint8Array, void, void> {
    yield* (await this.#client.download(this.#request('GET', name), 0, Infinity)).stream
  }

  readPart(name: string, start: number, end: number): Promise<BackupFileRange | undefined> {
    return this.#client.download(this.#request('GET', name), start, end).catch(unlessMissing)
  }

  /** A file below the size of a part takes one request. */
  async write(name: string, pieces: BackupFileChunks): Promise<void> {
    const put = this.#request('PUT', name)
    const post = this.#request('POST', name)
    let uploadId: string | undefined
    const parts: string[] = []
    try {
      for await (const body of inParts(pieces)) {
        if (uploadId === undefined && body.length < PART_BYTES) {
          await this.#client.call({ ...put, body })
          return
        }
        uploadId ??= await this.#beginUpload(post)
        if (parts.length === PARTS_MAX) {
          throw new ArchiveError('refused', `${this.locate(name)} would be larger than 78 GiB`)
        }
        const partNumber = String(parts.length + 1)
        const sent = await this.#client.call({ ...put, query: { partNumber, uploadId }, body })
        const { etag = '' } = sent.headers
        parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag></Part>`)
      }
      const xml = `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`
      const query = { uploadId: uploadId ?? '' }
      await this.#client.call({ ...post, query, body: Buffer.from(xml) })
    } catch (error) {
      // If this fails too, the next good backup finds the upload through `unfinished`.
      if (uploadId !== undefined) await this.#abortUpload(name, uploadId).catch(() => undefined)
      throw error
    }
  }

  async remove(name: string): Promise<void> {
    const request = { ...this.#request('DELETE', name), signal: undefined }
    // Amazon answers 204 for a missing object, and Google 404.
    const response = await this.#client.call(request).catch(unlessMissing)
    this.keepsRemoved ||=
      response?.headers['x-amz-delete-marker'] === 'true' ||
      ALWAYS_VERSIONED.test(this.#address.bucketUrl)
  }

  below(name: string): BackupStorage {
    const address = { ...this.#address, prefix: `${this.#address.prefix}${name}/` }
    return new S3Storage(this.#client, address, this.#signal)
  }

  async removeBelow(name: string): Promise<void> {
    const folder = this.below(name)
    const names = (await folder.list()).map((file) => file.name).values()
    const removeNext = async (): Promise<void> => {
      for (const file of names) await folder.remove(file)
    }
    await Promise.all(Array.from({ length: REMOVALS_AT_ONCE }, removeNext))
  }

  async unfinished(): Promise<readonly UnfinishedBackupWrite[]> {
    const { prefix } = this.#address
    const uploads: string[] = []
    try {
      for await (const xml of this.#pages({ uploads: '', prefix }, {}, nextUploadsPage)) {
        uploads.push(...elements(xml, 'Upload'))
      }
    } catch (error) {
      // rclone answers 404 until the bucket has had an upload in parts.
      unlessMissing(error)
    }
    return uploads.map((upload) => {
      const name = textOf(upload, 'Key').slice(prefix.length)
      return { name, discard: () => this.#abortUpload(name, textOf(upload, 'UploadId')) }
    })
  }

  async #beginUpload(post: S3Request): Promise<string> {
    return textOf((await this.#client.call({ ...post, query: { uploads: '' } })).xml, 'UploadId')
  }

  /** Like `remove`, it ignores the signal, since it cleans up after that has aborted. */
  async #abortUpload(name: string, uploadId: string): Promise<void> {
    const request = this.#request('DELETE', name)
    await this.#client
      .call({ ...request, query: { uploadId }, signal: undefined })
      .catch(unlessMissing)
  }

  /** Yields each page of a listing. Throws rather than end before the last one. */
  async *#pages(
    query: S3Query,
    first: S3Query,
    nextAfter: (xml: string) => S3Query,
  ): AsyncGenerator<string, void, void> {
    const asked = new Set<string>()
    for (let page = first; !asked.has(JSON.stringify(page));) {
      asked.add(JSON.stringify(page))
      const request = { ...this.#request('GET', ''), key: '', query: { ...page, ...query } }
      const { xml } = await this.#client.call(request)
      yield xml
      if (textOf(xml, 'IsTruncated').toLowerCase() !== 'true') return
      page = nextAfter(xml)
    }
    const text = `the server cuts the listing of ${this.locate('')} short, and does not continue it`
    throw new ArchiveError('refused', text)
  }

  #request(method: S3Request['method'], name: string): S3Request {
    return { method, key: this.#address.prefix + name, signal: this.#signal }
  }
}

/**
 * A server that knows only the first version of ListObjects sends no token. That version goes on
 * after `NextMarker`, or else after the last key.
 */
function nextObjectsPage(xml: string): S3Query {
  const token = textOf(xml, 'NextContinuationToken')
  if (token !== '') return { 'list-type': '2', 'continuation-token': token }
  const last = elements(xml, 'Contents').at(-1) ?? ''
  return { marker: textOf(xml, 'NextMarker') || textOf(last, 'Key') }
}

function nextUploadsPage(xml: string): S3Query {
  return {
    'key-marker': textOf(xml, 'NextKeyMarker'),
    'upload-id-marker': textOf(xml, 'NextUploadIdMarker'),
  }
}

function unlessMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error
}

/** Yields at least one part. Parts share a buffer, so each is valid until the next is asked for. */
async function* inParts(pieces: BackupFileChunks): AsyncGenerator<Uint8Array, void, void> {
  const part = Buffer.allocUnsafe(PART_BYTES)
  let used = 0
  let count = 0
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length;) {
      const taken = piece.subarray(at, at + part.length - used)
      part.set(taken, used)
      used += taken.length
      at += taken.length
      if (used < part.length) break
      yield part
      used = 0
      count += 1
    }
  }
  if (used > 0 || count === 0) yield part.subarray(0, used)
}
