import { assert, bytesToLatin1, Fifo, latin1ToBytes, type Clock } from '../../base/index.ts'
import type { Member } from '../../member/index.ts'
import {
  keySpan,
  range,
  SelectedRange,
  type AnsweredKey,
  type StoredEvent,
  type Watcher,
  type WatchSink,
} from '../../state/mvcc/index.ts'
import {
  EventType,
  SortOrder,
  SortTarget,
  zeros,
  type EncodableMessage,
  type Init,
  type KeyValue,
  type RangeRequest,
} from '../../proto/index.ts'

/** Keys that are looked at in one piece, and how long one slice of that takes. */
const PIECE_KEYS = 250
const SLICE_MS = 1
/** So many who are gone may still have their place behind somebody who stays. */
const GONE_MAX = 1024

/** What a queue needs of its member. */
export type QueueMember = Pick<Member, 'store' | 'watchHub'>

/** Told of the oldest key as it was written, and by which revision; and of its successor. */
export type FirstListener = (kv: EncodableMessage<KeyValue>, revision: number) => void

/** A key since it was created. */
interface Place {
  readonly key: string
  readonly createRevision: number
}

/** Who waits for a key to be the oldest. */
interface Waiter extends Place {
  readonly tell: (first: boolean) => void
}

/**
 * The keys under one prefix in the order they were created, as this member has applied them. One
 * watch and one look at the store serve all who wait here: a change costs the first of them alone,
 * where each would else read all keys for its predecessor.
 */
export class CreationQueue implements WatchSink {
  readonly ready = true
  readonly #member: QueueMember
  readonly #clock: Clock
  readonly #prefix: Uint8Array
  /** By age; those that are gone leave when they come to the front, or before they are many. */
  #places = new Fifo<Place>()
  /** What exists. */
  #created = new Map<string, number>()
  readonly #waiters = new Map<string, Set<Waiter>>()
  readonly #listeners = new Set<FirstListener>()
  #watcher: Watcher | undefined
  #closed = false

  /** To be used once `start` has resolved. */
  constructor(member: QueueMember, clock: Clock, prefix: Uint8Array) {
    this.#member = member
    this.#clock = clock
    this.#prefix = prefix
  }

  /**
   * Looks at the keys there are, in slices since they may be very many, and from then on hears of
   * all that becomes of them. Answers the revision up to which it has looked.
   */
  async start(): Promise<number> {
    for (;;) {
      const revision = await this.#look()
      if (this.#closed) return 0
      // Where a snapshot has taken the store's place meanwhile, all is looked at anew.
      if (revision === undefined) continue
      const span = keySpan(this.#prefix, prefixEnd(this.#prefix))
      const without = { puts: false, deletes: false }
      const watch = { span, startRevision: revision + 1, without, sink: this }
      this.#watcher = this.#member.watchHub.watch(watch)
      return revision
    }
  }

  /**
   * Resolves once `key`, created at `createRevision`, is the oldest: with true, or false when it is
   * gone. Rejects with the reason when `signal` aborts first.
   */
  async turn(key: Uint8Array, createRevision: number, signal: AbortSignal): Promise<boolean> {
    signal.throwIfAborted()
    const name = bytesToLatin1(key)
    // The watch may be behind the store, so that it has yet to hear of the key: not of its end.
    const [kv] = this.#read({ key }).kvs as readonly KeyValue[]
    if (kv?.createRevision !== createRevision) return false
    if (this.#first?.key === name && this.#first.createRevision === createRevision) return true
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#forget(waiter)
        reject(signal.reason as Error)
      }
      const tell = (first: boolean): void => {
        signal.removeEventListener('abort', abort)
        this.#forget(waiter)
        resolve(first)
      }
      const waiter: Waiter = { key: name, createRevision, tell }
      const others = this.#waiters.get(name)
      if (others === undefined) this.#waiters.set(name, new Set([waiter]))
      else others.add(waiter)
      signal.addEventListener('abort', abort, { once: true })
    })
  }

  /** Tells who is the oldest, at once where there is one, until the answer is called. */
  follow(listener: FirstListener): () => void {
    this.#listeners.add(listener)
    this.#tellFirst([listener])
    return () => void this.#listeners.delete(listener)
  }

