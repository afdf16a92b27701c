import { isImageTag, LOADED_ONLY, PULL_OBSTACLE } from '../../api/objects/image-reference.ts'
import { isDigest } from '../images/digest.ts'
import type { OciManifest } from '../images/manifest.ts'
import { nameIn } from '../images/names.ts'
import type { StoredImageRecord } from '../images/image-record-store.ts'
import type { ImageStore } from '../images/image-store.ts'
import type { PullThroughCache } from './pull-through-cache.ts'
import { checkedDigest, type RegistryHttpExchange } from './exchange.ts'
import { RegistryError } from './registry-error.ts'
import type { ParsedRegistryRequestPath } from './route.ts'
import { blobHeaders, openStored, sendBlob } from './send-blob.ts'
import { UpstreamError } from './upstream-registry-client.ts'

const OFFLINE = 'the cluster is offline, and this image is not loaded; run keelson image load FILE'

/** Where pulls are served from. */
export interface ImagePullSources {
  readonly store: ImageStore
  readonly cache: PullThroughCache | undefined
}

/** Answers a GET or HEAD of a manifest. */
export async function pullManifest(
  sources: ImagePullSources,
  route: ParsedRegistryRequestPath,
  { request, response }: RegistryHttpExchange,
): Promise<void> {
  const findAny = isDigest(route.reference) ? findByDigest : findByTag
  const find = LOADED_ONLY in request.headers ? findLoaded : findAny
  const explain = (text: string): unknown => response.setHeader(PULL_OBSTACLE, encodeURI(text))
  const search = find(sources, route).then(
    (found) => {
      if (!found && route.remote && !sources.cache) explain(OFFLINE)
      return found
    },
    (error: unknown) => {
      if (error instanceof UpstreamError && error.code === 'unreachable')
        explain(`the registry is unreachable: ${error.message}`)
      throw error
    },
  )
  const manifest = await required('MANIFEST_UNKNOWN', route, search)
  response.writeHead(200, {
    'content-type': manifest.mediaType,
    'content-length': manifest.bytes.length,
    'docker-content-digest': manifest.digest,
  })
  response.end(manifest.bytes)
}

/** Answers a GET or HEAD of a blob. All repositories share their blobs. */
export async function pullBlob(
  { store, cache }: ImagePullSources,
  route: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const { remote } = route
  const digest = checkedDigest(route.reference)
  if (exchange.request.method === 'HEAD') {
    const size =
      (await store.blobs.size(digest)) ??
      (await required('BLOB_UNKNOWN', route, remote && cache?.blobSize(remote, digest)))
    exchange.response.writeHead(200, blobHeaders(digest, size)).end()
    return
  }
  const blob =
    (await openStored(store.blobs, digest)) ??
    (await required('BLOB_UNKNOWN', route, remote && cache?.blob(remote, digest)))
  await sendBlob(exchange, digest, blob)
}

async function findByTag(
  { store, cache }: ImagePullSources,
  route: ParsedRegistryRequestPath,
): Promise<OciManifest | undefined> {
  const { remote, reference } = route
  if (!isImageTag(reference)) return undefined
  const record = await newestRecord(store, route)
  const stored = record && (await store.blobs.manifest(record.digest))
  const isOwn = record !== undefined && record.source !== 'cached'
  if (isOwn || remote === undefined || cache === undefined) return stored
  return cache.manifest(remote, reference, stored)
}

async function findLoaded(
  { store }: ImagePullSources,
  route: ParsedRegistryRequestPath,
): Promise<OciManifest | undefined> {
  const { repository, reference } = route
  const records = isImageTag(reference)
    ? [await newestRecord(store, route)]
    : (await store.imagesIn(repository)).filter(({ digest }) => digest === reference)
  const record = records.find((one) => one?.source === 'loaded' || one?.source === 'built-in')
  return record && store.blobs.manifest(record.digest)
}

async function newestRecord(
  store: ImageStore,
  route: ParsedRegistryRequestPath,
): Promise<StoredImageRecord | undefined> {
  const { repository, alias, reference } = route
  const record = await store.records.find(nameIn(repository, reference))
  const other = alias === undefined ? undefined : await store.records.find(nameIn(alias, reference))
  if (record === undefined || other === undefined) return record ?? other
  return record.source === 'cached' || other.storedAt > record.storedAt ? other : record
}

/** A node gets any stored manifest. Other clients get what a repository lists, as the spec says. */
async function findByDigest(
  { store, cache }: ImagePullSources,
  { repository, alias, remote, reference }: ParsedRegistryRequestPath,
): Promise<OciManifest | undefined> {
  const stored = await store.blobs.manifest(reference)
  if (remote !== undefined) return stored ?? cache?.manifest(remote, reference)
  if (stored === undefined || alias !== undefined) return stored
  const roots = (await store.imagesIn(repository)).map(({ digest }) => digest)
  return (await store.blobs.reachableFrom(roots)).has(reference) ? stored : undefined
}

/** Any failure of the outside is a 404, after which containerd asks the outside itself. */
async function required<T>(
  code: 'MANIFEST_UNKNOWN' | 'BLOB_UNKNOWN',
  { repository, reference }: ParsedRegistryRequestPath,
  search: Promise<T | undefined> | undefined,
): Promise<T> {
  const missing = `${nameIn(repository, reference)} is not in this registry`
  const found = await search?.catch((error: unknown) => {
    if (!(error instanceof UpstreamError)) throw error
    throw new RegistryError(code, `${missing}; ${error.message}`)
  })
  if (found !== undefined) return found
  throw new RegistryError(code, missing)
}
