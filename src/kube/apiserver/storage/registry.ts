import { errorText, sleep, Turns, type Clock, type Log } from '../../../base/index.ts'
import {
  CompactedError,
  pages,
  prefix,
  type Client,
  type KeyValue,
  type RevisionBatch,
  type Watch,
} from '../../../client/index.ts'
import { ObjectCache } from './object-cache.ts'
import { ObjectIndex, type Indexed } from './object-index.ts'
import { MARK, progressOf } from './store-progress.ts'
import { indexedObject } from './stored-value.ts'

/** What the registry stands on. */
export interface RegistryOptions {
  readonly client: Client
  readonly clock: Clock
  readonly log: Log
  /** All objects' keys begin with this. */
  readonly root: string
}

const RETRY_MS = 500
const ASK_AGAIN_MS = 100

/**
 * All objects as the store has them, followed by one watch. Lists and watches are answered from
 * here, writes go to the store. It may be behind, and says so: who needs the latest waits for it.
 */
export class Registry extends ObjectCache {
  readonly #options: RegistryOptions
  readonly #turns: Turns
  readonly #closing = new AbortController()
  /** Until then this may go on without letting others have their turn. */
  #turnEnd = 0
  #watch: Watch | undefined
  #askProgress: (watch: Watch) => void = () => {}
  #isAsking = false
  /** Settles with the round that is under way. */
  #round: Promise<unknown> = Promise.resolve()
  #nextRound: Promise<number> | undefined

  constructor(options: RegistryOptions) {
    super()
    this.#options = options
    this.#turns = new Turns(options.clock)
  }

  /** Loads all objects and begins to follow them; rejects when the store cannot be read. */
  async open(): Promise<void> {
    await this.#load()
    void this.#follow()
  }

  close(): void {
    this.#closing.abort()
  }

  /** Resolves once all that was written before the call is in: at the store's revision then. */
  latest(): Promise<number> {
    // A round that has begun may have asked too early: the next is for all who come until it ends.
    this.#nextRound ??= this.#round.then(() => {
      const round = this.#askStore()
      this.#round = round.catch(() => undefined)
      this.#nextRound = undefined
      return round
    })
    return this.#nextRound
  }

  async #askStore(): Promise<number> {
    const { client, root, log } = this.#options
    const seen = this.revision
    const { revision } = await client.range(root, { countOnly: true })
    if (revision < seen) {
      log.warn('the store has gone back, as one that was restored: all is read anew')
      // Until then nobody new is answered, and who is being answered finds the objects of before.
      this.restart(this.index, 0)
      this.#watch?.close()
    }
    await this.reached(revision)
    return revision
  }

  override reached(revision: number, signal?: AbortSignal): Promise<void> {
    const reached = super.reached(revision, signal)
    if (this.isAwaited && !this.#isAsking) this.#askOn()
    return reached
  }

  /** The same, if it does not take longer. */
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

  /** A member leaves the question unanswered while it is behind, and so does one that is lost. */
  #askOn(): void {
    this.#isAsking = this.isAwaited && !this.#closing.signal.aborted
    if (!this.#isAsking) return
    if (this.#watch !== undefined) this.#askProgress(this.#watch)
    this.#options.clock.after(ASK_AGAIN_MS, () => this.#askOn())
  }

  async #load(): Promise<void> {
    const { client, root } = this.#options
    const { revision } = await client.range(root, { countOnly: true })
    const index = new ObjectIndex()
    for await (const kvs of pages(client, prefix(root), revision)) {
      for (const kv of kvs) {
        await this.turn()
        const path = this.#pathOf(kv)
        // A store that has gone back may give a revision to something else.
        const known = this.revision === 0 ? undefined : this.index.get(path)
        const now = known?.stored.revision === kv.modRevision ? known : this.#read(path, kv)
        if (now !== undefined) index.set(now)
      }
    }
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
        for await (const message of this.#watch) {
          await this.turn()
          if (this.revision === 0) break
          if (message.type === 'events') this.#take(message)
          else this.advance(message.revision)
        }
      } catch (error) {
        if (signal.aborted) return
        log.warn('the watch of all objects ended', { error: errorText(error) })
        // What happened meanwhile is gone from history, but not what it led to.
        if (error instanceof CompactedError) await this.#load().catch(() => undefined)
      }
      // However it ended: a closed client's watches end at once, each time.
      await sleep(clock, RETRY_MS, signal).catch(() => undefined)
    }
  }

  #take({ revision, events }: RevisionBatch): void {
    const changes = events.map(({ type, kv }) => {
      const path = this.#pathOf(kv)
      return { path, now: type === 'put' ? this.#read(path, kv) : undefined }
    })
    this.change(revision, changes)
  }

  /** Before each piece of long work: resolves at once, or when others have had their turn. */
  async turn(): Promise<void> {
    if (this.#options.clock.now() >= this.#turnEnd) this.#turnEnd = await this.#turns.next()
  }

  #pathOf(kv: KeyValue): string {
    // A slice of the key's text would keep all of that.
    return Buffer.from(kv.key).toString('utf8', Buffer.byteLength(this.#options.root))
  }

  /** Undefined for what is no object: one strange key must not hide all others. */
  #read(path: string, kv: KeyValue): Indexed | undefined {
    if (path === MARK) return undefined
    try {
      return indexedObject(path, kv)
    } catch (error) {
      this.#options.log.warn('a key holds no object', { key: kv.keyText, error: errorText(error) })
      return undefined
    }
  }
}
