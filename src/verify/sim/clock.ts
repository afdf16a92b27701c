import type { Clock, Timer } from '../../base/index.ts'
import type { Life } from './life.ts'
import { MachineTime } from './machine-time.ts'
import type { Scheduler } from './scheduler.ts'

/**
 * Virtual time as one life sees it. Like a stopped process, a paused life misses nothing: its
 * overdue timers fire when it is resumed. A life that ended never hears of its timers again.
 */
export class SimClock implements Clock {
  readonly #scheduler: Scheduler
  readonly #life: Life | undefined
  readonly #time: MachineTime

  /**
   * Without a life: the world's own clock, for schedules of faults and for judges. `time` is that
   * of the life's machine; without one it is the world's.
   */
  constructor(scheduler: Scheduler, life: Life | undefined, time = new MachineTime(scheduler)) {
    this.#scheduler = scheduler
    this.#life = life
    this.#time = time
  }

  now(): number {
    return this.#time.now()
  }

  wallTime(): number {
    return this.#time.wallTime()
  }

  after(milliseconds: number, fire: () => void): Timer {
    const time = this.#time
    const due = time.now() + milliseconds
    const wait = (rest: number): Timer =>
      this.#scheduler.after(waitMs(rest, time.rate), this.#life, () => {
        // A clock that has been slowed down meanwhile is not there yet.
        const left = due - time.now()
        if (left < ROUNDING_MS) fire()
        else timer = wait(left)
      })
    let timer = wait(milliseconds)
    return { cancel: () => timer.cancel() }
  }

  defer(fire: () => void): void {
    this.#scheduler.after(0, this.#life, fire)
  }
}

/** Less than this is what sums of times are wrong by. */
const ROUNDING_MS = 1e-6
/** A clock that stands still is looked at again after this. */
const STANDS_MS = 100

/** How long the world waits until a clock of that speed has gone on by `rest`. */
function waitMs(rest: number, rate: number): number {
  // Whoever waits for what a timer was short of must not find the same time for ever.
  return rate === 0 ? STANDS_MS : Math.max(rest, ROUNDING_MS) / rate
}
