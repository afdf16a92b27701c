import { assert, bytesToLatin1, Fifo, latin1ToBytes, type Clock } from '../../../base/index.ts'
import type { Member } from '../../member/index.ts'
import {
  keySpan,
  range,
  SelectedRangeScan,
  type RangeReplyKeyValue,
  type StoredEvent,
  type Watcher,
  type WatchBatchSink,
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
} from '../../../proto/index.ts'

/** The keys scanned between clock checks, and the length of a time slice. */
const PIECE_KEYS = 250
const SLICE_MS = 1
/** The number of deleted entries tolerated in the queue before it is filtered. */
const DELETED_MAX = 1024

/** What a queue needs of its member. */
export type KeyWaitQueueHost = Pick<Member, 'store' | 'watchHub'>

/**
 * Called with the oldest key and a revision, when that key is written or another becomes oldest.
 */
export type OldestKeyListener = (kv: EncodableMessage<KeyValue>, revision: number) => void

/** One generation of a key. */
interface KeyWaitQueueEntry {
  readonly key: string
  readonly createRevision: number
}

/** A caller that waits for its key to become the oldest. */
interface OldestKeyWaiter extends KeyWaitQueueEntry {
  readonly settle: (first: boolean) => void
}

/**
 * The keys under one prefix in creation order, as applied on this member. One scan and one watch
 * serve all local waiters, and a change wakes only the first. Otherwise each waiter would read all
 * keys to find its predecessor.
 */
export class LockQueue implements WatchBatchSink {
  readonly ready = true
  readonly #member: KeyWaitQueueHost
  readonly #clock: Clock
  readonly #prefix: Uint8Array
  /** Oldest first. Deleted keys are dropped when they reach the front, or when they become many. */
  #entries = new Fifo<KeyWaitQueueEntry>()
  /** The create revision of each existing key. */
  #created = new Map<string, number>()
  readonly #waiters = new Map<string, Set<OldestKeyWaiter>>()
  readonly #listeners = new Set<OldestKeyListener>()
  #watcher: Watcher | undefined
  #closed = false

  /** The queue is usable once `start` has resolved. */
  constructor(member: KeyWaitQueueHost, clock: Clock, prefix: Uint8Array) {
    this.#member = member
    this.#clock = clock
    this.#prefix = prefix
  }

  /**
   * Scans the existing keys in time slices, then watches the prefix. Returns the scan's revision.
   */
  async start(): Promise<number> {
    for (;;) {
      const revision = await this.#scan()
      if (this.#closed) return 0
      // A snapshot replaced the store during the scan, so scan again.
      if (revision === undefined) continue
      const span = keySpan(this.#prefix, prefixEnd(this.#prefix))
      const without = { puts: false, deletes: false }
      const watch = { span, startRevision: revision + 1, without, sink: this }
      this.#watcher = this.#member.watchHub.watch(watch)
      return revision
    }
  }

  /**
   * Resolves to true once `key`, created at `createRevision`, is the oldest, or to false if it is
   * deleted. Rejects with the signal's reason if that aborts first.
   */
  async turn(key: Uint8Array, createRevision: number, signal: AbortSignal): Promise<boolean> {
    signal.throwIfAborted()
    const name = bytesToLatin1(key)
    // Check the store: the watch may lag, so a key that it has not seen need not be deleted.
    const [kv] = this.#read({ key }).kvs as readonly KeyValue[]
    if (kv?.createRevision !== createRevision) return false
    if (this.#first?.key === name && this.#first.createRevision === createRevision) return true
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#forget(waiter)
        reject(signal.reason as Error)
      }
      const settle = (first: boolean): void => {
        signal.removeEventListener('abort', abort)
        this.#forget(waiter)
        resolve(first)
      }
      const waiter: OldestKeyWaiter = { key: name, createRevision, settle }
      const others = this.#waiters.get(name)
      if (others === undefined) this.#waiters.set(name, new Set([waiter]))
      else others.add(waiter)
      signal.addEventListener('abort', abort, { once: true })
    })
  }

  /**
   * Reports the oldest key now, if any, and on each change. Returns a function that unsubscribes.
   */
  follow(listener: OldestKeyListener): () => void {
    this.#listeners.add(listener)
    this.#reportFirst([listener])
    return () => void this.#listeners.delete(listener)
  }

