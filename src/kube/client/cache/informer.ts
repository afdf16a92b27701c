import { isDeepStrictEqual } from 'node:util'
import { backoffMs, errorText, sleep, type BackoffDelays } from '../../../base/index.ts'
import { keyOf, type KubeObject, type Resource } from '../../api/objects/resource.ts'
import { hasStatus, type KubeListSelection } from '../kube-client.ts'
import type { KubeClientDeps } from '../deps.ts'
import { InformerCache } from './informer-cache.ts'

/** Receives a change: `before` is undefined for a new object, `now` for a deleted one. */
export type InformerChangeHandler<Type> = (now: Type | undefined, before: Type | undefined) => void

/** Which objects an informer holds, and how much of each. */
export interface InformerOptions extends KubeListSelection {
  /** Keeps only `apiVersion`, `kind` and `metadata`, without annotations. */
  readonly metadataOnly?: boolean
}

interface InformerWaiter {
  readonly isDue: () => boolean
  readonly resolve: () => void
}

const RETRY: BackoffDelays = { firstMs: 100, maxMs: 10_000 }
/** A watch that lasts this long was healthy, so the back-off starts anew. */
const HEALTHY_MS = 5000

/**
 * Keeps a cache of one resource current, from its construction until the signal aborts. It
 * lists once and then watches. A broken watch resumes at its version; only an expired version makes
 * it list again, and then states in between are never seen.
 */
export class Informer<Type extends KubeObject> {
  readonly cache: InformerCache<Type> = new InformerCache()
  readonly #resource: Resource<Type>
  readonly #deps: KubeClientDeps
  readonly #options: InformerOptions
  readonly #subscribers = new Set<InformerChangeHandler<Type>>()
  readonly #waiters = new Set<InformerWaiter>()
  #synced: Promise<void>
  #version = ''
  #revision = 0
  #needsList = true
  #needsBookmark = false
  #isWatching = false
  /** Aborts to end the current round, and to begin the next without a pause. */
  #round = new AbortController()

  constructor(resource: Resource<Type>, deps: KubeClientDeps, options: InformerOptions = {}) {
    this.#resource = resource
    this.#deps = deps
    this.#options = options
    this.#synced = this.#until(() => false)
    void this.#run()
  }

  /** Resolves when the first list and the last catch-up are in the cache, or the informer stops. */
  get synced(): Promise<void> {
    return this.#synced
  }

  /** False while the informer lists or backs off, and so cannot learn of a change. */
  get isWatching(): boolean {
    return this.#isWatching
  }

  /** Reports each cached object as new, and then each change. Returns a function to unsubscribe. */
  subscribe(onChange: InformerChangeHandler<Type>): () => void {
    this.#subscribers.add(onChange)
    for (const object of this.cache.list()) this.#notify(onChange, object, undefined)
    return () => void this.#subscribers.delete(onChange)
  }

  /** Whether the cache shows every write up to this resourceVersion. */
  hasReached(resourceVersion: string): boolean {
    return this.#revision >= Number(resourceVersion)
  }

  /** Resolves when the cache shows a write that got this resourceVersion. */
  reached(resourceVersion: string): Promise<void> {
    const wanted = Number(resourceVersion)
    return this.#until(() => this.#revision >= wanted)
  }

  /** Resolves when the cache no longer holds an object that is known to be deleted. */
  dropped({ metadata }: KubeObject): Promise<void> {
    return this.#until(() => this.cache.get(keyOf(metadata))?.metadata.uid !== metadata.uid)
  }

  /** Lists again. Resolves when the cache shows every write that ended before this call. */
  relist(): Promise<void> {
    this.#needsList = true
    this.#round.abort()
    return this.#until(() => false)
  }

  /** Makes `synced` wait for every write that has ended. It needs Keelson's own API server. */
  catchUp(): void {
    this.#needsBookmark = true
    this.#round.abort()
    this.#synced = this.#until(() => false)
  }

  /** Any wait also ends with a later list or catch-up, and when the informer stops. */
  #until(isDue: () => boolean): Promise<void> {
    if (isDue() || this.#deps.signal.aborted) return Promise.resolve()
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiters.add({ isDue, resolve })
    return promise
  }

