import type { IncomingMessage } from 'node:http'
import { errorText, type Log } from '../../../base/index.ts'
import { algorithmOf, isDigest } from '../images/digest.ts'
import { MAX_MANIFEST_BYTES, parseManifest, type OciManifest } from '../images/manifest.ts'
import { nameIn } from '../images/names.ts'
import type { ImageStore } from '../images/image-store.ts'
import { BlobDownload } from './blob-download.ts'
import { readBody } from './exchange.ts'
import type { RegistryTestServers } from './outbound.ts'
import { RegistryError } from './registry-error.ts'
import type { RemoteImageRepository } from './route.ts'
import { openStored, type OpenImageBlob } from './send-blob.ts'
import { UpstreamRegistryClient, UpstreamError } from './upstream-registry-client.ts'

/** How long a pod waits to learn whether a cached tag has moved. */
const REVALIDATE_MS = 3000
/** The time for a manifest, or for the first byte of a blob. */
const ANSWER_MS = 15_000
const MAX_TRANSFERS = 128

/** Options of {@link PullThroughCache}. */
export interface PullThroughCacheOptions {
  readonly log: Log
  readonly standIns?: RegistryTestServers
  readonly revalidateMs?: number
}

/** Fetches public images into the store. Concurrent requests for one thing share a transfer. */
export class PullThroughCache {
  readonly #store: ImageStore
  readonly #options: PullThroughCacheOptions
  readonly #upstream: UpstreamRegistryClient
  readonly #manifests = new Map<string, Promise<OciManifest>>()
  readonly #downloads = new Map<string, BlobDownload>()

  constructor(store: ImageStore, options: PullThroughCacheOptions) {
    this.#store = store
    this.#options = options
    this.#upstream = new UpstreamRegistryClient(options.standIns)
  }

  /** The current manifest of a tag or digest, or `cached` if the outside is unreachable. */
  manifest(
    remote: RemoteImageRepository,
    reference: string,
    cached?: OciManifest,
  ): Promise<OciManifest> {
    const name = nameIn(`${remote.host}/${remote.path}`, reference)
    const running = this.#manifests.get(name)
    if (running !== undefined) return running
    this.#assertRoom()
    const started = this.#refresh(remote, reference, cached)
      .then(async (manifest) => {
        if (manifest !== cached) await this.#store.addImages([{ name, manifest }], 'cached')
        return manifest
      })
      .finally(() => this.#manifests.delete(name))
    this.#manifests.set(name, started)
    return started
  }

  /** Opens a blob while it is downloaded. The download goes on if its readers leave. */
  async blob(remote: RemoteImageRepository, digest: string): Promise<OpenImageBlob | undefined> {
    // The key has the repository, so that a slow or wrong one cannot hold up the others.
    const key = nameIn(`${remote.host}/${remote.path}`, digest)
    const download = this.#downloads.get(key) ?? this.#download(key, remote, digest)
    return (await download.open()) ?? openStored(this.#store.blobs, digest)
  }

  /** The size of a blob that is not downloaded. */
  blobSize(remote: RemoteImageRepository, digest: string): Promise<number> {
    const request = { method: 'HEAD', resource: `blobs/${digest}`, timeoutMs: ANSWER_MS } as const
    return this.#upstream.request(remote, request, ({ headers }) => {
      if (headers['content-length'] === undefined)
        throw new Error('its response does not give the size')
      return Number(headers['content-length'])
    })
  }

  #download(key: string, remote: RemoteImageRepository, digest: string): BlobDownload {
    this.#assertRoom()
    const request = { method: 'GET', resource: `blobs/${digest}`, timeoutMs: ANSWER_MS } as const
    const response = this.#upstream.request(remote, request, (answer) => answer)
    const download = new BlobDownload(this.#store, digest, response)
    this.#downloads.set(key, download)
    void download.done
      .catch((error: unknown) => {
        this.#options.log.warn('failed to cache a blob', { blob: key, error: errorText(error) })
      })
      .finally(() => this.#downloads.delete(key))
    return download
  }

  async #refresh(
    remote: RemoteImageRepository,
    reference: string,
    cached?: OciManifest,
  ): Promise<OciManifest> {
    const resource = `manifests/${reference}`
    try {
      if (cached !== undefined) {
        // Docker Hub counts a GET against its rate limit, but not a HEAD.
        const timeoutMs = this.#options.revalidateMs ?? REVALIDATE_MS
        const head = { method: 'HEAD', resource, timeoutMs } as const
        const headers = await this.#upstream.request(remote, head, (answer) => answer.headers)
        if (headers['docker-content-digest'] === cached.digest) return cached
      }
      const get = { method: 'GET', resource, timeoutMs: ANSWER_MS } as const
      return await this.#upstream.request(remote, get, (answer) => readManifest(answer, reference))
    } catch (error) {
      if (cached === undefined || !(error instanceof UpstreamError)) throw error
      if (error.code === 'refused') throw error
      const fields = { ...remote, tag: reference, error: error.message }
      this.#options.log.info('serving a cached tag without revalidation', fields)
      return cached
    }
  }

  #assertRoom(): void {
    if (this.#manifests.size + this.#downloads.size < MAX_TRANSFERS) return
    throw new RegistryError(
      'TOOMANYREQUESTS',
      `too many downloads: ${MAX_TRANSFERS} are already running`,
    )
  }
}

async function readManifest(response: IncomingMessage, reference: string): Promise<OciManifest> {
  const bytes = await readBody(response, MAX_MANIFEST_BYTES)
  if (bytes === undefined) throw new Error('the manifest is too large')
  const expected = [reference, response.headers['docker-content-digest']].find(isDigest)
  const manifest = parseManifest(bytes, algorithmOf(expected ?? reference))
  if (expected === undefined || expected === manifest.digest) return manifest
  throw new Error('the manifest does not match its digest')
}
