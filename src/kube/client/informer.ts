import { errorText, sleep, type Clock, type Log } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { metadataOf, uidOf } from '../api/metadata.ts'
import { textIn } from '../api/json.ts'
import type { ApiClient } from './api-client.ts'

/** The dependencies of an informer or a controller. The signal stops it. */
export interface InformerWorld {
  readonly api: ApiClient
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/** Receives the new and the old object. `before` is undefined for a create, `now` for a delete. */
export type OnChange = (now: JsonObject | undefined, before: JsonObject | undefined) => void

export interface InformerOptions {
  /** Request and cache only the essential metadata of each object. */
  readonly metadataOnly?: boolean
  /** More query parameters of the watch, such as a field selector. */
  readonly query?: Readonly<Record<string, string>>
}

/** The minimum time between the starts of two watches. */
const RETRY_MS = 1000

/**
 * A cache of all objects of a resource, by uid, kept current by a watch. After any failure it lists
 * again, so it misses only objects that were created and deleted in between.
 */
export class Informer {
  readonly objects = new Map<string, JsonObject>()
  /** Resolves when the initial list is complete, or when the informer stops. */
  readonly synced: Promise<void>
  readonly #path: string
  readonly #onChange: OnChange
  readonly #world: InformerWorld
  readonly #options: InformerOptions
  #onSynced: () => void = () => {}

  constructor(
    path: string,
    onChange: OnChange,
    world: InformerWorld,
    options: InformerOptions = {},
  ) {
    this.#path = path
    this.#onChange = onChange
    this.#world = world
    this.#options = options
    this.synced = new Promise((resolve) => {
      this.#onSynced = resolve
    })
  }

  /** Resolves when the signal aborts. */
  async run(): Promise<void> {
    const { clock, log, signal } = this.#world
    while (!signal.aborted) {
      const next = clock.now() + RETRY_MS
      await this.#follow().catch((error: unknown) => {
        if (signal.aborted) return
        log.debug('a watch failed; listing again', { path: this.#path, error: errorText(error) })
      })
      // Wait after a clean end too, because some servers close each watch immediately.
      await sleep(clock, Math.max(0, next - clock.now()), signal).catch(() => undefined)
    }
    this.#onSynced()
  }

  async #follow(): Promise<void> {
    const { api, signal } = this.#world
    const { metadataOnly, query } = this.#options
    const parameters = new URLSearchParams({
      watch: 'true',
      sendInitialEvents: 'true',
      allowWatchBookmarks: 'true',
      resourceVersionMatch: 'NotOlderThan',
      ...query,
    })
    const seen = new Set<string>()
    let isSynced = false
    const path = `${this.#path}?${parameters.toString()}`
    for await (const { type, object } of api.watch(path, signal, metadataOnly)) {
      if (type === 'ERROR') throw new Error(textIn(object, 'message'))
      if (type !== 'BOOKMARK') {
        const uid = uidOf(object)
        if (!isSynced) seen.add(uid)
        this.#set(uid, type === 'DELETED' ? undefined : object)
      } else if (!isSynced) {
        isSynced = true
        for (const uid of this.objects.keys()) if (!seen.has(uid)) this.#set(uid, undefined)
        this.#onSynced()
      }
    }
  }

  #set(uid: string, given: JsonObject | undefined): void {
    const before = this.objects.get(uid)
    const now =
      given &&
      (this.#options.metadataOnly === true ? essentialMetadata(given) : withoutManagedFields(given))
    const version = (object: JsonObject | undefined): unknown =>
      object === undefined ? undefined : metadataOf(object)['resourceVersion']
    if (version(before) === version(now)) return
    if (now === undefined) this.objects.delete(uid)
    else this.objects.set(uid, now)
    this.#onChange(now, before)
  }
}

/** Drops `managedFields`, which is often the largest part and which no controller reads. */
function withoutManagedFields(object: JsonObject): JsonObject {
  const { managedFields: _, ...metadata } = metadataOf(object)
  return { ...object, metadata }
}

const ESSENTIAL = [
  'name',
  'namespace',
  'uid',
  'resourceVersion',
  'finalizers',
  'ownerReferences',
  'deletionTimestamp',
]

/** Keeps only the essential metadata, because the garbage collector caches every object. */
function essentialMetadata(object: JsonObject): JsonObject {
  const kept = Object.entries(metadataOf(object)).filter(([name]) => ESSENTIAL.includes(name))
  return { metadata: Object.fromEntries(kept) }
}
