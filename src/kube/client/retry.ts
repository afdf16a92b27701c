import { sleep } from '../../base/index.ts'
import { ApiRefusal } from './api-client.ts'
import type { ClientWorld } from './world.ts'

const RETRY_FIRST_MS = 250
const RETRY_MAX_MS = 5000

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
  { clock, log, signal }: Pick<ClientWorld, 'clock' | 'log' | 'signal'>,
  attempt: () => Promise<void>,
): Promise<void> {
  for (let waitMs = RETRY_FIRST_MS; !signal.aborted; waitMs = Math.min(waitMs * 2, RETRY_MAX_MS)) {
    try {
      return await attempt()
    } catch (error) {
      if (!isTemporary(error)) throw error
      // A failure to connect to every address of a name has a code but no message.
      log.warn('the API server is unavailable; retrying', { error: error.message || error.code })
      await sleep(clock, waitMs, signal).catch(() => undefined)
    }
  }
}

function isTemporary(error: unknown): error is NodeJS.ErrnoException {
  if (error instanceof ApiRefusal) return error.status >= 500 || error.status === 429
  return error instanceof Error && NETWORK_CODES.has((error as NodeJS.ErrnoException).code ?? '')
}
