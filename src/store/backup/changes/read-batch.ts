import { assert, type Clock, type TimeSlicer } from '../../../base/index.ts'
import { codec, type ChainPosition, type Change, type Encodable } from '../../../proto/index.ts'
import type { Event } from '../../../proto/index.ts'
import type { RecordChange } from '../../state/apply/index.ts'
import {
  HistoryRecordCursor,
  StoredEvent,
  type MvccStore,
  type StampRun,
} from '../../state/mvcc/index.ts'

const batchCodec = codec('keelson.changes.ChangeBatch')

/** A file ends with the revision that passes this size. */
const FILE_BYTES = 8 * 1024 * 1024
/** One step encodes at most this many writes and bytes. */
const STEP_WRITES = 256
const STEP_BYTES = 256 * 1024

/** The next changes of a store, as an encoded `ChangeBatch`. */
export interface EncodedChangeBatch {
  /** In pieces, because each copy of a busy store's changes shows in its CPU time. */
  readonly batch: readonly Uint8Array[]
  readonly to: ChainPosition
  /** Whether the size limit has left changes for the next batch. */
  readonly hasMore: boolean
}

/** A store with its unsaved changes. The caller keeps its history after `from` pinned. */
export interface UnsavedChanges {
  readonly store: MvccStore
  readonly from: ChainPosition
  /** The journal's changes after `from`, up to the store's present revision. */
  readonly records: readonly RecordChange[]
}

/** The time by which a position tells whether a store has the same history. 0 if there is none. */
export function revisionTimeOf({ stamps }: MvccStore, revision: number): number {
  return stamps.runOf(revision)?.time ?? 0
}

/** Encodes changes in slices, while the store goes on. `check` throws to end it after a pause. */
export async function readBatch(
  unsaved: UnsavedChanges,
  { clock, turns }: { readonly clock: Clock; readonly turns: TimeSlicer },
  check: () => void,
): Promise<EncodedChangeBatch> {
  const reader = new ChangeBatchReader(unsaved)
  const pieces: Uint8Array[] = []
  let end = -Infinity
  for (let bytes = 0; !reader.isDone(bytes >= FILE_BYTES);) {
    if (clock.now() >= end) {
      end = await turns.next()
      check()
    }
    // Protobuf merges concatenated messages.
    const piece = batchCodec.encode({ changes: reader.step(bytes >= FILE_BYTES) })
    pieces.push(piece)
    bytes += piece.length
  }
  const { store, from } = unsaved
  const to = reader.position()
  pieces.push(batchCodec.encode({ from, to, compactRevision: Math.max(store.compactRevision, 0) }))
  return { batch: pieces, to, hasMore: !reader.isDone(false) }
}

/** Merges the history of keys with the journal, in the order in which the store applied them. */
class ChangeBatchReader {
  readonly #store: MvccStore
  readonly #records: readonly RecordChange[]
  readonly #lastRevision: number
  /** The last revision that is complete. */
  #revision: number
  #index: number
  #time: number
  #nextRecord = 0
  /** The writes that are read of the revision after `#revision`. */
  #sub = 0
  #cursor: HistoryRecordCursor | undefined
  /** The stamp of the last revision, which a busy store shares among many. */
  #run: StampRun | undefined
  #bytes = 0

  constructor({ store, from, records }: UnsavedChanges) {
    this.#store = store
    this.#records = records
    this.#lastRevision = store.revision
    this.#revision = from.revision
    this.#index = from.index
    this.#time = from.time
  }

  /** A batch that `isFull` still takes the rest of its last revision, and that one's records. */
  isDone(isFull: boolean): boolean {
    if (this.#sub > 0 || this.#dueRecord() !== undefined) return false
    return isFull || this.#revision === this.#lastRevision
  }

  position(): ChainPosition {
    const revision = this.#revision
    const revisionTime = revisionTimeOf(this.#store, revision)
    return { revision, revisionTime, index: this.#index, time: this.#time }
  }

  step(isFull: boolean): readonly Encodable<Change>[] {
    const changes: Encodable<Change>[] = []
    this.#bytes = 0
    while (changes.length < STEP_WRITES && this.#bytes < STEP_BYTES && !this.isDone(isFull)) {
      const record = this.#dueRecord()
      changes.push(record === undefined ? this.#readWrites() : this.#takeRecord(record))
      if (this.#sub > 0) break
    }
    return changes
  }

  #dueRecord(): RecordChange | undefined {
    const record = this.#records[this.#nextRecord]
    return record !== undefined && record.revision <= this.#revision ? record : undefined
  }

  #takeRecord({ index, records, revision, time }: RecordChange): Encodable<Change> {
    this.#nextRecord += 1
    this.#index = index
    this.#time = Math.max(this.#time, time)
    return { index, records, revision, time }
  }

  #readWrites(): Encodable<Change> {
    const store = this.#store
    const revision = this.#revision + 1
    const cursor = (this.#cursor ??= new HistoryRecordCursor(store.pages, revision))
    const events: Encodable<Event>[] = []
    for (; cursor.main === revision && events.length < STEP_WRITES; cursor.advance()) {
      const event = new StoredEvent(store, cursor.page, cursor.at)
      this.#bytes += event.bytes
      events.push({ type: event.type, kv: event.kv })
    }
    assert(events.length > 0, 'each revision after a pinned one has its records')
    const firstSub = this.#sub
    this.#sub = cursor.main === revision ? firstSub + events.length : 0
    if (this.#sub === 0) this.#revision = revision
    const isInRun = this.#run !== undefined && revision <= this.#run.last
    const run = (this.#run = isInRun ? this.#run : store.stamps.runOf(revision))
    const { time = 0, user = '' } = run?.isUpperBound === false ? run : {}
    this.#time = Math.max(this.#time, time)
    return { revision, firstSub, time, user, events }
  }
}
