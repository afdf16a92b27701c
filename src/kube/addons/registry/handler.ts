import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { errorText } from '../../../base/index.ts'
import type { ImageStore } from '../images/image-store.ts'
import { PullThroughCache, type PullThroughCacheOptions } from './pull-through-cache.ts'
import { deleteBlob, deleteManifest, pushManifest } from './changes.ts'
import { checkedDigest, sendJson, type RegistryHttpExchange } from './exchange.ts'
import { listRepositories, listTags } from './listing.ts'
import { assertLoopback, assertNotFromWeb } from './local-clients.ts'
import { pullBlob, pullManifest } from './pull.ts'
import { cancelUpload, continueUpload, finishUpload, showUpload, startUpload } from './push-blob.ts'
import { listReferrers } from './referrers.ts'
import { RegistryError, toRegistryError } from './registry-error.ts'
import { parseRoute, type ParsedRegistryRequestPath } from './route.ts'
import { BlobUploads, type BlobUploadLimits } from './blob-uploads.ts'

/** Options of {@link registryHandler}. */
export interface RegistryOptions extends PullThroughCacheOptions, BlobUploadLimits {
  /** Fetches what a mirror request (`?ns=HOST`) misses from that host. */
  readonly pullThrough: boolean
  readonly isReadOnly: boolean
  /** The addresses that users push to, such as `localhost:5000`. */
  readonly ownHosts: readonly string[]
}

/** By method and kind of route. */
type RegistryHandlerTable = Partial<
  Record<
    `${string} ${ParsedRegistryRequestPath['kind']}`,
    (route: ParsedRegistryRequestPath, exchange: RegistryHttpExchange) => Promise<void>
  >
>

/** Serves the images of `store` by the OCI distribution spec. */
export function registryHandler(store: ImageStore, options: RegistryOptions): RequestListener {
  const { isReadOnly, ownHosts, log } = options
  const operations = {
    ...readOperations(store, options),
    ...(!isReadOnly && writeOperations(store, options)),
  }
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    assertNotFromWeb(request, ownHosts)
    const { method = '', url: target = '' } = request
    const isRead = method === 'GET' || method === 'HEAD'
    if (!isRead && isReadOnly) throw new RegistryError('UNSUPPORTED', 'this address is read-only')
    if (!isRead) assertLoopback(request)
    const url = new URL(`http://registry${target.startsWith('/') ? target : '/'}`)
    const exchange = { request, response, url }
    if (isRead && /^\/v2\/?$/.test(url.pathname)) return sendJson(response, 200, {})
    if (isRead && url.pathname === '/v2/_catalog') return listRepositories(store, exchange)
    const route = parseRoute(url, ownHosts)
    const operation = operations[`${method} ${route.kind}`]
    if (operation === undefined) throw new RegistryError('UNSUPPORTED', `${method} is not allowed`)
    return operation(route, exchange)
  }
  return (request, response) => {
    response.setHeader('docker-distribution-api-version', 'registry/2.0')
    response.setHeader('x-content-type-options', 'nosniff')
    handle(request, response).catch((error: unknown) => {
      if (response.headersSent || response.destroyed) return void response.destroy()
      const { status, code, message } = toRegistryError(error)
      if (status === 500) log.error('registry request failed', { error: errorText(error) })
      request.resume()
      sendJson(response, status, { errors: [{ code, message }] })
    })
  }
}

function readOperations(store: ImageStore, options: RegistryOptions): RegistryHandlerTable {
  const cache = options.pullThrough ? new PullThroughCache(store, options) : undefined
  const sources = { store, cache }
  return {
    'GET manifests': (route, exchange) => pullManifest(sources, route, exchange),
    'HEAD manifests': (route, exchange) => pullManifest(sources, route, exchange),
    'GET blobs': (route, exchange) => pullBlob(sources, route, exchange),
    'HEAD blobs': async (route, exchange) => {
      // A client that pushes skips the blobs that exist, so they must stay until its manifest.
      if (!options.isReadOnly)
        await store.keepBlob(checkedDigest(route.reference), route.repository)
      return pullBlob(sources, route, exchange)
    },
    'GET referrers': (route, exchange) => listReferrers(store, route, exchange),
    'GET tags': (route, exchange) => listTags(store, route, exchange),
  }
}

function writeOperations(store: ImageStore, limits: BlobUploadLimits): RegistryHandlerTable {
  const target = { store, uploads: new BlobUploads(store, limits) }
  return {
    'PUT manifests': (route, exchange) => pushManifest(store, route, exchange),
    'DELETE manifests': (route, exchange) => deleteManifest(store, route, exchange),
    'DELETE blobs': (route, exchange) => deleteBlob(store, route, exchange),
    'POST blobs/uploads': (route, exchange) => startUpload(target, route, exchange),
    'GET blobs/uploads': (route, exchange) => showUpload(target, route, exchange),
    'PATCH blobs/uploads': (route, exchange) => continueUpload(target, route, exchange),
    'PUT blobs/uploads': (route, exchange) => finishUpload(target, route, exchange),
    'DELETE blobs/uploads': (route, exchange) => cancelUpload(target, route, exchange),
  }
}
