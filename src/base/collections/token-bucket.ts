/** Refills at a rate, and holds up to `burst` tokens. Taking more than it holds leaves a debt. */
export class TokenBucket {
  readonly #perSecond: number
  readonly #burst: number
  #tokens: number
  #filledAt = -Infinity

  constructor(perSecond: number, burst = perSecond) {
    this.#perSecond = perSecond
    this.#tokens = this.#burst = burst
  }

  /** Whether it has a token at this time, in monotonic milliseconds. */
  isOpen(now: number): boolean {
    if (this.#perSecond === 0) return false
    const gained = ((now - this.#filledAt) * this.#perSecond) / 1000
    this.#tokens = Math.min(this.#tokens + gained, this.#burst)
    this.#filledAt = now
    return this.#tokens >= 1
  }

  take(amount: number): void {
    this.#tokens -= amount
  }

  /** Like `take`, but it adds to the debt only until that is one burst. */
  takePart(amount: number): void {
    this.take(Math.min(amount, Math.max(this.#tokens + this.#burst, 0)))
  }
}
