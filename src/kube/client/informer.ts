import { errorText, sleep, type Clock, type Log } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { metadataOf, uidOf } from '../api/metadata.ts'
import { textIn } from '../api/json.ts'
import type { ApiClient } from './api-client.ts'

/** What an informer stands on. */
export interface InformerWorld {
  readonly api: ApiClient
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/** The object as it is now, and as it was; one of them is missing when it came or went. */
export type OnChange = (now: JsonObject | undefined, before: JsonObject | undefined) => void

export interface InformerOptions {
  /** Only what all objects have is asked for, and kept. */
  readonly metadataOnly?: boolean
  /** Further conditions of the watch, such as a field selector. */
  readonly query?: Readonly<Record<string, string>>
}

/** A watch begins so long after the last at the soonest. */
const RETRY_MS = 1000

/**
 * All objects of a resource as the API tells them, kept up to date. Over any fault it begins anew
 * with what is there, so that nothing that lasts is missed; what came and went meanwhile is.
 */
export class Informer {
  readonly objects = new Map<string, JsonObject>()
  /** Resolves when all that is there was told, or nothing will be any more. */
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

  /** Resolves when the signal ends it. */
  async run(): Promise<void> {
    const { clock, log, signal } = this.#world
    while (!signal.aborted) {
      const next = clock.now() + RETRY_MS
      await this.#follow().catch((error: unknown) => {
        if (signal.aborted) return
        log.debug('a watch of objects ended', { path: this.#path, error: errorText(error) })
      })
      // However it ended: some servers end each at once.
      await sleep(clock, Math.max(0, next - clock.now()), signal).catch(() => undefined)
    }
    this.#onSynced()
  }

  async #follow(): Promise<void> {
    const { api, signal } = this.#world
    const { metadataOnly, query } = this.#options
    const asked = new URLSearchParams({
      watch: 'true',
      sendInitialEvents: 'true',
      allowWatchBookmarks: 'true',
      resourceVersionMatch: 'NotOlderThan',
      ...query,
    })
    const seen = new Set<string>()
    let isWhole = false
    const path = `${this.#path}?${asked.toString()}`
    for await (const { type, object } of api.watch(path, signal, metadataOnly)) {
      if (type === 'ERROR') throw new Error(textIn(object, 'message'))
      if (type !== 'BOOKMARK') {
        const uid = uidOf(object)
        if (!isWhole) seen.add(uid)
        this.#set(uid, type === 'DELETED' ? undefined : object)
      } else if (!isWhole) {
        isWhole = true
        for (const uid of this.objects.keys()) if (!seen.has(uid)) this.#set(uid, undefined)
        this.#onSynced()
      }
    }
  }

  #set(uid: string, given: JsonObject | undefined): void {
    const before = this.objects.get(uid)
    const now = given && (this.#options.metadataOnly === true ? essence(given) : trimmed(given))
    const version = (object: JsonObject | undefined): unknown =>
      object === undefined ? undefined : metadataOf(object)['resourceVersion']
    if (version(before) === version(now)) return
    if (now === undefined) this.objects.delete(uid)
    else this.objects.set(uid, now)
    this.#onChange(now, before)
  }
}

/** Who wrote which field is often longer than the rest, and no controller asks. */
function trimmed(object: JsonObject): JsonObject {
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

/** Of each object that there is, a few words must do. */
function essence(object: JsonObject): JsonObject {
  const kept = Object.entries(metadataOf(object)).filter(([name]) => ESSENTIAL.includes(name))
  return { metadata: Object.fromEntries(kept) }
}
