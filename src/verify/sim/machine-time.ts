import type { Scheduler } from './scheduler.ts'
import { Setting } from './setting.ts'

/** The wall time at which every world begins: 2026-01-01T00:00:00Z. */
const EPOCH_MS = Date.UTC(2026, 0, 1)

/**
 * The two clocks of one machine, which outlive its processes: a monotonic one that may run fast,
 * slow or not at all, and a wall clock that somebody keeps right, or sets wrong, or holds.
 */
export class MachineTime {
  readonly #scheduler: Scheduler
  /** What the monotonic clock showed when its speed changed last, and when that was. */
  #shown = 0
  #changedAt = 0
  readonly #rate = new Setting(1)
  #wallAheadMs = 0
  readonly #wallStands = new Setting<number | undefined>(undefined)

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  /** Local milliseconds in one of the world's. */
  get rate(): number {
    return this.#rate.value
  }

  /** Changes the speed, until the answer is called; 0 for a machine whose processes are paused. */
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

  /** Sets the wall clock, as an operator or a wrong time server does. */
  jumpWall(milliseconds: number): void {
    this.#wallAheadMs += milliseconds
  }

  /** Has the wall clock stand still, until the answer is called. */
  holdWall(): () => void {
    return this.#wallStands.change(this.wallTime())
  }

  /** The machine reads the time from its battery clock, as when it wakes up: it stands no more. */
  readBattery(): void {
    this.#wallStands.reset()
  }

  /** Notes what the monotonic clock shows before its speed changes. */
  #look(): void {
    this.#shown = this.now()
    this.#changedAt = this.#scheduler.now
  }
}
