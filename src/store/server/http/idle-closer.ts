import type { Duplex } from 'node:stream'

/** Closes a connection that has been without requests for some time. */
export class IdleCloser {
  readonly #timer: NodeJS.Timeout
  /** Requests in progress. They may run indefinitely, as watches do. */
  #busy = 0

  constructor(socket: Duplex, idleMs: number) {
    this.#timer = setTimeout(() => {
      if (this.#busy === 0) socket.destroy()
    }, idleMs)
    this.#timer.unref()
    socket.once('close', () => clearTimeout(this.#timer))
  }

  /** Marks the start of a request. */
  begin(): void {
    this.#busy += 1
  }

  /** Marks the end of a request. */
  end(): void {
    this.#busy -= 1
    this.#timer.refresh()
  }
}
