import type { SimEventScheduler } from './sim-event-scheduler.ts'
import { FaultOverridableValue } from '../../base/index.ts'

/** The wall time at which every world begins: 2026-01-01T00:00:00Z. */
const EPOCH_MS = Date.UTC(2026, 0, 1)

/**
 * A machine's two clocks, which outlive its processes. The monotonic clock can run fast or slow, or
 * stop. The wall clock can jump or be frozen.
 */
export class SimMachineClocks {
  readonly #scheduler: SimEventScheduler
  /** The monotonic reading at the last rate change. `#changedAt` is the world time of it. */
  #shown = 0
  #changedAt = 0
  readonly #rate = new FaultOverridableValue(1)
  #wallAheadMs = 0
  readonly #wallStands = new FaultOverridableValue<number | undefined>(undefined)

  constructor(scheduler: SimEventScheduler) {
    this.#scheduler = scheduler
  }

  /** Local milliseconds per millisecond of world time. */
  get rate(): number {
    return this.#rate.value
  }

  /** Changes the rate until the returned function is called. 0 models a suspended machine. */
  setRate(rate: number): () => void {
    this.#look()
    const end = this.#rate.change(rate)
    return () => {
      this.#look()
      end()
    }
  }

  now(): number {
    return this.#shown + (this.#scheduler.now - this.#changedAt) * this.rate
  }

  wallTime(): number {
    return this.#wallStands.value ?? Math.floor(EPOCH_MS + this.#scheduler.now + this.#wallAheadMs)
  }

  /** Steps the wall clock, as an operator or a faulty time server does. */
  jumpWall(milliseconds: number): void {
    this.#wallAheadMs += milliseconds
  }

  /** Freezes the wall clock until the returned function is called. */
  holdWall(): () => void {
    return this.#wallStands.change(this.wallTime())
  }

  /** Unfreezes the wall clock, as a machine does by reading its hardware clock on wake-up. */
  readBattery(): void {
    this.#wallStands.reset()
  }

  /** Saves the monotonic reading before a rate change. */
  #look(): void {
    this.#shown = this.now()
    this.#changedAt = this.#scheduler.now
  }
}
