/** A rate limiter that allows `perSecond` events, in bursts of up to `burst`. */
export class TokenBucket {
  readonly #burst: number
  readonly #perSecond: number
  #tokens: number
  #filledAt = performance.now()

  constructor(burst: number, perSecond: number) {
    this.#burst = burst
    this.#perSecond = perSecond
    this.#tokens = burst
  }

  /** Takes a token. Returns false if none is left. */
  take(): boolean {
    this.#fill()
    if (this.#tokens < 1) return false
    this.#tokens -= 1
    return true
  }

  #fill(): void {
    const now = performance.now()
    const since = (now - this.#filledAt) / 1000
    this.#filledAt = now
    this.#tokens = Math.min(this.#burst, this.#tokens + since * this.#perSecond)
  }
}
