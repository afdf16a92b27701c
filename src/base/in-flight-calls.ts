/**
 * Tracks in-flight calls so that their owner can cancel them all. It replaces `AbortSignal.any`,
 * which leaks an entry in any signal that outlives the call.
 */
export class InFlightCalls {
  readonly #cancels = new Set<() => void>()
  #cancelled = false

  get cancelled(): boolean {
    return this.#cancelled
  }

  /** Runs `work` with a controller that also aborts on `signal` and on `cancelAll`. */
  async run<Value>(
    signal: AbortSignal | undefined,
    work: (abort: AbortController) => Promise<Value>,
  ): Promise<Value> {
    const abort = new AbortController()
    const cancel = (): void => abort.abort()
    if (this.#cancelled || signal?.aborted === true) cancel()
    this.#cancels.add(cancel)
    signal?.addEventListener('abort', cancel)
    try {
      return await work(abort)
    } finally {
      this.#cancels.delete(cancel)
      signal?.removeEventListener('abort', cancel)
    }
  }

  /** Aborts the running calls and all later ones. */
  cancelAll(): void {
    this.#cancelled = true
    for (const cancel of this.#cancels) cancel()
  }
}
