import { backoffMs } from '../../base/index.ts'
import { ClientError, isTransient } from '../error.ts'
import type { RecipeDeps } from '../key-calls.ts'
import type { KeyValue } from '../key-value.ts'
import type { Bytes } from '../keys.ts'
import { RECIPE_BACKOFF } from '../limits.ts'
import { waitForDelete } from '../wait-for-delete.ts'
import { claimAhead, enqueue, heldAt, isClaim, type WonClaim } from './claim.ts'
import { LockError } from './lock-error.ts'
import { LockSession } from './lock-session.ts'

/** What a lock or an election asks for. */
export interface LockRequest {
  readonly name: string
  readonly value: Bytes
  readonly ttl: number
  readonly waitMs: number
  /** Aborts with the caller's signal, and when the client ends. */
  readonly signal: AbortSignal
  /** Whether the cluster has answered before, so that silence is no sign of a wrong endpoint. */
  readonly isClusterKnown: boolean
}

/** A lock that is held until its session ends. */
export interface AcquiredLock {
  readonly session: LockSession
  readonly claim: WonClaim
}

/**
 * Waits for a lock. After a fault it queues again with a new lease: a request of the failed attempt
 * may still be applied, and must not be able to touch the key of the next one.
 */
export async function acquire(deps: RecipeDeps, request: LockRequest): Promise<AcquiredLock> {
  const { caller, random } = deps
  const { name, ttl, waitMs, signal } = request
  const start = caller.clock.now()
  const retryUntil = start + Math.max(waitMs, caller.defaults.timeoutMs)
  let { isClusterKnown } = request
  for (let failures = 1; ; failures++) {
    let session: LockSession | undefined
    try {
      session = await LockSession.open(deps, name, ttl, signal)
      isClusterKnown = true
      const claim = await waitForTurn(deps, request, session, start + waitMs)
      if (claim !== undefined && !signal.aborted) return { session, claim }
      await session.close()
    } catch (error) {
      await session?.close()
      if (!isTransient(error)) throw error
      const isOver = !isClusterKnown || caller.clock.now() >= retryUntil
      if (isOver && !signal.aborted) throw notTaken(name, error)
    }
    await caller.pause(backoffMs(RECIPE_BACKOFF, failures, random), signal).catch(() => {
      const code = caller.lifetime.ending.aborted ? 'closed' : 'canceled'
      const why = code === 'closed' ? 'the client is closed' : 'it was canceled'
      throw new ClientError(code, `the wait for ${JSON.stringify(name)} failed: ${why}`)
    })
  }
}

/** Resolves with undefined if the place in the queue is lost. */
async function waitForTurn(
  { caller }: RecipeDeps,
  request: LockRequest,
  session: LockSession,
  waitUntil: number,
): Promise<WonClaim | undefined> {
  const { name, value } = request
  const { keys } = session.store
  const signal = AbortSignal.any([session.ended, request.signal])
  const { place } = await enqueue(keys, name, session.lease, value, signal)
  for (;;) {
    const { kv, revision } = await claimAhead(keys, name, place, signal)
    if (kv === undefined) break
    if (!isClaim(kv)) throw notALock(name, kv)
    const leftMs = waitUntil - caller.clock.now()
    if (leftMs <= 0) throw new LockError('busy', `the lock ${JSON.stringify(name)} is held`)
    const timeout = new AbortController()
    const timer = leftMs < Infinity ? caller.clock.after(leftMs, () => timeout.abort()) : undefined
    const interrupted = AbortSignal.any([signal, timeout.signal, caller.endpoints.nextFailure])
    await waitForDelete(keys, kv.key, revision, interrupted).finally(() => timer?.cancel())
  }
  const wonAt = await heldAt(keys, place, { signal })
  return wonAt !== undefined && session.check() ? { ...place, wonAt } : undefined
}

function notALock(name: string, { keyText }: KeyValue): LockError {
  return new LockError(
    'notALock',
    `the lock ${JSON.stringify(name)} would wait forever for the key ${JSON.stringify(keyText)}, ` +
      'which is not a lock; choose a name under which no other keys lie',
  )
}

/** Whatever became of the requests, the callback has not run, so the outcome is not unknown. */
function notTaken(name: string, cause: ClientError): ClientError {
  const code = cause.code === 'closed' ? 'closed' : 'unavailable'
  const text = `the wait for ${JSON.stringify(name)} failed: ${cause.message}`
  return new ClientError(code, text, { cause, ...(cause.status && { status: cause.status }) })
}
