import type { Clock } from '../../../base/index.ts'
import { WatchHub, type MvccStore } from '../../state/mvcc/index.ts'

/** The length of one slice. It is short because a put needs many turns, and waits in each. */
const SLICE_MS = 1

/** Owns the member's watch hub, and serves its unsynced watchers in slices until all are synced. */
export class WatchPump {
  readonly hub: WatchHub
  readonly #clock: Clock
  readonly #fatal: (error: unknown) => void
  #scheduled = false
  #halted = false

  /** `fatal` is called when reading history fails. */
  constructor(clock: Clock, store: MvccStore, fatal: (error: unknown) => void) {
    this.hub = new WatchHub(store, { onWork: () => this.#schedule() })
    this.#clock = clock
    this.#fatal = fatal
  }

  halt(): void {
    this.#halted = true
  }

  #schedule(): void {
    if (this.#scheduled || this.#halted) return
    this.#scheduled = true
    this.#clock.defer(() => {
      this.#scheduled = false
      if (!this.#halted) this.#pump()
    })
  }

  #pump(): void {
    const end = this.#clock.now() + SLICE_MS
    try {
      if (this.hub.pump(() => this.#clock.now() < end)) this.#schedule()
    } catch (error) {
      this.#fatal(error)
    }
  }
}
