import { keyOf } from '../../api/objects/resource.ts'
import {
  defaultPolicy,
  LAST_BINDING,
  type RbacObject,
} from '../../api/rbac/default-roles/default-policy.ts'
import type { WatchEventLog } from '../storage/watch-event-log.ts'
import type { WatchEventLogs } from '../storage/watch-event-logs.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import type { WatchCache } from '../storage/watch-cache.ts'
import { RbacPolicyIndex } from './rbac-policy-index.ts'

const CLUSTER_BINDINGS = 'clusterrolebindings/'

/** The storage prefixes of roles and bindings. */
export const POLICY_HOMES: readonly string[] = [
  CLUSTER_BINDINGS,
  'clusterroles/',
  'rolebindings/',
  'roles/',
]

/** How far the index has followed the changes of one resource. */
interface RbacChangeCursor {
  readonly cache: WatchCache
  readonly logs: WatchEventLogs
  readonly log: WatchEventLog
  position: number
}

/**
 * The roles and bindings in the watch cache, as an index that catches up with the change log when
 * it is read. A cluster with only administrators never builds it.
 *
 * A cluster bootstraps on first use, and a request that is refused or asks only for discovery must
 * write nothing. So until the defaults are stored, each missing one counts as present.
 */
export class RbacPolicyCache {
  /** The caches that hold roles and bindings. Nothing may be authorized before they are loaded. */
  readonly caches: readonly WatchCache[]
  readonly #cacheOf: (home: string) => WatchCache
  #index = new RbacPolicyIndex()
  #cursors: readonly RbacChangeCursor[] = []
  #presumed: ReadonlyMap<string, RbacObject> | undefined
  #isBootstrapped = false

  /** `cacheOf` gives the cache of a storage prefix. */
  constructor(cacheOf: (home: string) => WatchCache) {
    this.#cacheOf = cacheOf
    this.caches = [...new Set(POLICY_HOMES.map(cacheOf))]
    const cache = cacheOf(CLUSTER_BINDINGS)
    const path = CLUSTER_BINDINGS + LAST_BINDING
    const stop = cache.listen(path, () => {
      if (cache.index.get(path) === undefined) return
      this.#isBootstrapped = true
      this.#cursors = []
      stop()
    })
  }

  /** The index, with every change that the caches have. */
  get index(): RbacPolicyIndex {
    const isCurrent = this.#cursors.length > 0 && this.#cursors.every((one) => this.#follow(one))
    if (!isCurrent) this.#rebuild()
    return this.#index
  }

  /** Resolves once the caches have every write made before the call, through any API server. */
  async catchUp(): Promise<void> {
    await Promise.all(this.caches.map((cache) => cache.latest()))
  }

  /** Applies the new changes of a resource. False if the log no longer has all of them. */
  #follow(cursor: RbacChangeCursor): boolean {
    if (cursor.logs !== cursor.cache.logs) return false
    for (; cursor.position < cursor.log.end; cursor.position++) {
      const event = cursor.log.at(cursor.position)
      if (event === undefined) return false
      const { path, now } = event
      this.#index.set(path, now === undefined ? this.#presumed?.get(path) : parse(now.stored))
    }
    return true
  }

  #rebuild(): void {
    const index = new RbacPolicyIndex()
    this.#presumed = this.#isBootstrapped ? undefined : defaultsByPath()
    for (const [path, object] of this.#presumed ?? []) index.set(path, object)
    this.#index = index
    this.#cursors = POLICY_HOMES.map((prefix) => {
      const cache = this.#cacheOf(prefix)
      cache.index.visit({ prefix }, ({ stored }) => {
        index.set(stored.path, parse(stored))
        return true
      })
      const { logs } = cache
      const log = logs.of(prefix)
      return { cache, logs, log, position: log.end }
    })
  }
}

function parse(stored: StoredObject): RbacObject {
  return stored.read() as unknown as RbacObject
}

function defaultsByPath(): ReadonlyMap<string, RbacObject> {
  return new Map(
    defaultPolicy().map(({ resource, object }) => {
      return [`${resource.plural}/${keyOf(object.metadata)}`, object]
    }),
  )
}
