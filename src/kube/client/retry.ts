import { backoffMs, sleep } from '../../base/index.ts'
import { ApiRefusal } from './api-client.ts'
import type { ClientDeps } from './deps.ts'

const RETRY = { firstMs: 250, maxMs: 5000 }

/** Node's codes for a server that is down, unreachable or too slow. */
const NETWORK_CODES = new Set([
  'ABORT_ERR',
  'EAI_AGAIN',
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EPIPE',
  'ETIMEDOUT',
])

/**
 * Runs `attempt` until it succeeds or the signal aborts, with exponential backoff while the server
 * is unreachable or overloaded. Rejects with any other error, such as a 403 or an untrusted
 * certificate. `attempt` must be idempotent.
 */
export async function retryWhileUnavailable(
  { clock, random, log, signal }: Omit<ClientDeps, 'client'>,
  attempt: () => Promise<void>,
): Promise<void> {
  for (let failures = 1; !signal.aborted; failures++) {
    try {
      return await attempt()
    } catch (error) {
      if (!isTemporary(error)) throw error
      // A failure to connect to every address of a name has a code but no message.
      log.warn('the API server is unavailable; retrying', { error: error.message || error.code })
      await sleep(clock, backoffMs(RETRY, failures, random), signal).catch(() => undefined)
    }
  }
}

function isTemporary(error: unknown): error is NodeJS.ErrnoException {
  if (error instanceof ApiRefusal) return error.status >= 500 || error.status === 429
  return error instanceof Error && NETWORK_CODES.has((error as NodeJS.ErrnoException).code ?? '')
}
