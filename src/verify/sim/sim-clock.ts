import type { Clock, Timer } from '../../base/index.ts'
import type { SimProcessRun } from './sim-process-run.ts'
import { SimMachineClocks } from './sim-machine-clocks.ts'
import type { SimEventScheduler } from './sim-event-scheduler.ts'

/**
 * Virtual time as one process sees it. A paused process fires its overdue timers when it resumes,
 * and the timers of a crashed process never fire.
 */
export class SimClock implements Clock {
  readonly #scheduler: SimEventScheduler
  readonly #life: SimProcessRun | undefined
  readonly #time: SimMachineClocks

  /**
   * Without `life` this is the world's clock, for fault schedules and judges. `time` is the clock
   * of the process's machine, and defaults to world time.
   */
  constructor(
    scheduler: SimEventScheduler,
    life: SimProcessRun | undefined,
    time = new SimMachineClocks(scheduler),
  ) {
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
        // If the clock was slowed meanwhile, the timer is not due yet.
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

/** The tolerance for floating-point error in times. */
const ROUNDING_MS = 1e-6
/** The interval for rechecking a stopped clock. */
const STANDS_MS = 100

/** The world time that a clock at `rate` needs to advance by `rest`. */
function waitMs(rest: number, rate: number): number {
  // Always advance a little, or a caller waiting out a rounding error would loop forever.
  return rate === 0 ? STANDS_MS : Math.max(rest, ROUNDING_MS) / rate
}
