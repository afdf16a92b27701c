import type { LeaseKeepAliveResponse } from '../proto/index.ts'
import type { RetryingCaller, RequestOptions } from './calls/retrying-caller.ts'
import { ClientError } from './error.ts'
import { RENEWALS_PER_TTL } from './limits.ts'

/** Options of automatic lease renewal. */
export interface KeepAliveOptions {
  /** Stops the renewal. */
  readonly signal?: AbortSignal | undefined
  /** Called after each renewal with the lease's TTL in seconds and the raw response. */
  readonly onRenewed?: ((ttl: number, answer: LeaseKeepAliveResponse) => void) | undefined
}

/** Options of a single renewal. */
export interface LeaseRenewOptions extends RequestOptions {
  readonly attemptTimeoutMs?: number | undefined
}

/**
 * Why a lease is no longer renewed.
 * - `stopped`: the caller stopped it. The lease remains until its TTL runs out.
 * - `expired`: the cluster reports that the lease is gone, or `error` says that the store was
 *   replaced.
 * - `unreachable`: renewal failed for a whole TTL, so the lease must be assumed lost.
 * - `refused`: the cluster rejected the renewal.
 */
export interface KeepAliveEnd {
  readonly type: 'stopped' | 'expired' | 'unreachable' | 'refused'
  readonly error?: ClientError
}

interface KeepAliveLeaseRenewer {
  renewal(id: bigint, options: LeaseRenewOptions): Promise<LeaseKeepAliveResponse>
}

/** The automatic renewal of one lease. */
export class KeepAlive implements Disposable, AsyncDisposable {
  readonly id: bigint
  /** Resolves when the renewal ends, for any reason. */
  readonly ended: Promise<KeepAliveEnd>
  readonly #lease: KeepAliveLeaseRenewer
  readonly #caller: RetryingCaller
  readonly #options: KeepAliveOptions
  readonly #stopping = new AbortController()
  /** 0 until the first renewal succeeds. */
  #ttlMs = 0

  constructor(
    lease: KeepAliveLeaseRenewer,
    caller: RetryingCaller,
    id: bigint,
    options: KeepAliveOptions,
  ) {
    this.id = id
    this.#lease = lease
    this.#caller = caller
    this.#options = options
    const { signal } = options
    const onAbort = (): void => this.stop()
    if (signal?.aborted === true) this.stop()
    signal?.addEventListener('abort', onAbort)
    this.ended = this.#run().finally(() => signal?.removeEventListener('abort', onAbort))
  }

  /** Stops renewing. The lease remains until its TTL runs out. */
  stop(): void {
    this.#stopping.abort()
  }

  /** The same as `stop`. */
  close(): void {
    this.stop()
  }

  [Symbol.dispose](): void {
    this.stop()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop()
  }

  async #run(): Promise<KeepAliveEnd> {
    const { clock } = this.#caller
    // The TTL counts from when the request was sent: the member may have renewed immediately.
    let renewedAt = clock.now()
    for (;;) {
      const askedAt = clock.now()
      try {
        const answer = await this.#renew(renewedAt)
        const { TTL: ttl } = answer
        if (ttl <= 0) return { type: 'expired' }
        renewedAt = askedAt
        this.#ttlMs = ttl * 1000
        this.#options.onRenewed?.(ttl, answer)
        await this.#caller.pause(this.#ttlMs / RENEWALS_PER_TTL, this.#stopping.signal)
      } catch (error) {
        return this.#endOf(error)
      }
    }
  }

  /** Retries until the lease would have expired. */
  #renew(renewedAt: number): Promise<LeaseKeepAliveResponse> {
    const { signal } = this.#stopping
    if (this.#ttlMs === 0) return this.#lease.renewal(this.id, { signal })
    const timeoutMs = renewedAt + this.#ttlMs - this.#caller.clock.now()
    const attemptTimeoutMs = Math.min(
      this.#ttlMs / RENEWALS_PER_TTL,
      this.#caller.defaults.attemptTimeoutMs,
    )
    return this.#lease.renewal(this.id, { signal, timeoutMs, attemptTimeoutMs })
  }

  #endOf(error: unknown): KeepAliveEnd {
    const stopped = this.#stopping.signal.aborted || this.#caller.closing.aborted
    if (stopped) return { type: 'stopped' }
    if (!(error instanceof ClientError)) throw error
    if (error.code === 'storeReplaced') return { type: 'expired', error }
    return { type: error.code === 'refused' ? 'refused' : 'unreachable', error }
  }
}