  async #run(): Promise<void> {
    const { clock, random, log, signal } = this.#deps
    signal.addEventListener('abort', () => this.#round.abort(), { once: true })
    let failures = 0
    let isLogged = false
    while (!signal.aborted) {
      const startedAt = clock.now()
      const round = (this.#round = new AbortController()).signal
      let failure: unknown
      try {
        if (this.#needsList) await this.#list()
        if (!round.aborted) await this.#follow(round)
      } catch (error) {
        if (hasStatus(error, 410)) this.#needsList = true
        if (!round.aborted) failure = error
      }
      this.#isWatching = false
      if (round.aborted) continue
      if (clock.now() - startedAt >= HEALTHY_MS) {
        failures = 0
        isLogged = false
      }
      if (failure !== undefined && !isLogged && !signal.aborted) {
        isLogged = true
        const fields = { resource: this.#resource.plural, error: errorText(failure) }
        log.info(`a watch failed; ${this.#needsList ? 'listing again' : 'resuming'}`, fields)
      }
      // A clean end waits too, because some servers close each watch at once.
      await sleep(clock, backoffMs(RETRY, ++failures, random), round).catch(() => undefined)
    }
    this.#release([...this.#waiters])
  }

  async #list(): Promise<void> {
    const satisfied = [...this.#waiters]
    this.#needsList = this.#needsBookmark = false
    const { items, resourceVersion } = await this.#deps.client
      .list(this.#resource, this.#options)
      .catch((error: unknown) => {
        this.#needsList = true
        // An older server's roles do not name the resource either, and it authorizes first.
        const isAbsent = hasStatus(error, 404) || (this.#version === '' && hasStatus(error, 403))
        if (this.#resource.isOptional === true && isAbsent) this.#release(satisfied)
        throw error
      })
    const listed = new Set(items.map(({ metadata }) => metadata.uid))
    for (const old of this.cache.list()) if (!listed.has(old.metadata.uid)) this.#delete(old)
    for (const item of items) {
      // A changed CRD shows other fields and defaults in the same version of an object.
      const now = this.#trimmed(item)
      if (!isDeepStrictEqual(this.cache.get(keyOf(now.metadata)), now)) this.#set(now)
    }
    this.#release(satisfied)
    this.#advance(resourceVersion)
  }

  async #follow(round: AbortSignal): Promise<void> {
    this.#isWatching = true
    const catchesUp = this.#needsBookmark
    const satisfied = catchesUp ? [...this.#waiters] : []
    const options = { ...this.#options, resourceVersion: this.#version, catchesUp }
    const events = this.#deps.client.watch(this.#resource, options, round)
    for await (const { type, object } of events) {
      if (type === 'DELETED') this.#delete(object)
      else if (type !== 'BOOKMARK' && !this.#has(object)) this.#set(this.#trimmed(object))
      this.#advance(object.metadata.resourceVersion)
      if (type !== 'BOOKMARK' || round.aborted) continue
      this.#needsBookmark = false
      this.#release(satisfied.splice(0))
    }
  }

  #has({ metadata }: Type): boolean {
    return this.cache.get(keyOf(metadata))?.metadata.resourceVersion === metadata.resourceVersion
  }

  #set(now: Type): void {
    const before = this.cache.set(now)
    for (const onChange of this.#subscribers) this.#notify(onChange, now, before)
  }

  #delete({ metadata }: Type): void {
    const before = this.cache.delete(keyOf(metadata))
    if (before === undefined) return
    for (const onChange of this.#subscribers) this.#notify(onChange, undefined, before)
  }

  /** Drops `managedFields`, which is often the largest part and which no controller reads. */
  #trimmed(object: Type): Type {
    const metadata = { ...object.metadata, managedFields: undefined }
    if (this.#options.metadataOnly !== true) return { ...object, metadata }
    const { apiVersion, kind } = this.#resource
    return { apiVersion, kind, metadata: { ...metadata, annotations: undefined } } as Type
  }

  /** An object that makes one subscriber throw must not stop the watch for the others. */
  #notify(
    onChange: InformerChangeHandler<Type>,
    now: Type | undefined,
    before: Type | undefined,
  ): void {
    try {
      onChange(now, before)
    } catch (error) {
      const { namespace, name } = (now ?? before)?.metadata ?? {}
      const fields = { resource: this.#resource.plural, namespace, name, error: errorText(error) }
      this.#deps.log.error('cannot handle a change of an object', fields)
    }
  }

  #advance(version: string): void {
    this.#version = version
    this.#revision = Number(version)
    for (const waiter of this.#waiters) if (waiter.isDue()) this.#release([waiter])
  }

  #release(waiters: readonly InformerWaiter[]): void {
    for (const waiter of waiters) {
      this.#waiters.delete(waiter)
      waiter.resolve()
    }
  }
}
