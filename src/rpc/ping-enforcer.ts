import { pingStrikesMax } from './limits.ts'

/**
 * Detects clients that ping too often while the server sends nothing. As in grpc-go, any headers or
 * data from the server reset the count, because clients ping to estimate their receive bandwidth.
 */
export class PingEnforcer {
  readonly #minTimeMs: number
  #lastAt = -Infinity
  #said = true
  #strikes = 0

  /** A `minTimeMs` of 0 allows any number of pings. */
  constructor(minTimeMs: number) {
    this.#minTimeMs = minTimeMs
  }

  /** Records that the server has sent headers or data. */
  said(): void {
    this.#said = true
  }

  /** Records a ping. Returns false if there were too many. */
  allows(): boolean {
    if (this.#minTimeMs === 0) return true
    const now = performance.now()
    const early = now - this.#lastAt < this.#minTimeMs
    this.#lastAt = now
    if (this.#said) this.#strikes = 0
    else if (early) this.#strikes += 1
    this.#said = false
    return this.#strikes <= pingStrikesMax
  }
}
