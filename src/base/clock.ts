/** The longest delay of a Node timer. A longer one fires at once. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1

/** A pending timer; `cancel` is idempotent and safe after it fired. */
export interface Timer {
  cancel(): void
}

/** A member's time source: Node's in production, a virtual one in simulation. */
export interface Clock {
  /** Monotonic milliseconds; only differences mean anything. */
  now(): number
  /** Wall-clock milliseconds since the epoch, for display and for cross-checking `now`. */
  wallTime(): number
  /** Calls `fire` once, no sooner than `milliseconds` from now. */
  after(milliseconds: number, fire: () => void): Timer
  /** Calls `fire` once the events that are already waiting have been handled. */
  defer(fire: () => void): void
  /** Calls `listener` after the wall clock was set or the machine has slept. */
  onStep?(listener: () => void, signal: AbortSignal): void
}

/** Whether `time` is so far after `now` that one of them is from a wrong clock, and not a drift. */
export function isFarAhead(time: number, now: number): boolean {
  return time - now > 3_600_000
}

/**
 * Resolves after `milliseconds` of `clock`; at once, by rejecting with the reason, when `signal`
 * aborts.
 */
export function sleep(clock: Clock, milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) return reject(signal.reason as Error)
    const onAbort = (): void => {
      timer.cancel()
      reject(signal?.reason as Error)
    }
    const timer = clock.after(milliseconds, () => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    })
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

/** A signal that aborts after a time. Disposing of it cancels the timer. */
export interface TimeLimit extends Disposable {
  readonly signal: AbortSignal
}

/** As `AbortSignal.timeout`, but on any clock, and it leaves no timer behind. */
export function timeLimit(clock: Pick<Clock, 'after'>, milliseconds: number): TimeLimit {
  const limit = new AbortController()
  const timer = milliseconds < Infinity ? clock.after(milliseconds, () => limit.abort()) : undefined
  return { signal: limit.signal, [Symbol.dispose]: () => timer?.cancel() }
}

/**
 * How long to sleep before a date. Timers miss a change of the clock and a suspend, so a long wait
 * checks the date every minute. A date of Infinity gives Infinity.
 */
export function delayUntil(date: number, wallTime: number): number {
  return date === Infinity ? date : Math.min(date - wallTime, 60_000)
}

/** Resolves after `ms`, when the signal aborts, or at a call of the function that `onWake` gets. */
export function nap(
  clock: Clock,
  ms: number,
  signal: AbortSignal,
  onWake: (wake: () => void) => void,
): Promise<void> {
  if (signal.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    const wake = (): void => {
      timer.cancel()
      signal.removeEventListener('abort', wake)
      resolve()
    }
    const timer = clock.after(ms, wake)
    signal.addEventListener('abort', wake)
    onWake(wake)
  })
}
