import { chance, pick, sleep, type Log, type Random } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import type {
  RecordedObjectChange,
  ObjectEvidence,
  RecordedObjectList,
  ObjectRemoval,
  RecordedObjectVersion,
  RecordedObjectWatch,
  ClientOperation,
  OperationRecord,
  ClientOperationOutcome,
} from '../../judge/index.ts'
import {
  ApiError,
  objectStorage,
  readWatchOptions,
  textToStore,
  ApiWatchEventFeed,
  type ApiStorageBackend,
  type StoredObject,
} from '../../../kube/apiserver/index.ts'
import { ignoreFaults } from '../lease-load.ts'
import type { WorkloadContext } from '../workload.ts'

const ROOT = '/registry/'
const SPAN = { key: ROOT, end: '/registry0' }
const ALL = { prefix: 'things/', labels: [], fields: [] }
/** The objects' paths. They are few, so that writers conflict. */
const PATHS = ['a', 'b', 'c', 'd'].map((name) => ALL.prefix + name)
/** The client number under which writes are recorded. */
const CLIENT = 701
/** The longest time for which a watcher stays with one server. */
const WATCH_MS = 4_000
const RETRY_MS = 100

/** Writes, lists and watches objects through the storage layer of several API servers. */
export class ObjectStorageWorkload {
  readonly #places: readonly ApiStorageBackend[]
  readonly #random: Random
  readonly #context: WorkloadContext
  readonly #writes: OperationRecord[] = []
  readonly #removals: ObjectRemoval[] = []
  readonly #lists: RecordedObjectList[] = []
  readonly #watches: RecordedObjectWatch[] = []
  /** The newest revision in any response to a write or list. */
  #known = 0
  #closed = false

  /** Creates one server's storage and cache for each client. */
  constructor(clients: readonly Client[], log: Log, random: Random, context: WorkloadContext) {
    const { clock } = context
    this.#places = clients.map((client) => objectStorage(client, ROOT, { clock, log }))
    this.#random = random
    this.#context = context
  }

  /** Runs the load until `signal` aborts. The caches keep following the store afterwards. */
  async run(signal: AbortSignal): Promise<void> {
    const opened = this.#places.map(({ registry }) =>
      this.#insist(() => registry.open().then(() => true)),
    )
    await Promise.all(opened)
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      while (!signal.aborted) {
        await ignoreFaults(step())
        await this.#rest(this.#context.thinkMs)
      }
    }
    const users = this.#places.flatMap((place) => [
      repeat(() => this.#write(place)),
      repeat(() => this.#list(place)),
      repeat(() => this.#inform(place, signal)),
    ])
    await Promise.all(users)
  }

  /** Lists each cache once more, with the store idle at `revision`, and returns all records. */
  async evidence(revision: number): Promise<ObjectEvidence> {
    this.#know(revision)
    await Promise.all(this.#places.map((place) => this.#insist(() => this.#list(place))))
    return {
      span: SPAN,
      writes: this.#writes,
      removals: this.#removals,
      lists: this.#lists,
      watches: this.#watches,
    }
  }

  /** Stops the caches and all retries. */
  close(): void {
    this.#closed = true
    for (const { registry } of this.#places) registry.close()
  }

  /** Creates, updates or deletes an object based on an earlier read of the cache or store. */
  async #write({ registry, store }: ApiStorageBackend): Promise<void> {
    const { clock, nextId, thinkMs, zero } = this.#context
    const random = this.#random
    const path = pick(random, PATHS)
    const seen = chance(random, 0.5) ? registry.index.get(path)?.stored : await store.read(path)
    await this.#rest(thinkMs)
    const id = nextId()
    const invoked = clock.now() - zero
    const text = textToStore({ kind: 'Thing', apiVersion: 'v1', id })
    const removes = seen !== undefined && chance(random, 0.3)
    const asked = removes ? store.remove(path, seen) : store.write(path, seen, text)
    const result = await ignoreFaults(asked)
    // A successful removal stays unknown, because another client may have made the delete.
    let outcome: ClientOperationOutcome = { type: 'unknown', error: 'outcome unknown' }
    if (result?.type === 'changed') outcome = { type: 'fail', error: 'conflict' }
    if (result?.type === 'done') {
      const { revision } = result.stored
      this.#know(revision)
      if (removes) this.#removals.push({ removed: versionOf(seen), revision })
      else outcome = { type: 'ok', revision, succeeded: true, deleted: 0, kvs: undefined }
    }
    const operation = swap(ROOT + path, seen?.revision ?? 0, removes ? undefined : text.toString())
    const returned = clock.now() - zero
    this.#writes.push({ client: CLIENT, id, operation, invoked, returned, outcome })
  }

  /** Makes a consistent list and returns its revision. */
  async #list({ registry }: ApiStorageBackend): Promise<number> {
    const notBefore = this.#known
    await registry.latest()
    const { index, revision } = registry
    const objects: RecordedObjectVersion[] = []
    index.visit(ALL, ({ stored }) => {
      objects.push(versionOf(stored))
      return true
    })
    this.#lists.push({ notBefore, revision, objects })
    this.#know(revision)
    return revision
  }

  /** Acts as an informer: lists, then watches at random servers until it gets 410 Gone. */
  async #inform(place: ApiStorageBackend, signal: AbortSignal): Promise<void> {
    let from = await this.#list(place)
    try {
      while (!signal.aborted) {
        from = await this.#watch(pick(this.#random, this.#places), from)
        await this.#rest(this.#context.thinkMs)
      }
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'Expired') throw error
    }
  }

  /** Watches for a while and returns the revision reached. Throws `ApiError`. */
  async #watch({ registry }: ApiStorageBackend, from: number): Promise<number> {
    const { clock, thinkMs } = this.#context
    await registry.reached(from)
    const query = new URLSearchParams({ resourceVersion: String(from) })
    const feed = new ApiWatchEventFeed(registry, readWatchOptions(query, ALL, WATCH_MS))
    const told: RecordedObjectChange[] = []
    const watch = { from, through: from, told }
    this.#watches.push(watch)
    const end = clock.now() + WATCH_MS * this.#random.next()
    while (clock.now() < end) {
      await this.#rest(thinkMs)
      for (let next = feed.next(); next !== undefined; next = feed.next()) {
        if (next.type !== 'BOOKMARK') told.push({ type: next.type, ...versionOf(next.stored) })
      }
      watch.through = registry.revision
    }
    return watch.through
  }

  #know(revision: number): void {
    this.#known = Math.max(this.#known, revision)
  }

  async #insist(call: () => Promise<boolean | number>): Promise<void> {
    while ((await ignoreFaults(call())) === undefined && !this.#closed) await this.#rest(RETRY_MS)
  }

  #rest(millisecondsMax: number): Promise<void> {
    return sleep(this.#context.clock, millisecondsMax * this.#random.next())
  }
}

/** Puts `value`, or deletes without one, if the key was last written at `revision`. */
function swap(key: string, revision: number, value: string | undefined): ClientOperation {
  return {
    type: 'txn',
    conditions: [{ type: 'modRevision', key, revision }],
    writes: [value === undefined ? { type: 'delete', key } : { type: 'put', key, value }],
  }
}

function versionOf({ path, revision, text }: StoredObject): RecordedObjectVersion {
  return { key: ROOT + path, revision, text: text.toString() }
}
