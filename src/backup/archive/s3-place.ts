import { Readable } from 'node:stream'
import { errorText } from '../../base/index.ts'
import { ArchiveError, readAll } from './place.ts'
import type {
  BackupFileRange,
  BackupFileChunks,
  BackupStorage,
  BackupLocationFile,
  UnfinishedBackupWrite,
} from './place.ts'
import type { S3Address } from './s3-address.ts'
import type { S3Client, S3Request } from './s3-client.ts'
import { elements, textOf } from './s3-xml.ts'

/** Cloudflare R2 wants parts of one size, and S3 takes 10,000 of them: 78 GiB in all. */
const PART_BYTES = 8 * 1024 * 1024
const PARTS_MAX = 10_000
const REMOVALS_AT_ONCE = 8
/** Each bucket of Backblaze B2 has versions. */
const ALWAYS_VERSIONED = /^https?:\/\/[^/]+\.backblazeb2\.com[:/]/

/** Backups under a prefix of a bucket. An upload holds one part in memory. */
export class S3BackupStorage implements BackupStorage {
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
    const files: BackupLocationFile[] = []
    let token = ''
    do {
      const page = token === '' ? {} : { 'continuation-token': token }
      const xml = await this.#askBucket({ 'list-type': '2', prefix, delimiter: '/', ...page })
      if (elements(xml, 'ListBucketResult').length === 0) {
        throw new ArchiveError(
          'refused',
          `${this.#address.bucketUrl} did not return a valid S3 response; check the endpoint`,
        )
      }
      for (const item of elements(xml, 'Contents')) {
        files.push({
          name: textOf(item, 'Key').slice(prefix.length),
          bytes: Number(textOf(item, 'Size')),
          modified: Date.parse(textOf(item, 'LastModified')),
        })
      }
      token = textOf(xml, 'IsTruncated') === 'true' ? textOf(xml, 'NextContinuationToken') : ''
    } while (token !== '')
    return files
  }

  async *read(name: string): AsyncGenerator<Uint8Array, void, void> {
    const response = await this.#client.open(this.#request('GET', name))
    try {
      yield* response
    } catch (cause) {
      const text = `the download of ${this.locate(name)} was interrupted: ${errorText(cause)}`
      throw new ArchiveError('unreachable', text, { cause })
    }
  }

  async readPart(name: string, start: number, end: number): Promise<BackupFileRange | undefined> {
    const last = end === Infinity ? '' : end - 1
    const range = start === 0 && last === '' ? undefined : `bytes=${start}-${last}`
    const request = { ...this.#request('GET', name), range, mayBeMissing: true }
    const stream = await this.#client.open(request)
    if (stream.statusCode === 404) return void stream.resume()
    const length = stream.headers['content-length']
    if (length !== undefined) return { bytes: Number(length), stream }
    const whole = await readAll(stream)
    return { bytes: whole.length, stream: Readable.from([whole]) }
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
    const { headers } = await this.#client.call(request)
    this.keepsRemoved ||=
      headers['x-amz-delete-marker'] === 'true' || ALWAYS_VERSIONED.test(this.#address.bucketUrl)
  }

  below(name: string): BackupStorage {
    const address = { ...this.#address, prefix: `${this.#address.prefix}${name}/` }
    return new S3BackupStorage(this.#client, address, this.#signal)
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
    // rclone answers 404 until the bucket has had an upload in parts.
    const uploads = elements(await this.#askBucket({ uploads: '', prefix }, true), 'Upload')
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
    await this.#client.call({ ...request, query: { uploadId }, signal: undefined })
  }

  async #askBucket(query: Readonly<Record<string, string>>, mayBeMissing = false): Promise<string> {
    const request = { method: 'GET', key: '', query, mayBeMissing, signal: this.#signal } as const
    return (await this.#client.call(request)).xml
  }

  #request(method: S3Request['method'], name: string): S3Request {
    return { method, key: this.#address.prefix + name, signal: this.#signal }
  }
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
