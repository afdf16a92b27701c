import { ALGORITHMS, isDigest } from '../images/digest.ts'
import type { ImageBlobTempFile } from '../images/image-blob-temp-file.ts'
import type { ImageStore } from '../images/image-store.ts'
import { bodyOf, checkedDigest, sendStatus, type RegistryHttpExchange } from './exchange.ts'
import { RegistryError } from './registry-error.ts'
import type { ParsedRegistryRequestPath } from './route.ts'
import type { BlobUploads } from './blob-uploads.ts'

/** Where pushed blobs go. */
export interface BlobPushTarget {
  readonly store: ImageStore
  readonly uploads: BlobUploads
}

/** POST: mounts a stored blob, takes a whole blob, or opens an upload. */
export async function startUpload(
  target: BlobPushTarget,
  route: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const query = exchange.url.searchParams
  const mount = query.get('mount')
  if (isDigest(mount) && (await target.store.keepBlob(mount, route.repository))) {
    return sendCreated(exchange, route, mount)
  }
  if (!ALGORITHMS.includes(query.get('digest-algorithm') ?? 'sha256')) {
    throw new RegistryError('DIGEST_INVALID', `digest-algorithm is ${ALGORITHMS.join(' or ')}`)
  }
  const upload = { ...route, reference: await target.uploads.start(route.repository) }
  if (!query.has('digest')) return sendStatus(exchange, 202, progressHeaders(upload, 0))
  try {
    await finishUpload(target, upload, exchange)
  } finally {
    await target.uploads.end(upload.reference)
  }
}

/** GET: tells how much an upload has received. */
export async function showUpload(
  { uploads }: BlobPushTarget,
  route: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const size = await uploads.size(route.repository, route.reference)
  sendStatus(exchange, 204, progressHeaders(route, size))
}

/** PATCH: appends a chunk. */
export function continueUpload(
  { uploads }: BlobPushTarget,
  route: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  return uploads.write(route.repository, route.reference, async (draft, touch) => {
    await receive(exchange, route, draft, touch)
    sendStatus(exchange, 202, progressHeaders(route, draft.size))
  })
}

/** PUT: appends the last chunk, and stores the blob if it matches its digest. */
export async function finishUpload(
  { store, uploads }: BlobPushTarget,
  route: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const digest = checkedDigest(exchange.url.searchParams.get('digest'))
  await uploads.write(route.repository, route.reference, async (draft, touch) => {
    await draft.hashLike(digest)
    await receive(exchange, route, draft, touch)
    try {
      if (draft.digest !== digest) {
        throw new RegistryError('DIGEST_INVALID', `the content has the digest ${draft.digest}`)
      }
      await store.addBlob(draft, route.repository)
    } finally {
      await uploads.end(route.reference)
    }
  })
  sendCreated(exchange, route, digest)
}

/** DELETE: cancels an upload. */
export async function cancelUpload(
  { uploads }: BlobPushTarget,
  { repository, reference }: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  await uploads.write(repository, reference, () => uploads.end(reference))
  sendStatus(exchange, 204)
}

async function receive(
  { request, response }: RegistryHttpExchange,
  route: ParsedRegistryRequestPath,
  draft: ImageBlobTempFile,
  touch: () => void,
): Promise<void> {
  const { 'content-range': range, 'content-length': length } = request.headers
  if (range !== undefined) {
    const [, first, last] = /^(?:bytes[ =])?(\d+)-(\d+)(?:\/.*)?$/.exec(range) ?? []
    const isWhole = length === undefined || Number(last) - Number(first) + 1 === Number(length)
    if (Number(first) !== draft.size || !isWhole) {
      const headers = Object.entries(progressHeaders(route, draft.size))
      for (const [name, value] of headers) response.setHeader(name, value)
      const expected = `Content-Range must start at ${draft.size} and match Content-Length`
      throw new RegistryError('BLOB_UPLOAD_INVALID', expected)
    }
  }
  for await (const chunk of bodyOf(request)) {
    await draft.append(chunk)
    touch()
  }
}

function progressHeaders(
  { path, reference }: ParsedRegistryRequestPath,
  size: number,
): Record<string, string> {
  return {
    location: `/v2/${path}/blobs/uploads/${reference}`,
    range: `0-${Math.max(size - 1, 0)}`,
    'docker-upload-uuid': reference,
  }
}

function sendCreated(
  exchange: RegistryHttpExchange,
  { path }: ParsedRegistryRequestPath,
  digest: string,
): void {
  const location = `/v2/${path}/blobs/${digest}`
  sendStatus(exchange, 201, { location, 'docker-content-digest': digest })
}
