import type { Clock, Timer } from '../../../base/index.ts'
import type { MvccStore, RevisionPin } from '../../state/mvcc/index.ts'

/** Keeps a compaction from removing the writes after a revision, until they are saved. */
export class HistoryHold {
  readonly #clock: Clock
  readonly #onBlocks: () => void
  #pin: RevisionPin | undefined
  #store: MvccStore | undefined
  #expiry: Timer | undefined

  /** `onBlocks` is called when a compaction begins to wait for the hold. */
  constructor(clock: Clock, onBlocks: () => void = () => {}) {
    this.#clock = clock
    this.#onBlocks = onBlocks
  }

  /** Moves the hold, and ends its time limit. It holds nothing if those writes are already gone. */
  moveTo(store: MvccStore, revision: number): void {
    const pin = revision >= store.keptRevision ? store.pin(revision) : undefined
    if (pin !== undefined) pin.onBlocks = this.#onBlocks
    this.release()
    this.#pin = pin
    this.#store = pin && store
  }

  /** Undefined if it holds nothing in that store, as after a snapshot from a peer. */
  revisionIn(store: MvccStore): number | undefined {
    return store === this.#store ? this.#pin?.revision : undefined
  }

  /** Without a limit, a place of backups that is absent would fill the member's disk. */
  releaseAfter(milliseconds: number): void {
    this.#expiry?.cancel()
    this.#expiry = this.#clock.after(milliseconds, () => this.release())
  }

  release(): void {
    this.#expiry?.cancel()
    this.#pin?.release()
    this.#pin = this.#store = undefined
  }
}
