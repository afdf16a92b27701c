import { TIMER_MS_MAX } from '../../../base/index.ts'

/** What a watch over one connection may do. */
interface Watched {
  /** Whether it is worth a ping at all. */
  wanted(): boolean
  ping(): void
  /** No answer came. */
  dead(): void
}

/** Pings a connection that has been silent, and gives it up when it is silent even then. */
export class Keepalive {
  readonly #intervalMs: number
  readonly #timeoutMs: number
  readonly #watched: Watched
  #heardAt = performance.now()
  #timer: NodeJS.Timeout | undefined
  #asking = false

  constructor(intervalMs: number, timeoutMs: number, watched: Watched) {
    this.#intervalMs = Math.min(intervalMs, TIMER_MS_MAX)
    this.#timeoutMs = Math.min(timeoutMs, TIMER_MS_MAX)
    this.#watched = watched
  }

  /** Something was heard. */
  heard(): void {
    this.#heardAt = performance.now()
  }

  start(): void {
    this.#checkIn(this.#intervalMs)
  }

  /** Pings at once, whatever the interval. */
  hurry(): void {
    if (this.#asking) return
    clearTimeout(this.#timer)
    this.#ask()
  }

  stop(): void {
    clearTimeout(this.#timer)
  }

  #checkIn(ms: number): void {
    this.#timer = setTimeout(() => this.#check(), ms)
    this.#timer.unref()
  }

  #check(): void {
    const silentMs = performance.now() - this.#heardAt
    if (silentMs < this.#intervalMs) return this.#checkIn(this.#intervalMs - silentMs)
    if (this.#watched.wanted()) this.#ask()
    else this.start()
  }

  #ask(): void {
    const pingedAt = performance.now()
    this.#asking = true
    this.#watched.ping()
    this.#timer = setTimeout(() => {
      this.#asking = false
      if (this.#heardAt > pingedAt) this.#check()
      else this.#watched.dead()
    }, this.#timeoutMs)
    this.#timer.unref()
  }
}
