import { Fifo } from '../../base/index.ts'
import { CallError } from './call.ts'

/** How much input may wait for a handler, such as text that was pasted into a busy terminal. */
const INPUT_BYTES_MAX = 1 << 20

/** A call under way: its cancellation, and the input that its handler has not read yet. */
export class ConsoleServerCall {
  readonly #ending = new AbortController()
  readonly #waiting = new Fifo<{ readonly input: unknown; readonly bytes: number }>()
  #waitingBytes = 0
  #changed = Promise.withResolvers<void>()

  get signal(): AbortSignal {
    return this.#ending.signal
  }

  /** A `CallError` as the reason becomes the call's failure. */
  abort(reason?: CallError): void {
    this.#ending.abort(reason)
    this.#changed.resolve()
  }

  addInput(input: unknown, bytes: number): void {
    this.#waitingBytes += bytes
    if (this.#waitingBytes > INPUT_BYTES_MAX) {
      return this.abort(new CallError('invalid', 'the call got more input than it can take'))
    }
    this.#waiting.push({ input, bytes })
    this.#changed.resolve()
  }

  /** Ends with the call. */
  async *inputs(): AsyncGenerator<unknown, void, void> {
    while (!this.signal.aborted) {
      const next = this.#waiting.shift()
      if (next === undefined) {
        this.#changed = Promise.withResolvers<void>()
        await this.#changed.promise
      } else {
        this.#waitingBytes -= next.bytes
        yield next.input
      }
    }
  }
}
