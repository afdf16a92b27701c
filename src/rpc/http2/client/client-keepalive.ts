import { TIMER_MS_MAX } from '../../../base/index.ts'

/** The connection that a {@link ClientKeepalive} monitors. */
interface KeepaliveTarget {
  /** Whether the connection needs pings at present. */
  wanted(): boolean
  ping(): void
  /** Called when a ping times out. */
  dead(): void
}

/** Pings a silent connection, and reports it dead if it stays silent. */
export class ClientKeepalive {
  readonly #intervalMs: number
  readonly #timeoutMs: number
  readonly #watched: KeepaliveTarget
  #heardAt = performance.now()
  #timer: NodeJS.Timeout | undefined
  #asking = false

  constructor(intervalMs: number, timeoutMs: number, watched: KeepaliveTarget) {
    this.#intervalMs = Math.min(intervalMs, TIMER_MS_MAX)
    this.#timeoutMs = Math.min(timeoutMs, TIMER_MS_MAX)
    this.#watched = watched
  }

  /** Records that data has arrived. */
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
