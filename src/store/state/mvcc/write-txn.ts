import { KeyRun, PackedKeys } from '../../../base/index.ts'
import type { LeaseKeyAttacher } from './lease-view.ts'
import type { KeyIndex } from './key-index/key-index.ts'
import type { KeyTree } from './key-index/key-tree.ts'
import type { MvccKeySpan } from './key-index/key-span.ts'
import type { OperationCounts } from './operation-counts.ts'
import { NO_LEASE } from './history/key-value-bytes.ts'
import type { MvccReadView } from './view.ts'

/**
 * The revision being written. Its writes share the main revision after the store's, with subs from
 * 0. Reads through it see those writes. Without a write, the revision stays unused.
 */
export class WriteTxn implements MvccReadView {
  /** Writes so far. */
  count = 0
  readonly #store: MvccReadView
  readonly #leases: LeaseKeyAttacher
  readonly #begin: number
  /** The operation count before this request. */
  #counted: number
  #longSpan: (() => MvccKeySpan) | undefined

  constructor(store: MvccReadView, leases: LeaseKeyAttacher) {
    this.#store = store
    this.#leases = leases
    this.#begin = store.revision
    this.#counted = store.counts.operations
  }

  get pages(): MvccReadView['pages'] {
    return this.#store.pages
  }

  get keys(): KeyTree {
    return this.#store.keys
  }

  /** The new revision as soon as something is written, until then the store's. */
  get revision(): number {
    return this.count > 0 ? this.#begin + 1 : this.#begin
  }

  get compactRevision(): number {
    return this.#store.compactRevision
  }

  get keptRevision(): number {
    return this.#store.keptRevision
  }

  get restoredRevision(): number {
    return this.#store.restoredRevision
  }

  get counts(): OperationCounts {
    return this.#store.counts
  }

  /** The span of the written keys, if the revision deletes too many to iterate at once. */
  get longSpan(): MvccKeySpan | undefined {
    return this.#longSpan?.()
  }

  /** Ends a unit of work. As in etcd, one with several operations counts as a transaction. */
  countPiece(): void {
    const { counts } = this
    if (counts.operations - this.#counted > 1) counts.txns += 1
    this.#counted = counts.operations
  }

  hasLease(id: bigint): boolean {
    return this.#leases.has(id)
  }

  /** Writes one key. The lease exists, or is 0. */
  put(key: string, bytes: Uint8Array, value: Uint8Array, lease: bigint): void {
    const modRevision = this.#begin + 1
    const old = this.keys.get(key)
    const oldLease = old?.lease ?? NO_LEASE
    const live = old !== undefined && old.live
    const kv = {
      key: bytes,
      createRevision: live ? old.createRevision : modRevision,
      modRevision,
      version: live ? old.version + 1 : 1,
      value,
      lease,
    }
    const sub = this.count
    this.pages.put({ main: modRevision, sub }, kv)
    this.count += 1
    this.counts.puts += 1
    this.counts.putBytes += bytes.length + value.length
    this.keys.put(key, old, sub, kv, value.length)
    if (oldLease === lease) return
    if (oldLease !== NO_LEASE) this.#leases.detach(oldLease, key)
    if (lease !== NO_LEASE) this.#leases.attach(lease, key)
  }

  /** Deletes the span's live keys in byte order, and first calls `seen` for each. */
  deleteSpan(span: MvccKeySpan, seen: (index: KeyIndex) => void): void {
    const found = new PackedKeys()
    const leases = new Set<bigint>()
    let last = NO_LEASE
    let piece: PackedKeys | undefined
    let from = 0
    let to = 0
    this.keys.visitLive(span, (index, keys, place) => {
      seen(index)
      const { lease } = index
      if (lease !== last) leases.add((last = lease))
      // Adjacent keys are appended in bulk, because there may be very many.
      if (keys !== piece || place !== to) {
        if (piece !== undefined) found.append(piece, from, to)
        piece = keys
        from = place
      }
      to = place + 1
      return true
    })
    if (piece !== undefined) found.append(piece, from, to)
    leases.delete(NO_LEASE)
    for (const lease of leases) {
      if (found.length === 1) this.#leases.detach(lease, found.at(0))
      else this.#leases.detachSpan(lease, span)
    }
    this.delete(new KeyRun([found]))
  }

  /** Deletes live keys, given in byte order, without detaching them from their leases. */
  delete(found: KeyRun): void {
    if (found.length === 0) return
    const main = this.#begin + 1
    this.pages.tombstones(main, this.count, found)
    const areMany = this.keys.deleted(main, this.count, found)
    this.count += found.length
    if (!areMany) return
    const span = { from: found.at(0), to: `${found.at(found.length - 1)}\0` }
    // Other writes of the revision may be to any key.
    this.#longSpan = () => (this.count === found.length ? span : { from: '', to: undefined })
  }
}
