import { assert, bytesToLatin1, latin1ToBytes } from '../../../base/index.ts'
import type {
  StateMachineBackend,
  DiskBatchOptions,
  DiskStoreReadView,
  OrderedKeyValueDb,
  DiskWrite,
  ValuePartReader,
} from '../../../base/index.ts'
import { MemberError } from '../api.ts'

/** Bytes of unwritten state at which a flush starts at once instead of waiting for its time. */
export const FLUSH_BYTES = 1024 * 1024

/** By latin1 key; null is a deletion. */
type UnflushedStateWrites = Map<string, Uint8Array | null>

/**
 * The state machine's backend over one store. Writes gather in memory and each flush is one batch,
 * so an entry's data and the applied index are stored atomically.
 *
 * One flush is in flight at a time. Batches are not synced by default, because the Raft log holds
 * the same data. Log truncation and snapshots ask for a sync.
 */
export class BatchingBackend implements StateMachineBackend {
  #opened: OrderedKeyValueDb | undefined
  #fresh: UnflushedStateWrites = new Map()
  #flushing: UnflushedStateWrites = new Map()
  #freshBytes = 0
  #busy: Promise<void> | undefined
  #closed = false
  /** Remembered, because the caller of the failed flush may not be able to stop the member. */
  #failure: { readonly error: unknown } | undefined
  readonly #saves: (() => void)[] = []

  /** Without a store, call `open` before use. */
  constructor(store?: OrderedKeyValueDb) {
    this.#opened = store
  }

  /**
   * Attaches the store. It comes late because the state machine is loaded while the store opens.
   */
  open(store: OrderedKeyValueDb): void {
    this.#opened = store
  }

  beforeFlush(save: () => void): void {
    this.#saves.push(save)
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (this.#fresh.size > 0 || this.#flushing.size > 0) {
      const name = bytesToLatin1(key)
      const written = this.#fresh.get(name)
      if (written !== undefined) return written ?? undefined
      const pending = this.#flushing.get(name)
      if (pending !== undefined) return pending ?? undefined
    }
    return this.#store.get(key)
  }

  partsOf(key: Uint8Array): ValuePartReader | undefined {
    const name = bytesToLatin1(key)
    if (this.#fresh.has(name) || this.#flushing.has(name)) return undefined
    return this.#store.partsOf?.(key)
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#fresh.set(bytesToLatin1(key), value)
    this.#freshBytes += key.length + value.length
  }

  del(key: Uint8Array): void {
    this.#fresh.set(bytesToLatin1(key), null)
    this.#freshBytes += key.length
  }

  /** Bytes written and not yet handed to the store. */
  get pendingBytes(): number {
    return this.#freshBytes
  }

  /** Whether a flush is under way. */
  get flushing(): boolean {
    return this.#busy !== undefined
  }

  /**
   * Writes everything so far to the store, durably with `sync`, and returns whether there was work.
   * Calls queue behind the flush in flight. Does nothing once closed, as for a replaced state.
   */
  async flush(sync: boolean): Promise<boolean> {
    while (this.#busy !== undefined) await this.#busy
    if (this.#closed) return false
    // Fail even with nothing new to write, because the store lacks the failed batch.
    if (this.#failure !== undefined) throw this.#failure.error
    // No entry is applied between this and the write, so the batch is consistent.
    for (const save of this.#saves) save()
    if (this.#fresh.size === 0 && !sync) return false
    await this.#begin({ sync })
    return true
  }

  /**
   * Writes out part of a state, without running the `beforeFlush` hooks. The state is valid only
   * after the next `flush`, and must be rebuilt if that never happens.
   */
  async flushPart(): Promise<void> {
    while (this.#busy !== undefined) await this.#busy
    await this.#begin({ sync: false, more: true })
  }

  /**
   * Pins what the store holds once all written so far is in it; the caller closes it. Throws
   * MemberError `leaderChanged` once closed: a received state may take the place of this one.
   */
  async snapshot(): Promise<DiskStoreReadView> {
    await this.flush(false)
    while (this.#busy !== undefined) await this.#busy
    this.#refuseClosed()
    return this.#store.snapshot()
  }

  /** Syncs, then returns free space to the file system. Throws as `snapshot` does. */
  async compact(): Promise<void> {
    await this.flush(true)
    this.#refuseClosed()
    await this.#store.compact()
  }

  /** Closes the store after the batch in flight. Unflushed writes are discarded. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#busy?.catch(() => {
      // The caller of the flush gets this error.
    })
    await this.#store.close()
  }

  #refuseClosed(): void {
    if (this.#closed) throw new MemberError('leaderChanged', 'the state was replaced or closed')
  }

  get #store(): OrderedKeyValueDb {
    assert(this.#opened !== undefined, 'a backend has a store before it is used')
    return this.#opened
  }

  #begin(options: DiskBatchOptions): Promise<void> {
    this.#busy = this.#write(options).finally(() => {
      this.#busy = undefined
    })
    return this.#busy
  }

  async #write(options: DiskBatchOptions): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error
    assert(this.#flushing.size === 0, 'one flush is in flight at a time')
    this.#flushing = this.#fresh
    this.#fresh = new Map()
    this.#freshBytes = 0
    const writes: DiskWrite[] = []
    for (const [name, value] of this.#flushing) {
      const key = latin1ToBytes(name)
      writes.push(value === null ? { type: 'del', key } : { type: 'put', key, value })
    }
    try {
      await this.#store.batch(writes, options)
    } catch (error) {
      this.#failure = { error }
      throw error
    }
    this.#flushing = new Map()
  }
}
