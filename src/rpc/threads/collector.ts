import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** The amount of garbage that justifies a pause of some tens of milliseconds. */
const LEFT_BYTES = 64 * 1024 * 1024

/** Stalled clients are disconnected one after another, so one collection waits for several. */
const WAIT_MS = 1000

/**
 * Forces a garbage collection after unread replies were discarded. V8 collects in response to
 * allocation, and a connection thread allocates so little that it would keep them for hours.
 */
export class Collector {
  #leftBytes = 0
  #waits = false

  /** Records the bytes that were still queued when a connection closed. */
  left(bytes: number): void {
    this.#leftBytes += bytes
    if (this.#leftBytes < LEFT_BYTES || this.#waits) return
    this.#waits = true
    setTimeout(() => {
      this.#waits = false
      this.#leftBytes = 0
      collect()
    }, WAIT_MS)
  }
}

function collect(): void {
  // Node offers no other API for this. A context created after setting the flag has `gc`.
  setFlagsFromString('--expose-gc')
  const gc = runInNewContext('gc') as () => void
  gc()
}
