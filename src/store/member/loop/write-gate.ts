import { FairQueue, type ClientPath } from '../../../base/index.ts'
import { LARGE_REQUEST_BYTES } from '../load/load-ledger.ts'
import type { PendingProposal } from './pending-proposal.ts'
import type { WriteWindow } from './write-window.ts'

/** How many answered requests may stay in the queue, beyond as many as still wait. */
const ANSWERED_MAX = 1024

/** Holds clients' writes back while the window is full, and lets them pass in a fair order. */
export class WriteGate {
  /** While it is paused, only the small writes of clients without a queue leave the queue. */
  isPaused = false
  readonly #window: WriteWindow
  /** A request that is answered while it is held leaves when it reaches the front. */
  readonly #queue = new FairQueue<PendingProposal>()
  #held = 0

  constructor(window: WriteWindow) {
    this.#window = window
  }

  get held(): number {
    return this.#held
  }

  /** Whether `next` has a request to return. */
  get isOpen(): boolean {
    if (this.#held === 0) return false
    const isSmall = (this.#queue.peek()?.data.length ?? 0) < LARGE_REQUEST_BYTES
    const isLight = isSmall && this.#queue.isNextAlone
    return (isLight || !this.isPaused) && this.#window.hasRoom(isLight)
  }

  /** Lets a request pass at once and returns true, or holds it. */
  offer(request: PendingProposal, path: ClientPath): boolean {
    if (this.#held === 0 && this.#window.hasRoom(false)) {
      request.position = this.#window.enter(request.cost)
      return true
    }
    request.stage = 'held'
    this.#held += 1
    this.#queue.push(path, request)
    return false
  }

  /** The next request that may pass. It is still `held`. A cancelled one takes no room. */
  next(): PendingProposal | undefined {
    while (this.isOpen) {
      const request = this.#queue.shift()
      if (request?.stage !== 'held') continue
      if (!request.caller.aborted) request.position = this.#window.enter(request.cost)
      return request
    }
    return undefined
  }

  /** A request is no longer held: it has passed, or has been answered. */
  left(): void {
    this.#held -= 1
    if (this.#queue.length <= 2 * this.#held + ANSWERED_MAX) return
    this.#queue.filter(({ stage }) => stage === 'held')
  }

  /** Whether a client is among those that have queued most. */
  isHeavy(path: ClientPath): boolean {
    return this.#queue.isHeavy(path)
  }

  /** The newest request of the client that has queued most. The caller must answer it. */
  evict(): PendingProposal | undefined {
    for (;;) {
      const request = this.#queue.dropHeaviest()
      if (request === undefined || request.stage === 'held') return request
    }
  }
}
