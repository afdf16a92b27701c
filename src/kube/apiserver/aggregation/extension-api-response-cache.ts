import type { Clock } from '../../../base/index.ts'
import type { ExtensionApiClient } from './extension-api-client.ts'
import type { AggregatedGroupVersion } from './api-services.ts'

interface ExtensionApiCacheEntry<T> {
  readonly version: AggregatedGroupVersion
  readonly askedAt: number
  readonly answer: Promise<T>
}

/** Fetches the answer for a version, given the previous one. It must not reject. */
type FetchExtensionApiResponse<T> = (
  version: AggregatedGroupVersion,
  before: T | undefined,
) => Promise<T>

const KEPT_MS = 10_000

/**
 * Answers of extension API servers for each group version, fetched on demand and cached briefly.
 */
export class ExtensionApiResponseCache<T> {
  readonly #servers: ExtensionApiClient
  readonly #clock: Pick<Clock, 'now'>
  readonly #ask: FetchExtensionApiResponse<T>
  #known: ReadonlyMap<string, ExtensionApiCacheEntry<T>> = new Map()

  constructor(
    servers: ExtensionApiClient,
    clock: Pick<Clock, 'now'>,
    ask: FetchExtensionApiResponse<T>,
  ) {
    this.#servers = servers
    this.#clock = clock
    this.#ask = ask
  }

  /** The answers in order of priority. Never rejects, and takes a few seconds at most. */
  async all(): Promise<readonly T[]> {
    // Rebuilding the map drops versions that are no longer served.
    this.#known = new Map(this.#servers.versions.all.map((one) => [one.apiVersion, this.#of(one)]))
    return Promise.all([...this.#known.values()].map(({ answer }) => answer))
  }

  #of(version: AggregatedGroupVersion): ExtensionApiCacheEntry<T> {
    const before = this.#known.get(version.apiVersion)
    const askedAt = this.#clock.now()
    if (before?.version === version && askedAt - before.askedAt < KEPT_MS) return before
    const ask = async (): Promise<T> => this.#ask(version, await before?.answer)
    return { version, askedAt, answer: ask() }
  }
}
