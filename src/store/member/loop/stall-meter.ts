/** A wait for the disk, and how much of it the process's own event loop was late. */
export interface DiskStall {
  readonly waitedMs: number
  readonly loopDelayMs: number
}

/**
 * Tells a slow disk from a slow process. A member learns that a write has completed only when its
 * event loop runs, so on a machine that is short of CPU a fast write looks like a hung one. The
 * meter adds up how late the member's ticks were during the current wait.
 */
export class StallMeter implements DiskStall {
  waitedMs = 0
  loopDelayMs = 0
  readonly #tickMs: number
  #sampledAt: number | undefined

  /** `sample` must be called on every tick of a timer with the interval `tickMs`. */
  constructor(tickMs: number) {
    this.#tickMs = tickMs
  }

  /** `waitedMs` is the age of the current wait, or 0 if there is none. */
  sample(now: number, waitedMs: number): void {
    const sinceSample = now - (this.#sampledAt ?? now)
    const late = Math.max(sinceSample - this.#tickMs, 0)
    const isSameWait = waitedMs > sinceSample
    this.loopDelayMs = Math.min((isSameWait ? this.loopDelayMs : 0) + late, waitedMs)
    this.waitedMs = waitedMs
    this.#sampledAt = now
  }
}

/**
 * Why a wait reached `limitMs`: the CPU if event-loop delay makes up most of it. Once the rest
 * alone reaches the limit, the disk is at fault whatever the delay.
 */
export function stallCause({ loopDelayMs, waitedMs }: DiskStall, limitMs: number): 'cpu' | 'disk' {
  const diskMs = waitedMs - loopDelayMs
  return loopDelayMs > diskMs && diskMs < limitMs ? 'cpu' : 'disk'
}
