import type { Clock } from '../../../base/index.ts'
import type { RequestDeadline } from './request-deadline.ts'

/** With this many requests running or waiting, the thread is likely to have work. */
const BUSY = 16
const WAIT_MS = 5000
const WAITING_MAX = 5000

/**
 * Holds back background requests, such as the writes of Events, while the server is busy. After a
 * bounded wait they compete for seats like any other request.
 */
export class BackgroundRequestGate {
  readonly #clock: Pick<Clock, 'after'>
  /** Each starts a request. The oldest comes first. */
  readonly #waiting = new Set<() => void>()
  #underWay = 0

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock
  }

  /** Counts a request as under way until it ends. */
  count(deadline: RequestDeadline): void {
    this.#underWay++
    deadline.onEnd(this.#onEnd)
  }

  /** Like `count`, but first waits for a lull. Also resolves when the request ends. */
  async countInLull(deadline: RequestDeadline): Promise<void> {
    if (this.#underWay < BUSY || this.#waiting.size >= WAITING_MAX) return this.count(deadline)
    return new Promise((resolve) => {
      const start = (): void => {
        if (!this.#waiting.delete(start)) return
        timer.cancel()
        this.count(deadline)
        resolve()
      }
      const timer = this.#clock.after(Math.min(WAIT_MS, deadline.remainingMs / 4), start)
      this.#waiting.add(start)
      deadline.onEnd(start)
    })
  }

  readonly #onEnd = (): void => {
    if (--this.#underWay < BUSY) this.#waiting.values().next().value?.()
  }
}