  close(): void {
    assert(
      this.#waiters.size + this.#listeners.size === 0,
      'a closing queue has no waiters or listeners',
    )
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
      } else if (first !== before) this.#reportFirst(this.#listeners)
    }
  }

  /** The watch fell behind a compaction, so the prefix is scanned again. */
  compacted(): void {
    void this.start().then((revision) => this.#notifyAll(revision))
  }

  #notifyAll(revision: number): void {
    for (const waiters of [...this.#waiters.values()]) {
      for (const { key, createRevision, settle } of waiters) {
        // Keys created after the scan are left to the watch.
        if (createRevision <= revision && this.#created.get(key) !== createRevision) settle(false)
      }
    }
    this.#wakeFirst()
    this.#reportFirst(this.#listeners)
  }

  /** Scans the prefix. Returns the revision read, or undefined if the store was replaced. */
  async #scan(): Promise<number | undefined> {
    const { store } = this.#member
    const order = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND }
    const range = { key: this.#prefix, rangeEnd: prefixEnd(this.#prefix), ...order }
    const selected = new SelectedRangeScan(store, keysOnly(range))
    const pin = store.pin(selected.revision)
    const kvs: RangeReplyKeyValue[] = []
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
    this.#entries = new Fifo()
    this.#created = new Map()
    for (const { key, createRevision } of kvs as readonly KeyValue[]) {
      this.#add(bytesToLatin1(key), createRevision)
    }
    return selected.revision
  }

  /** Reads keys only by default, which the index serves alone. */
  #read(request: Init<RangeRequest>) {
    return range(this.#member.store, keysOnly(request))
  }

  get #first(): KeyWaitQueueEntry | undefined {
    for (;;) {
      const entry = this.#entries.at(0)
      if (entry === undefined || this.#exists(entry)) return entry
      this.#entries.shift()
    }
  }

  #exists({ key, createRevision }: KeyWaitQueueEntry): boolean {
    return this.#created.get(key) === createRevision
  }

  #add(key: string, createRevision: number): void {
    this.#created.set(key, createRevision)
    this.#entries.push({ key, createRevision })
  }

  #deleted(key: string, modRevision: number): void {
    this.#created.delete(key)
    if (this.#entries.length > 2 * this.#created.size + DELETED_MAX) {
      this.#entries.filter((entry) => this.#exists(entry))
    }
    for (const { createRevision, settle } of this.#waiters.get(key) ?? []) {
      // Skip the waiters of a key that was created again after this deletion.
      if (createRevision < modRevision) settle(false)
    }
  }

  #wakeFirst(): void {
    const first = this.#first
    if (first === undefined) return
    for (const { createRevision, settle } of this.#waiters.get(first.key) ?? []) {
      if (createRevision === first.createRevision) settle(true)
    }
  }

  #reportFirst(listeners: Iterable<OldestKeyListener>): void {
    const first = this.#first
    if (first === undefined) return
    const { store } = this.#member
    const [kv] = this.#read({ key: latin1ToBytes(first.key), keysOnly: false }).kvs
    // If the store has already deleted the key, the watch will report its successor.
    if (kv !== undefined) for (const listener of listeners) listener(kv, store.revision)
  }

  #forget(waiter: OldestKeyWaiter): void {
    const waiters = this.#waiters.get(waiter.key)
    waiters?.delete(waiter)
    if (waiters?.size === 0) this.#waiters.delete(waiter.key)
  }
}

function keysOnly(request: Init<RangeRequest>): RangeRequest {
  return { ...zeros['etcdserverpb.RangeRequest'](), keysOnly: true, ...request } as RangeRequest
}

/** The range end for a prefix that ends in a slash. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const end = prefix.slice()
  end[end.length - 1] = (end.at(-1) ?? 0) + 1
  return end
}

interface RefCountedKeyWaitQueue {
  readonly queue: LockQueue
  readonly started: Promise<number>
  users: number
}

/** A member's queues by prefix. Each exists only while it is in use. */
export class KeyWaitQueuesByPrefix {
  readonly #member: KeyWaitQueueHost
  readonly #clock: Clock
  readonly #open = new Map<string, RefCountedKeyWaitQueue>()

  constructor(member: KeyWaitQueueHost, clock: Clock) {
    this.#member = member
    this.#clock = clock
  }

  /** Runs `use` with the queue of a prefix, which must end in a slash. */
  async with<Result>(
    prefix: Uint8Array,
    use: (queue: LockQueue) => Promise<Result>,
  ): Promise<Result> {
    const name = bytesToLatin1(prefix)
    let open = this.#open.get(name)
    if (open === undefined) {
      const queue = new LockQueue(this.#member, this.#clock, prefix)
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
