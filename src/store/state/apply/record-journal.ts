import { EMPTY_BYTES, Fifo, type StateMachineBackend } from '../../../base/index.ts'
import type { StateRecord } from '../../../proto/generated/messages.ts'

/** About 80,000 changes of leases. A backup that falls further behind takes a new snapshot. */
const BYTES_MAX = 24 * 1024 * 1024
/** What a record costs in memory, beyond its bytes. */
const RECORD_COST_BYTES = 280

/** What one entry has changed of leases, users and roles. */
export interface RecordChange {
  readonly index: number
  /** The store's revision after the entry. */
  readonly revision: number
  /** 0 if the entry has no time. */
  readonly time: number
  readonly records: readonly StateRecord[]
  /** Whether it only tells how long leases have left, which an idle store does too. */
  readonly isCheckpoint: boolean
}

/**
 * The backend of leases, users and roles. They have no history in the store, so this keeps their
 * latest changes in memory for a continuous backup.
 */
export class RecordJournal implements StateMachineBackend {
  /** The index of the last entry that changed a record. It is stored with the applied index. */
  changedIndex = 0
  readonly #backend: StateMachineBackend
  /** Undefined until `keep` is called. */
  #changes: Fifo<RecordChange> | undefined
  #completeAfter = Infinity
  #bytes = 0
  /** The writes of the entry that is being applied. */
  #written: StateRecord[] = []

  constructor(backend: StateMachineBackend) {
    this.#backend = backend
  }

  get isKept(): boolean {
    return this.#changes !== undefined
  }

  /** Whether the entry that is being applied has changed a record. */
  get hasWrites(): boolean {
    return this.#written.length > 0
  }

  /** Keeps the changes from now on. */
  keep(): void {
    if (this.isKept) return
    this.#changes = new Fifo()
    this.#completeAfter = this.changedIndex
  }

  /** The changes after an index, in order. Undefined if some of them are not kept. */
  after(index: number): readonly RecordChange[] | undefined {
    const changes = this.#changes
    if (changes === undefined || index < this.#completeAfter) return undefined
    const found: RecordChange[] = []
    for (let at = changes.length - 1; at >= 0; at--) {
      const change = changes.at(at)
      if (change === undefined || change.index <= index) break
      found.push(change)
    }
    return found.reverse()
  }

  /**
   * Ends an entry that has writes. Forgets the changes before `keptRevision`, where the history of
   * keys begins: a backup that lacks one of them also lacks keys, and takes a new snapshot.
   */
  seal(entry: Omit<RecordChange, 'records'>, keptRevision: number): void {
    const records = this.#written
    this.#written = []
    this.changedIndex = entry.index
    const changes = this.#changes
    if (changes === undefined) return
    changes.push({ ...entry, records })
    this.#bytes += costOf(records)
    while (this.#bytes > BYTES_MAX || (changes.at(0)?.revision ?? Infinity) < keptRevision) {
      const oldest = changes.shift()
      if (oldest === undefined) return
      this.#bytes -= costOf(oldest.records)
      this.#completeAfter = oldest.index
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#backend.get(key)
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#written.push({ key, value })
    this.#backend.put(key, value)
  }

  del(key: Uint8Array): void {
    this.#written.push({ key, value: EMPTY_BYTES })
    this.#backend.del(key)
  }

  beforeFlush(save: () => void): void {
    this.#backend.beforeFlush(save)
  }
}

function costOf(records: readonly StateRecord[]): number {
  return records.reduce((sum, { key, value }) => {
    return sum + RECORD_COST_BYTES + key.length + value.length
  }, 0)
}
