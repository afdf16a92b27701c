import { KeyRun, PackedKeys } from '../../base/index.ts'
import type { LeaseView } from './lease-view.ts'
import type { KeyIndex } from './key-index/key-index.ts'
import type { KeyTree } from './key-index/key-tree.ts'
import type { KeySpan } from './key-index/key-span.ts'
import type { OperationCounts } from './operation-counts.ts'
import { NO_LEASE } from './history/key-value-bytes.ts'
import type { View } from './view.ts'

/**
 * One revision in the making. All its writes share the main revision that follows the store's, and
 * count their subs from 0. Reads through it see what it has written. It stays without effect, and
 * the revision unused, while nothing is written.
 */
export class RevisionWrite implements View {
  /** Writes so far. */
  count = 0
  readonly #store: View
  readonly #leases: LeaseView
  readonly #begin: number
  /** Operations counted before this piece of work. */
  #counted: number
  #longSpan: (() => KeySpan) | undefined

  constructor(store: View, leases: LeaseView) {
    this.#store = store
    this.#leases = leases
    this.#begin = store.revision
    this.#counted = store.counts.operations
  }

  get pages(): View['pages'] {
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

  /** Where its keys lie, if it has deleted so many that this is no time to go through them. */
  get longSpan(): KeySpan | undefined {
    return this.#longSpan?.()
  }

  /** Ends a piece of work: one of more than one operation counts as a transaction (etcd). */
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

  /** Deletes, in byte order, the keys of the span that exist; `seen` is told of each before. */
  deleteSpan(span: KeySpan, seen: (index: KeyIndex) => void): void {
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
      // Those that lie side by side are added in one piece, since they may be very many.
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

  /** Deletes keys that exist, in byte order; no lease is told. */
  delete(found: KeyRun): void {
    if (found.length === 0) return
    const main = this.#begin + 1
    this.pages.tombstones(main, this.count, found)
    const areMany = this.keys.deleted(main, this.count, found)
    this.count += found.length
    if (!areMany) return
    const span = { from: found.at(0), to: `${found.at(found.length - 1)}\0` }
    // What else the revision has written may lie anywhere.
    this.#longSpan = () => (this.count === found.length ? span : { from: '', to: undefined })
  }
}
