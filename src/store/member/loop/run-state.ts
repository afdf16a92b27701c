import { errorText } from '../../../base/index.ts'

/** Whether a member is still running, and the first fault that it hit. */
export class RunState {
  /** Set by a fault as well as by a regular stop. */
  stopped = false
  failure: Error | undefined
  readonly #haltParts: (reason: string) => void
  readonly #onFatal: (error: Error) => void

  /** `haltParts` must stop all of the member's work synchronously. */
  constructor(haltParts: (reason: string) => void, onFatal: (error: Error) => void) {
    this.#haltParts = haltParts
    this.#onFatal = onFatal
  }

  /** Halts the member. Pending requests fail with `reason`. */
  halt(reason: string): void {
    this.stopped = true
    this.#haltParts(reason)
  }

  /** Halts the member because of a fault and calls `onFatal`. Only the first fault counts. */
  abort(error: unknown): void {
    if (this.failure !== undefined) return
    this.failure = error instanceof Error ? error : new Error(errorText(error))
    // A fault during shutdown is reported by `RunningMember.stop` instead.
    if (this.stopped) return
    this.halt('the member stopped after a fault')
    this.#onFatal(this.failure)
  }
}
