import { backoffMs, errorText } from '../../base/index.ts'
import type { RequestOptions } from '../calls/retrying-caller.ts'
import { checkedTtl, checkFunction } from '../checks.ts'
import { ClientError, ignoreStoreReplaced, isOutage, isTransient } from '../error.ts'
import type { RecipeDeps } from '../key-calls.ts'
import type { KeyValue } from '../key-value.ts'
import { toBytes, type Bytes } from '../keys.ts'
import { RECIPE_BACKOFF, RECIPE_TTL } from '../limits.ts'
import { op } from '../op.ts'
import { acquire, type AcquiredLock } from './acquire.ts'
import { checkClaimName, followHolder } from './claim.ts'
import { LockError } from './lock-error.ts'
import { hold, type HeldLock } from './lock.ts'

/** Options of an election. */
export interface ElectOptions {
  /** The seconds for which a leader that has died keeps its place. Default: 10. */
  readonly ttl?: number | undefined
  /** Ends the campaign. It aborts a leader's signal, and the leader resigns when it returns. */
  readonly signal?: AbortSignal | undefined
}

/** What the callback of an election gets. */
export interface Leadership extends HeldLock {
  /** Replaces the value that observers see. Rejects with LockError `lost` if another leads. */
  readonly proclaim: (value: Bytes, options?: RequestOptions) => Promise<void>
}

/** Campaigns, and runs `lead` for each leadership, never twice at once. */
export async function runElected(
  deps: RecipeDeps,
  name: string,
  value: Bytes,
  lead: (leadership: Leadership) => unknown,
  { ttl = RECIPE_TTL, signal: given }: ElectOptions,
): Promise<void> {
  checkClaimName(name)
  checkFunction(lead, 'the work of a leader')
  const signal = deps.caller.lifetime.until(given)
  const request = { name, value: toBytes(value, 'value'), ttl: checkedTtl(ttl), signal }
  for (let campaigns = 1; !signal.aborted; campaigns++) {
    const isClusterKnown = campaigns > 1
    let lock: AcquiredLock
    try {
      lock = await acquire(deps, { ...request, waitMs: Infinity, isClusterKnown })
    } catch (error) {
      if (signal.aborted && error instanceof ClientError) return
      throw error
    }
    const work = (held: HeldLock): unknown => lead(leadership(lock, held))
    const { outcome, loss } = await hold(deps, lock, work, signal)
    if (outcome.status === 'fulfilled' && loss === undefined) return
    if (outcome.status === 'rejected') {
      const error: unknown = outcome.reason
      const wasAborted = loss !== undefined || signal.aborted
      if (!isOutage(error) && !(wasAborted && isAbort(error, signal))) throw error
      if (signal.aborted) return
      deps.caller.endpoints.log.warn('a leader was interrupted', { name, error: errorText(error) })
      const pauseMs = backoffMs(RECIPE_BACKOFF, campaigns, deps.random)
      await deps.caller.pause(pauseMs, signal).catch(() => undefined)
    }
  }
}

/** Follows the leader through outages, once the cluster has answered. */
export async function* observeLeader(
  { keys, caller }: RecipeDeps,
  name: string,
  given: AbortSignal | undefined,
): AsyncGenerator<KeyValue | undefined, void, void> {
  const signal = caller.lifetime.until(given)
  /** The last leader that was yielded, in full, since its revision may recur in another store. */
  let seen: string | undefined
  while (!signal.aborted) {
    try {
      for await (const leader of followHolder(keys, name, signal)) {
        const write = JSON.stringify(leader ?? null)
        if (write !== seen) yield leader
        seen = write
      }
    } catch (error) {
      if (signal.aborted && error instanceof ClientError) return
      if (seen === undefined || !isOutage(error)) throw error
      await caller.pause(RECIPE_BACKOFF.maxMs, signal).catch(() => undefined)
    }
  }
}

function leadership({ session }: AcquiredLock, lock: HeldLock): Leadership {
  const { keys } = session.store
  const proclaim = async (value: Bytes, options?: RequestOptions): Promise<void> => {
    const put = op.put(lock.key, value, { ignoreLease: true })
    try {
      if ((await keys.txn().if(lock.held).then(put).commit(options)).succeeded) return
      session.lose('its key is gone')
    } catch (error) {
      // The session has ended in that case.
      ignoreStoreReplaced(error)
    }
    throw session.ended.reason
  }
  return { ...lock, proclaim }
}

/** Whether an error is what the abort of the callback's signal causes. */
function isAbort(error: unknown, callerSignal: AbortSignal): boolean {
  if (callerSignal.aborted && error === callerSignal.reason) return true
  if (error instanceof LockError) return error.code === 'lost'
  return isTransient(error) || (error instanceof Error && error.name === 'AbortError')
}
