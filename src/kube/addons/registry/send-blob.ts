import { pipeline } from 'node:stream/promises'
import type { ImageBlobStore } from '../images/image-blob-store.ts'
import type { RegistryHttpExchange } from './exchange.ts'
import { RegistryError } from './registry-error.ts'

/** A blob that is open for reading. */
export interface OpenImageBlob {
  readonly size: number
  /** The bytes from `start` up to, but without, `end`. */
  read(start: number, end: number): AsyncIterable<Buffer>
  close(): Promise<void>
}

/** Opens a blob of the store. */
export async function openStored(
  blobs: ImageBlobStore,
  digest: string,
): Promise<OpenImageBlob | undefined> {
  const file = await blobs.open(digest)
  if (file === undefined) return undefined
  return {
    size: (await file.stat()).size,
    read: (start, end) => file.createReadStream({ start, end: end - 1, highWaterMark: 256 * 1024 }),
    close: () => file.close(),
  }
}

/** The headers that describe a blob, or `length` bytes of it. */
export function blobHeaders(digest: string, length: number): Record<string, string | number> {
  return {
    'content-type': 'application/octet-stream',
    'content-length': length,
    'docker-content-digest': digest,
    'accept-ranges': 'bytes',
  }
}

/** Answers a GET with a blob or the requested range of it, and closes the blob. */
export async function sendBlob(
  exchange: RegistryHttpExchange,
  digest: string,
  blob: OpenImageBlob,
): Promise<void> {
  const { request, response } = exchange
  try {
    const range = parseRange(request.headers.range, blob.size)
    const { start, end } = range ?? { start: 0, end: blob.size }
    if (range !== undefined) {
      const isEmpty = start >= end
      const bytes = isEmpty ? '*' : `${start}-${end - 1}`
      response.setHeader('content-range', `bytes ${bytes}/${blob.size}`)
      if (isEmpty) throw new RegistryError('SIZE_INVALID', 'the range is outside the blob', 416)
    }
    response.writeHead(range === undefined ? 200 : 206, blobHeaders(digest, end - start))
    if (start === end) response.end()
    else await pipeline(blob.read(start, end), response)
  } finally {
    await blob.close()
  }
}

/** HTTP allows a server to ignore a header that is malformed or has several ranges. */
function parseRange(
  header: string | undefined,
  size: number,
): { start: number; end: number } | undefined {
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(header ?? '') ?? []
  if (first === '' && last === '') return undefined
  if (first === '') return { start: Math.max(size - Number(last), 0), end: size }
  return { start: Number(first), end: last === '' ? size : Math.min(Number(last) + 1, size) }
}
