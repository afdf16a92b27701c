import { checkedDuration, checkedTtl, checkFunction } from '../checks.ts'
import { compare, type Condition } from '../compare.ts'
import { ignoreClientError } from '../error.ts'
import type { RecipeDeps } from '../key-calls.ts'
import { LOCK_WATCH_DELAY_MS, RECIPE_BACKOFF, RECIPE_TTL } from '../limits.ts'
import { waitForDelete } from '../wait-for-delete.ts'
import { acquire, type AcquiredLock } from './acquire.ts'
import { checkClaimName, heldAt } from './claim.ts'
import { LockError } from './lock-error.ts'

/** Options of a lock. */
export interface LockOptions {
  /** The seconds for which the lock outlives a holder that has died. Default: 10. */
  readonly ttl?: number | undefined
  /** The longest wait for other holders, after which the call rejects with LockError `busy`. */
  readonly waitMs?: number | undefined
  /** Ends the wait. Later it aborts the callback's signal, and the lock is held until that ends. */
  readonly signal?: AbortSignal | undefined
}

/** What the callback of a lock gets. */
export interface HeldLock {
  /** A fencing token: higher than that of any earlier holder in the same store. */
  readonly token: number
  /** Aborts before the store can give the lock to another holder, so also at the release. */
  readonly signal: AbortSignal
  /** A condition for `txn().if()`, in the lock's namespace. It holds while the lock is held. */
  readonly held: Condition
  /** The holder's key. */
  readonly key: string
}

const KEY_DELETED = 'its key was deleted, or its lease was revoked'

/** Runs `work` while it holds the lock. */
export async function runLocked<Result>(
  deps: RecipeDeps,
  name: string,
  work: (lock: HeldLock) => Result | Promise<Result>,
  { ttl = RECIPE_TTL, waitMs = Infinity, signal: given }: LockOptions,
): Promise<Result> {
  checkClaimName(name)
  checkFunction(work, 'the work of a lock')
  const signal = deps.caller.lifetime.until(given)
  const limits = { ttl: checkedTtl(ttl), waitMs: checkedDuration(waitMs, 'waitMs') }
  const lock = await acquire(deps, { name, value: '', ...limits, signal, isClusterKnown: false })
  const { outcome, loss } = await hold(deps, lock, work, signal)
  if (loss === undefined) {
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  }
  if (outcome.status === 'fulfilled' || outcome.reason === loss) throw loss
  throw new LockError('lost', loss.message, { cause: outcome.reason })
}

/** How a callback ended. `loss` is undefined if it had the lock from its start to its end. */
export interface HoldResult<Result> {
  readonly outcome: PromiseSettledResult<Result>
  readonly loss: LockError | undefined
}

/** Runs `work`, and releases the lock. */
export async function hold<Result>(
  deps: RecipeDeps,
  lock: AcquiredLock,
  work: (lock: HeldLock) => Result | Promise<Result>,
  callerSignal: AbortSignal,
): Promise<HoldResult<Result>> {
  const { session, claim } = lock
  const { key, revision, wonAt: token } = claim
  const signal = AbortSignal.any([session.ended, callerSignal])
  const held = compare.createRevision(key).equals(revision)
  void guardKey(deps, lock)
  try {
    const [outcome] = await Promise.allSettled([Promise.try(work, { token, signal, held, key })])
    return { outcome, loss: await lossOf(deps, lock) }
  } finally {
    await session.close()
  }
}

/** Ends the session if an operator or another program takes the lock away. */
async function guardKey({ caller }: RecipeDeps, { session, claim }: AcquiredLock): Promise<void> {
  const { keys } = session.store
  const signal = session.ended
  let seenAt = claim.wonAt
  for (let pauseMs = LOCK_WATCH_DELAY_MS; !signal.aborted; pauseMs = RECIPE_BACKOFF.maxMs) {
    try {
      await caller.pause(pauseMs, signal)
      const interrupted = AbortSignal.any([signal, caller.endpoints.nextFailure])
      const isDeleted = await waitForDelete(keys, claim.key, seenAt, interrupted)
      const revision = isDeleted ? undefined : await heldAt(keys, claim, { signal })
      if (revision === undefined) session.lose(KEY_DELETED)
      else seenAt = revision
    } catch {
      // The renewals decide whether a cluster that does not answer costs the lock.
      if (caller.closing.aborted) return
    }
  }
}

/** Reads the key back, because the watch may not have reported its deletion yet. */
async function lossOf(
  { caller }: RecipeDeps,
  { session, claim }: AcquiredLock,
): Promise<LockError | undefined> {
  const { keys, replaced } = session.store
  if (session.check()) {
    const options = { timeoutMs: caller.defaults.attemptTimeoutMs }
    const isGone = await heldAt(keys, claim, options).then(
      (revision) => revision === undefined,
      ignoreClientError,
    )
    // Without an answer, the lease decides, and it has lasted until the callback's end.
    if (isGone !== true && !replaced.aborted) return undefined
    session.lose(KEY_DELETED)
  }
  return session.ended.reason as LockError
}
