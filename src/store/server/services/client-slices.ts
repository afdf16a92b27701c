import type { Clock, TimeSlicer } from '../../../base/index.ts'
import { Measure, type LoadAccount } from '../../member/index.ts'

/** The time slices of one long read. It waits for its client's turns, and counts what it uses. */
export class ClientSlices {
  readonly #clock: Pick<Clock, 'now'>
  readonly #turns: TimeSlicer
  readonly #account: LoadAccount
  /** When the work began that is not counted yet; undefined while the read waits. */
  #since: number | undefined

  constructor(
    { clock, turns }: { readonly clock: Pick<Clock, 'now'>; readonly turns: TimeSlicer },
    account: LoadAccount,
  ) {
    this.#clock = clock
    this.#turns = turns
    this.#account = account
    this.#since = clock.now()
  }

  /** Resolves at the next turn, with the time at which that slice ends. */
  async next(): Promise<number> {
    this.worked(0)
    const end = await this.#turns.next(this.#account.connection.path)
    this.#since = this.#clock.now()
    return end
  }

  /** Counts the slice so far, which has made this many bytes of the reply. */
  worked(sentBytes: number): void {
    if (this.#since !== undefined)
      this.#account.add(Measure.busyMs, this.#clock.now() - this.#since)
    this.#since = undefined
    this.#account.add(Measure.sentBytes, sentBytes)
  }
}
