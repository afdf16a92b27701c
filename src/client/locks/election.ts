import type { RequestOptions } from '../calls/caller.ts'
import { checkedTtl, checkFunction } from '../checks.ts'
import { ClientError, isTransient } from '../error.ts'
import type { RecipeDeps } from '../key-calls.ts'
import { toBytes, type Bytes } from '../keys.ts'
import { RECIPE_TTL } from '../limits.ts'
import { op } from '../op.ts'
import { acquire, type AcquiredLock } from './acquire.ts'
import { checkClaimName } from './claim.ts'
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
  { ttl = RECIPE_TTL, signal }: ElectOptions,
): Promise<void> {
  checkClaimName(name)
  checkFunction(lead, 'the work of a leader')
  const request = { name, value: toBytes(value, 'value'), ttl: checkedTtl(ttl), signal }
  const isStopped = (): boolean => signal?.aborted === true || deps.caller.closing.aborted
  for (let isClusterKnown = false; !isStopped(); isClusterKnown = true) {
    let lock: AcquiredLock
    try {
      lock = await acquire(deps, { ...request, waitMs: Infinity, isClusterKnown })
    } catch (error) {
      if (isStopped() && error instanceof ClientError) return
      throw error
    }
    const work = (held: HeldLock): unknown => lead(leadership(deps, lock, held))
    const { outcome, loss } = await hold(deps, lock, work, signal)
    if (outcome.status === 'rejected') {
      const error: unknown = outcome.reason
      const wasInterrupted = loss !== undefined || isStopped()
      if (!wasInterrupted || !isInterruption(error, signal)) throw error
    }
    if (loss === undefined) return
  }
}

function leadership({ keys }: RecipeDeps, { session }: AcquiredLock, lock: HeldLock): Leadership {
  const proclaim = async (value: Bytes, options?: RequestOptions): Promise<void> => {
    const put = op.put(lock.key, value, { ignoreLease: true })
    if ((await keys.txn().if(lock.held).then(put).commit(options)).succeeded) return
    session.lose('its key is gone')
    throw session.ended.reason
  }
  return { ...lock, proclaim }
}

/** Whether an error comes from an aborted signal or an outage, and not from the leader's code. */
function isInterruption(error: unknown, signal: AbortSignal | undefined): boolean {
  if (signal?.aborted === true && error === signal.reason) return true
  if (error instanceof LockError) return error.code === 'lost'
  return isTransient(error) || (error instanceof Error && error.name === 'AbortError')
}
