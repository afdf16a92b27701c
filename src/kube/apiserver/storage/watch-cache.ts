import { errorText, sleep, TimeSlicer, type Clock, type Log } from '../../../base/index.ts'
import {
  ClientError,
  CompactedError,
  pages,
  prefix,
  type Client,
  type KeyValue,
  type RevisionBatch,
  type Watch,
} from '../../../client/index.ts'
import { DecryptionError, type EncryptionAtRest } from './encryption/encryption.ts'
import { UndecryptableObjects } from './encryption/undecryptable-objects.ts'
import { WatchCacheContents } from './watch-cache-contents.ts'
import type { IndexedCacheObject } from './indexed.ts'
import { WatchCacheIndex } from './watch-cache-index.ts'
import { CoalescedCall } from './coalesced-call.ts'
import { MARK, progressOf } from './store-progress.ts'
import { indexedObject } from './stored-value.ts'

export interface WatchCacheOptions {
  readonly client: Client
  readonly clock: Clock
  readonly log: Log
  /** The key prefix of all objects. */
  readonly root: string
  readonly encryption: EncryptionAtRest
  readonly keepsValues?: boolean | undefined
}

const RETRY_MS = 500
const ASK_AGAIN_MS = 100
/**
 * How many revisions are applied without yielding. This is a count and not a time slice: it must
 * exceed what one turn of the event loop can write, or the cache would fall behind under load.
 */
const REVISIONS_PER_TURN = 500

/**
 * The watch cache: a copy of all objects, kept current by one etcd watch. It serves lists and
 * watches, while writes go to the store. It may lag; a consistent read awaits `latest()` first.
 */
export class WatchCache extends WatchCacheContents {
  readonly #options: WatchCacheOptions
  readonly #turns: TimeSlicer
  readonly #storeRevision: CoalescedCall<number>
  readonly #closing = new AbortController()
  #undecryptable = new UndecryptableObjects()
  /** The paths whose last value could not be read. The index may hold an earlier one. */
  readonly #unreadable = new Set<string>()
  /** When the current time slice ends. */
  #turnEnd = 0
  #watch: Watch | undefined
  #askProgress: (watch: Watch) => void = () => {}
  #isAsking = false

  constructor(options: WatchCacheOptions) {
    super()
    this.#options = options
    this.#turns = new TimeSlicer(options.clock)
    this.#storeRevision = new CoalescedCall(options.clock, () => this.#askStore())
  }

  /** Loads all objects and starts the watch. Rejects if the store cannot be read. */
  async open(): Promise<void> {
    await this.#load()
    void this.#follow()
  }

  close(): void {
    this.#closing.abort()
  }

  /** The error of an object below a selection's prefix that cannot be decrypted. */
  decryptionError(prefix: string): DecryptionError | undefined {
    return this.#undecryptable.find(prefix)
  }

  /** Resolves with the store's revision, once the cache has every write made before the call. */
  async latest(): Promise<number> {
    const revision = await this.#storeRevision.next()
    await this.reached(revision)
    return revision
  }

  /**
   * Whether the cache has every write to `path` made before the call. It does not wait for a cache
   * that lags, because reading the object from the store is faster.
   */
  async hasLatest(path: string): Promise<boolean> {
    return (await this.#storeRevision.next()) <= this.revision && !this.#unreadable.has(path)
  }

  async #askStore(): Promise<number> {
    const { client, root, log } = this.#options
    const seen = this.revision
    const { revision } = await client.range(root, { countOnly: true })
    if (revision < seen) {
      log.warn('the store revision decreased, as after a restore; reloading the watch cache')
      // New requests wait for the reload; those in progress still see the old objects.
      this.restart(this.index, 0)
      this.#watch?.close()
    }
    return revision
  }

