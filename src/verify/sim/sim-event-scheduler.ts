import { EventQueue, type Timer } from '../../base/index.ts'
import type { SimProcessRun } from './sim-process-run.ts'

interface SimScheduledEvent {
  /** Undefined for an event of the world itself, which no crash or pause affects. */
  readonly life: SimProcessRun | undefined
  readonly fire: () => void
  cancelled: boolean
}

/** A world's virtual time and pending events. Time jumps from one event to the next. */
export class SimEventScheduler {
  readonly #queue = new EventQueue<SimScheduledEvent>()
  #now = 0
  #events = 0

  /** Virtual milliseconds since the world began. */
  get now(): number {
    return this.#now
  }

  /** How many events have happened. */
  get events(): number {
    return this.#events
  }

  /** Schedules `fire` in `life`. It is dropped if that process has ended by then. */
  after(milliseconds: number, life: SimProcessRun | undefined, fire: () => void): Timer {
    const event: SimScheduledEvent = { life, fire, cancelled: false }
    this.#queue.push(this.#now + Math.max(0, milliseconds), event)
    return {
      cancel: () => {
        event.cancelled = true
      },
    }
  }

  /** Resumes a process, and schedules the events that it missed, in order. */
  resume(life: SimProcessRun): void {
    for (const fire of life.resume()) this.after(0, life, fire)
  }

  /** Handles the next event up to `until`; false when there is none. */
  step(until: number): boolean {
    const at = this.#queue.nextTime()
    if (at === undefined || at > until) return false
    const event = this.#queue.pop()
    this.#now = at
    this.#events += 1
    if (event !== undefined) fire(event)
    return true
  }

  /** Advances time to `at`. No event may be pending before it. */
  advanceTo(at: number): void {
    this.#now = Math.max(this.#now, at)
  }
}

function fire(event: SimScheduledEvent): void {
  if (event.cancelled) return
  if (event.life === undefined) return event.fire()
  // Cancelling must still work on a timer that came due during a pause.
  event.life.run(() => {
    if (!event.cancelled) event.fire()
  })
}
