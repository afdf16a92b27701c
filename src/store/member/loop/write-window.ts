import type { Clock } from '../../../base/index.ts'
import type { MemberOptions } from '../options.ts'

/** How long writes may queue in the pipeline: beside a light client, and without one. */
const QUEUE_MS_SHARED = 4
const QUEUE_MS_ALONE = 50
/** A second batch is under way while one is synced, unless that takes longer than this. */
const OVERLAP_MS_MAX = 250
/** Each period begins with the smallest window, which shows the time of an empty pipeline. */
const PERIOD_MS = 10_000
const PROBE_MS_MIN = 50
/** So many rounds of the smallest window, each so much too slow, mean that a disk has slowed. */
const SLOW_ROUNDS = 3
const SLOW_RATIO = 4
/** A full window that nothing has left for this long has stalled, or lost its writes. */
const STALLED_MS_MIN = 500

/**
 * Bounds the cost of the writes that a member has in the log's pipeline, from its proposal until
 * it applies them. Nothing can overtake there, so the pipeline should hold only as much as keeps it
 * busy. Like TCP's BBR, the window times one write of each round, and compares that with the
 * shortest time it has seen. It therefore grows on a slow disk or network.
 */
export class WriteWindow {
  readonly #clock: Pick<Clock, 'now' | 'wallTime'>
  readonly #isShared: () => boolean
  readonly #bounds: MemberOptions['writeWindow']
  #size: number
  #isProbing = false
  /** The total cost that has entered the pipeline, and that has left it. */
  #entered = 0
  #left = 0
  /** The position of the write that is being timed, or Infinity, and when it entered. */
  #timed = Infinity
  #timedSince = 0
  /** Whether the window has held a write back in this round, and since when nothing has left it. */
  #wasFull = false
  #fullSince = Infinity
  #period = 0
  /** The shortest rounds of this period and of the one before. */
  #shortestMs = Infinity
  #shortestBeforeMs = Infinity
  #slowRounds: number[] = []

  constructor(
    clock: Pick<Clock, 'now' | 'wallTime'>,
    bounds: MemberOptions['writeWindow'],
    isShared: () => boolean,
  ) {
    this.#bounds = bounds
    this.#size = bounds.costMin
    this.#clock = clock
    this.#isShared = isShared
  }

  /** Whether one more write may enter. A light one may fill the window twice. */
  hasRoom(isLight: boolean): boolean {
    const size = this.#isProbing ? this.#bounds.costMin : this.#size
    if (this.#entered - this.#left < (isLight ? 2 * size : size)) return true
    this.#wasFull = true
    return false
  }

  /** Adds a write, and returns its position. */
  enter(cost: number): number {
    this.#entered += cost
    if (this.#timed === Infinity) {
      this.#timed = this.#entered
      this.#timedSince = this.#clock.now()
    }
    return this.#entered
  }

  /**
   * The write at this position was applied. Any before it were applied too, or are lost. If it has
   * waited in a backlog of committed entries, `committedAt` says since when.
   */
  leave(position: number, committedAt = Infinity): void {
    this.#fullSince = Infinity
    if (position <= this.#left) return
    this.#left = position
    if (position < this.#timed) return
    this.#timed = Infinity
    const now = this.#clock.now()
    this.#roundEnded(now - this.#timedSince, Math.min(committedAt, now) - this.#timedSince)
  }

  halve(): void {
    this.#size = Math.max(this.#size / 2, this.#bounds.costMin)
  }

  /** Forgets the writes in the pipeline. */
  empty(): void {
    this.#left = this.#entered
    this.#timed = Infinity
    this.#fullSince = Infinity
  }

  /**
   * Called while the window is full. It doubles if nothing has left it for long: a dropped message
   * must not block all later writes, and after a stall a burst needs large batches to end in time.
   */
  widenIfStalled(): void {
    const now = this.#clock.now()
    this.#fullSince = Math.min(this.#fullSince, now)
    const targetMs = this.#targetMs()
    const patienceMs = targetMs === Infinity ? 0 : SLOW_RATIO * targetMs
    if (now - this.#fullSince <= Math.max(patienceMs, STALLED_MS_MIN)) return
    this.#fullSince = now
    this.#isProbing = false
    if (this.#size === this.#bounds.costMax) this.empty()
    this.#size = Math.min(2 * this.#size, this.#bounds.costMax)
  }

  #targetMs(): number {
    const emptyMs = Math.min(this.#shortestMs, this.#shortestBeforeMs)
    const queueMs = this.#isShared() ? QUEUE_MS_SHARED : QUEUE_MS_ALONE
    return emptyMs + Math.min(emptyMs, OVERLAP_MS_MAX) + queueMs
  }

  #roundEnded(tookMs: number, commitMs: number): void {
    // The members share the pipeline, so they must empty it at the same time, by their wall clocks.
    const wallTime = this.#clock.wallTime()
    const period = Math.floor(wallTime / PERIOD_MS)
    if (period !== this.#period) {
      this.#period = period
      this.#shortestBeforeMs = this.#shortestMs
      this.#shortestMs = Infinity
    }
    // A backlog may be full of other members' writes. If it counted as part of an empty pipeline,
    // the members would enlarge their windows in turn.
    this.#shortestMs = Math.min(this.#shortestMs, commitMs)
    const targetMs = this.#targetMs()
    if (!this.#isProbing) this.#resize(targetMs / tookMs)
    this.#noteSlowness(commitMs, targetMs)
    this.#isProbing = wallTime % PERIOD_MS < Math.max(1.5 * targetMs, PROBE_MS_MIN)
    this.#wasFull = false
  }

  #resize(ratio: number): void {
    // One slow round may be noise. A very slow one follows a stall, in which the window has grown.
    const factorMin = ratio < 1 / SLOW_RATIO ? 1 / SLOW_RATIO : 0.75
    const factor = Math.max(Math.min(ratio, this.#wasFull ? 2 : 1), factorMin)
    this.#size = Math.min(Math.max(this.#size * factor, this.#bounds.costMin), this.#bounds.costMax)
  }

  #noteSlowness(tookMs: number, targetMs: number): void {
    const isSlow = this.#size === this.#bounds.costMin && tookMs > SLOW_RATIO * targetMs
    if (!isSlow) this.#slowRounds.length = 0
    else if (this.#slowRounds.push(tookMs) === SLOW_ROUNDS) {
      this.#shortestMs = this.#shortestBeforeMs = Math.min(...this.#slowRounds.splice(0))
    }
  }
}