  override reached(revision: number, signal?: AbortSignal): Promise<void> {
    const reached = super.reached(revision, signal)
    if (this.isAwaited && !this.#isAsking) this.#askOn()
    return reached
  }

  /** Like `reached`, but resolves to false after the timeout. */
  reachedWithin(revision: number, milliseconds: number): Promise<boolean> {
    if (revision <= this.revision) return Promise.resolve(true)
    return new Promise((resolve) => {
      const late = new AbortController()
      const timer = this.#options.clock.after(milliseconds, () => {
        late.abort()
        resolve(false)
      })
      void this.reached(revision, late.signal).then(() => {
        timer.cancel()
        resolve(true)
      })
    })
  }

  /** Repeats the progress request, because a lagging or unreachable member does not answer it. */
  #askOn(): void {
    this.#isAsking = this.isAwaited && !this.#closing.signal.aborted
    if (!this.#isAsking) return
    if (this.#watch !== undefined) this.#askProgress(this.#watch)
    this.#options.clock.after(ASK_AGAIN_MS, () => this.#askOn())
  }

  async #load(): Promise<void> {
    const { client, root } = this.#options
    const { revision } = await client.range(root, { countOnly: true })
    const index = new WatchCacheIndex()
    const undecryptable = new UndecryptableObjects()
    for await (const kvs of pages(client, prefix(root), revision)) {
      for (const kv of kvs) {
        await this.turn()
        const path = this.#pathOf(kv)
        // After a restore, the same revision may hold different data.
        const known = this.revision === 0 ? undefined : this.index.get(path)
        const now = known?.stored.revision === kv.modRevision ? known : this.#read(path, kv)
        if (now instanceof DecryptionError) undecryptable.add(path, now)
        else if (now !== undefined) index.set(now)
      }
    }
    this.#undecryptable = undecryptable
    this.restart(index, revision)
  }

  async #follow(): Promise<void> {
    const { client, root, clock, log } = this.#options
    const { signal } = this.#closing
    while (!signal.aborted) {
      try {
        this.#askProgress = await progressOf(client, root)
        if (this.revision === 0) await this.#load()
        const from = this.revision + 1
        this.#watch = client.watch(prefix(root), { startRevision: from, progress: true, signal })
        let count = 0
        for await (const message of this.#watch) {
          if (++count % REVISIONS_PER_TURN === 0) await new Promise<void>((go) => clock.defer(go))
          if (this.revision === 0) break
          if (message.type === 'events') this.#take(message)
          else this.advance(message.revision)
        }
      } catch (error) {
        if (signal.aborted) return
        log.warn('the watch cache lost its watch; restarting it', { error: errorText(error) })
        if (error instanceof ClientError && error.code === 'storeReplaced')
          this.restart(this.index, 0)
        // The missed events are compacted, so reload the current state.
        if (error instanceof CompactedError) await this.#load().catch(() => undefined)
      }
      // Always pause: the watches of a closed client end immediately, which would spin.
      await sleep(clock, RETRY_MS, signal).catch(() => undefined)
    }
  }

  #take({ revision, events }: RevisionBatch): void {
    const changes = events.flatMap(({ type, kv }) => {
      const path = this.#pathOf(kv)
      const now = type === 'put' ? this.#read(path, kv) : undefined
      if (now instanceof DecryptionError) {
        this.#undecryptable.add(path, now)
        this.wakeAll()
        return []
      }
      this.#undecryptable.forget(path)
      // An unreadable value must not look like a deletion: the garbage collector would delete the
      // object's dependents.
      return type === 'put' && now === undefined ? [] : [{ path, now }]
    })
    this.logs.age(this.#options.clock.now(), this.revision)
    this.change(revision, changes)
  }

  /**
   * Call before each piece of long work. Yields to the event loop when the time slice is used up.
   */
  async turn(): Promise<void> {
    if (this.#options.clock.now() >= this.#turnEnd) this.#turnEnd = await this.#turns.next()
  }

  #pathOf(kv: KeyValue): string {
    // A substring would keep the whole key string in memory.
    return Buffer.from(kv.key).toString('utf8', Buffer.byteLength(this.#options.root))
  }

  /**
   * Undefined for a value that is no object at all, so that a stray key cannot hide the others.
   */
  #read(path: string, kv: KeyValue): IndexedCacheObject | DecryptionError | undefined {
    if (path === MARK) return undefined
    if (this.#unreadable.size > 0) this.#unreadable.delete(path)
    try {
      const found = indexedObject(path, kv, this.#options.encryption)
      if (this.#options.keepsValues === true) found.stored.keep()
      return found
    } catch (error) {
      this.#unreadable.add(path)
      if (error instanceof DecryptionError) {
        this.#options.log.error('lists of a resource fail', { error: error.message })
        return error
      }
      this.#options.log.warn('ignoring a key whose value is not a Kubernetes object', {
        key: kv.keyText,
        error: errorText(error),
      })
      return undefined
    }
  }
}
