import type { ClientGoneSignal } from '../http/message.ts'

/** Tells a request that its client has gone. An `AbortController` costs a twentieth of a get. */
export class ClientGoneController implements ClientGoneSignal {
  aborted = false
  #listeners: readonly (() => void)[] = []

  readonly abort = (): void => {
    if (this.aborted) return
    this.aborted = true
    for (const listener of this.#listeners) listener()
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners = [...this.#listeners, listener]
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners = this.#listeners.filter((other) => other !== listener)
  }
}
