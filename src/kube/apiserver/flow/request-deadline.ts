import type { Clock, Timer } from '../../../base/index.ts'
import { ApiError } from '../api-error.ts'
import type { ClientGoneSignal } from '../http/message.ts'

/**
 * The lifetime of one request. It ends when the timeout passes, when the client goes, or when the
 * response is complete. An `AbortController` for each request would cost several times as much.
 */
export class RequestDeadline {
  /** Undefined for a long-running request. */
  readonly timeoutMs: number | undefined
  /** Set by flow control; see `suspend`. */
  onSuspend: (() => void) | undefined
  readonly #clock: Clock
  readonly #endsAt: number
  readonly #listeners = new Set<() => void>()
  readonly #timer: Timer | undefined
  readonly #signal: ClientGoneSignal | undefined
  #isEnded = false
  #isExceeded = false

  constructor(clock: Clock, timeoutMs: number | undefined, signal?: ClientGoneSignal) {
    this.timeoutMs = timeoutMs
    this.#clock = clock
    this.#endsAt = timeoutMs === undefined ? Infinity : clock.now() + timeoutMs
    this.#signal = signal
    if (timeoutMs !== undefined) this.#timer = clock.after(timeoutMs, () => this.#exceed())
    if (signal?.aborted === true) this.end()
    else signal?.addEventListener('abort', this.end)
  }

  /** Whether the timeout ended the request. */
  get isExceeded(): boolean {
    return this.#isExceeded
  }

  /** The time until the timeout. */
  get remainingMs(): number {
    return this.#endsAt - this.#clock.now()
  }

  /**
   * Gives up the request's seat, before it waits for a server that may need one to answer. Throws a
   * 429 if too many requests wait in that way, and a 504 if the request has ended.
   */
  suspend(): void {
    this.check()
    this.onSuspend?.()
    this.onSuspend = undefined
  }

  /** Ends the request. Later calls do nothing. */
  readonly end = (): void => {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#timer?.cancel()
    this.#signal?.removeEventListener('abort', this.end)
    for (const listener of this.#listeners) listener()
    this.#listeners.clear()
  }

  /** Calls `listener` when the request ends, or now if it has ended. */
  onEnd(listener: () => void): void {
    if (this.#isEnded) listener()
    else this.#listeners.add(listener)
  }

  /** Throws a 504 if the request has ended. */
  check(): void {
    if (this.#isEnded) throw timedOut()
  }

  /** Settles as `work` does, but rejects with a 504 if the request ends first. */
  race<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => reject(timedOut())
      this.onEnd(giveUp)
      work.then(
        (value) => {
          this.#listeners.delete(giveUp)
          resolve(value)
        },
        (error: unknown) => {
          this.#listeners.delete(giveUp)
          reject(error)
        },
      )
    })
  }

  #exceed(): void {
    this.#isExceeded = true
    this.end()
  }
}

/** It has no Retry-After: clients would repeat a write that may have been applied. */
function timedOut(): ApiError {
  const message = 'Timeout: request did not complete within the allotted timeout'
  return new ApiError('Timeout', message, {})
}