  close(): void {
    assert(this.#waiters.size + this.#listeners.size === 0, 'nobody waits in a queue that ends')
    this.#closed = true
    if (this.#watcher !== undefined) this.#member.watchHub.cancel(this.#watcher)
  }

  deliver({ events }: { readonly events: readonly StoredEvent[] }): void {
    for (const event of events) {
      const before = this.#first
      const { key, modRevision } = event
      if (event.type === EventType.DELETE) this.#deleted(key, modRevision)
      else if (!this.#created.has(key)) this.#add(key, modRevision)
      const first = this.#first
      if (first === undefined) continue
      if (first !== before) this.#wakeFirst()
      if (event.type === EventType.PUT && key === first.key) {
        for (const listener of this.#listeners) listener(event.kv, modRevision)
      } else if (first !== before) this.#tellFirst(this.#listeners)
    }
  }

  /** So much was written at once that the watch has lost its way: all is looked at anew. */
  compacted(): void {
    void this.start().then((revision) => this.#tellAll(revision))
  }

  #tellAll(revision: number): void {
    for (const waiters of [...this.#waiters.values()]) {
      for (const { key, createRevision, tell } of waiters) {
        // Of those who came later the watch will tell.
        if (createRevision <= revision && this.#created.get(key) !== createRevision) tell(false)
      }
    }
    this.#wakeFirst()
    this.#tellFirst(this.#listeners)
  }

  /** Answers at which revision it has seen all; undefined when the store was replaced meanwhile. */
  async #look(): Promise<number | undefined> {
    const { store } = this.#member
    const order = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND }
    const range = { key: this.#prefix, rangeEnd: prefixEnd(this.#prefix), ...order }
    const selected = new SelectedRange(store, keysOnly(range))
    const pin = store.pin(selected.revision)
    const kvs: AnsweredKey[] = []
    try {
      let end = this.#clock.now() + SLICE_MS
      for (let measured = false; !measured || selected.left > 0;) {
        if (measured) selected.next(kvs, PIECE_KEYS, Infinity)
        else measured = selected.measure(PIECE_KEYS)
        if (this.#clock.now() < end) continue
        await new Promise<void>((resolve) => this.#clock.defer(resolve))
        if (this.#closed || this.#member.store !== store) return undefined
        end = this.#clock.now() + SLICE_MS
      }
    } finally {
      pin.release()
    }
    this.#places = new Fifo()
    this.#created = new Map()
    for (const { key, createRevision } of kvs as readonly KeyValue[]) {
      this.#add(bytesToLatin1(key), createRevision)
    }
    return selected.revision
  }

  /** Without values, so from the index alone. */
  #read(request: Init<RangeRequest>) {
    return range(this.#member.store, keysOnly(request))
  }

  get #first(): Place | undefined {
    for (;;) {
      const place = this.#places.at(0)
      if (place === undefined || this.#exists(place)) return place
      this.#places.shift()
    }
  }

  #exists({ key, createRevision }: Place): boolean {
    return this.#created.get(key) === createRevision
  }

  #add(key: string, createRevision: number): void {
    this.#created.set(key, createRevision)
    this.#places.push({ key, createRevision })
  }

  #deleted(key: string, modRevision: number): void {
    this.#created.delete(key)
    if (this.#places.length > 2 * this.#created.size + GONE_MAX) {
      this.#places.filter((place) => this.#exists(place))
    }
    for (const { createRevision, tell } of this.#waiters.get(key) ?? []) {
      // One that was created anew since is not meant.
      if (createRevision < modRevision) tell(false)
    }
  }

  #wakeFirst(): void {
    const first = this.#first
    if (first === undefined) return
    for (const { createRevision, tell } of this.#waiters.get(first.key) ?? []) {
      if (createRevision === first.createRevision) tell(true)
    }
  }

  #tellFirst(listeners: Iterable<FirstListener>): void {
    const first = this.#first
    if (first === undefined) return
    const { store } = this.#member
    const [kv] = this.#read({ key: latin1ToBytes(first.key), keysOnly: false }).kvs
    // Where the store is ahead and the key gone, the watch will tell of the next one.
    if (kv !== undefined) for (const listener of listeners) listener(kv, store.revision)
  }

  #forget(waiter: Waiter): void {
    const waiters = this.#waiters.get(waiter.key)
    waiters?.delete(waiter)
    if (waiters?.size === 0) this.#waiters.delete(waiter.key)
  }
}

function keysOnly(request: Init<RangeRequest>): RangeRequest {
  return { ...zeros['etcdserverpb.RangeRequest'](), keysOnly: true, ...request } as RangeRequest
}

/** Where the keys under a prefix end: it ends on a slash. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const end = prefix.slice()
  end[end.length - 1] = (end.at(-1) ?? 0) + 1
  return end
}

interface OpenQueue {
  readonly queue: CreationQueue
  readonly started: Promise<number>
  users: number
}

/** The queues of one member, each there while somebody uses it. */
export class CreationQueues {
  readonly #member: QueueMember
  readonly #clock: Clock
  readonly #open = new Map<string, OpenQueue>()

  constructor(member: QueueMember, clock: Clock) {
    this.#member = member
    this.#clock = clock
  }

  /** Lends `use` the queue of a prefix, which ends on a slash. */
  async with<Result>(
    prefix: Uint8Array,
    use: (queue: CreationQueue) => Promise<Result>,
  ): Promise<Result> {
    const name = bytesToLatin1(prefix)
    let open = this.#open.get(name)
    if (open === undefined) {
      const queue = new CreationQueue(this.#member, this.#clock, prefix)
      open = { queue, started: queue.start(), users: 0 }
      this.#open.set(name, open)
    }
    open.users += 1
    try {
      await open.started
      return await use(open.queue)
    } finally {
      open.users -= 1
      if (open.users === 0) {
        this.#open.delete(name)
        open.queue.close()
      }
    }
  }
}
