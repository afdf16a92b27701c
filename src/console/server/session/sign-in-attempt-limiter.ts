import type { Clock } from '../../../base/index.ts'
import { HttpRefusal } from '../http/messages.ts'

const WINDOW_MS = 60_000
const FAILURES_MAX = 10
const ADDRESSES_MAX = 1024

/** Limits the failed sign-ins of each client address. */
export class SignInAttemptLimiter {
  readonly #clock: Clock
  /** The oldest window first. */
  readonly #windows = new Map<string, { readonly endsAt: number; failures: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Runs an attempt, unless too many have failed. One that is under way counts as failed. */
  async run<Result>(address: string, attempt: () => Promise<Result>): Promise<Result> {
    const now = this.#clock.now()
    for (const [each, { endsAt }] of this.#windows) {
      if (endsAt > now) break
      this.#windows.delete(each)
    }
    const known = this.#windows.get(address)
    if (
      known === undefined ? this.#windows.size >= ADDRESSES_MAX : known.failures >= FAILURES_MAX
    ) {
      throw new HttpRefusal(429, 'too many failed sign-ins; try again in a minute')
    }
    const window = known ?? { endsAt: now + WINDOW_MS, failures: 0 }
    this.#windows.set(address, window)
    window.failures++
    const result = await attempt()
    window.failures--
    return result
  }
}
