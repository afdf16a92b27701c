import { errorText, type Timer } from '../../base/index.ts'
import type { RetryingCaller } from '../calls/retrying-caller.ts'
import { ignoreClientError } from '../error.ts'
import { KeyCalls, type BoundKeys, type RecipeDeps } from '../key-calls.ts'
import type { GrantedLease } from '../lease-client.ts'
import { LOCK_RENEWALS_PER_TTL, LOCK_TRUSTED_SHARE } from '../limits.ts'
import { LockError } from './lock-error.ts'

/**
 * The lease of one attempt to hold a lock. The store counts a TTL from when it handles a renewal,
 * which is after the renewal was sent. The session counts from the sending, and trusts only a part
 * of the TTL, so `ended` aborts before the store can give the lock to another holder.
 */
export class LockSession {
  readonly lease: bigint
  /** For all calls of the attempt, since its lease and its key mean nothing in another store. */
  readonly store: BoundKeys
  readonly #caller: RetryingCaller
  readonly #name: string
  readonly #ttlMs: number
  readonly #ending = new AbortController()
  readonly #onClientClosed = (): void => this.lose('the client was closed')
  /** The clock time until which the lease certainly exists, unless it is revoked. */
  #trustedUntil = 0
  #expiry: Timer | undefined
  #renewalFailure: unknown

  /** Grants the lease, and renews it until the session ends. */
  static async open(
    deps: RecipeDeps,
    name: string,
    ttl: number,
    signal: AbortSignal | undefined,
  ): Promise<LockSession> {
    const askedAt = deps.caller.clock.now()
    const store = KeyCalls.bound(deps.keys)
    const lease = await store.keys.lease.grant(ttl, { signal })
    return new LockSession(deps.caller, store, name, lease, askedAt)
  }

  private constructor(
    caller: RetryingCaller,
    store: BoundKeys,
    name: string,
    lease: GrantedLease,
    askedAt: number,
  ) {
    this.lease = lease.id
    this.store = store
    this.#caller = caller
    this.#name = name
    this.#ttlMs = lease.ttl * 1000
    caller.closing.addEventListener('abort', this.#onClientClosed)
    store.replaced.addEventListener('abort', () => this.lose(errorText(store.replaced.reason)))
    this.#trust(askedAt)
    void this.#renew(askedAt)
  }

  /** Aborts with a LockError when the lease cannot be trusted any more, or at `close`. */
  get ended(): AbortSignal {
    return this.#ending.signal
  }

  /** Whether the lease can be trusted now. After a stall, the clock knows before the timer does. */
  check(): boolean {
    if (this.#caller.clock.now() >= this.#trustedUntil) this.#expire()
    return !this.ended.aborted
  }

  /** Ends the session, and leaves the lease to expire or to be revoked by `close`. */
  lose(why: string): void {
    this.#end(new LockError('lost', `the lock ${JSON.stringify(this.#name)} was lost: ${why}`))
  }

  /** Revokes the lease, which deletes the lock's key. If that fails, the lease expires. */
  async close(): Promise<void> {
    this.#end(new LockError('released', `the lock ${JSON.stringify(this.#name)} was released`))
    const timeoutMs = Math.min(this.#ttlMs, this.#caller.defaults.timeoutMs)
    await this.store.keys.lease.revoke(this.lease, { timeoutMs }).catch(ignoreClientError)
  }

  async #renew(grantedAt: number): Promise<void> {
    const { keys } = this.store
    const caller = this.#caller
    const everyMs = this.#ttlMs / LOCK_RENEWALS_PER_TTL
    const attemptTimeoutMs = Math.min(everyMs, caller.defaults.attemptTimeoutMs)
    const options = { signal: this.ended, timeoutMs: this.#ttlMs, attemptTimeoutMs }
    for (let askedAt = grantedAt; !this.ended.aborted;) {
      try {
        await caller.pause(Math.max(askedAt + everyMs - caller.clock.now(), 0), this.ended)
        askedAt = caller.clock.now()
        if ((await keys.lease.renew(this.lease, options)) > 0) this.#trust(askedAt)
        else this.lose('its lease has ended')
      } catch (error) {
        this.#renewalFailure = error
        if (caller.closing.aborted) this.#onClientClosed()
      }
    }
  }

  #trust(askedAt: number): void {
    if (this.ended.aborted) return
    const { clock } = this.#caller
    this.#renewalFailure = undefined
    this.#trustedUntil = askedAt + this.#ttlMs * LOCK_TRUSTED_SHARE
    this.#expiry?.cancel()
    this.#expiry = clock.after(Math.max(this.#trustedUntil - clock.now(), 0), () => this.#expire())
  }

  #expire(): void {
    const failure = this.#renewalFailure
    const cause = failure === undefined ? '' : ` (${errorText(failure)})`
    this.lose(`its lease was not renewed in time${cause}`)
  }

  #end(reason: LockError): void {
    this.#expiry?.cancel()
    this.#caller.closing.removeEventListener('abort', this.#onClientClosed)
    this.#ending.abort(reason)
  }
}
