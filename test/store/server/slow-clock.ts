import type { Clock, Timer } from '../../../src/base/index.ts'

/**
 * A clock on which every look takes so long that each piece is a slice; `meanwhile` runs between.
 */
export class SlowClock implements Pick<Clock, 'after' | 'defer' | 'now'> {
  #now = 0
  slices = 0
  readonly timers = new Set<Timer & { readonly fire: () => void }>()
  meanwhile: () => void = () => {}

  now(): number {
    this.#now += 10
    return this.#now
  }

  after(milliseconds: number, fire: () => void): Timer {
    const timer = { milliseconds, fire, cancel: () => this.timers.delete(timer) }
    this.timers.add(timer)
    return timer
  }

  defer(fire: () => void): void {
    this.slices += 1
    this.meanwhile()
    setImmediate(fire)
  }
}
