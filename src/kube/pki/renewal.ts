import { errorText, nap, type Clock, type Log } from '../../base/index.ts'
import { CERTIFICATE_DAYS } from './api-certificate-authority.ts'

const HOUR_MS = 3_600_000
/** Half the lifetime, so that a copy taken at any time is valid for another six months. */
const RENEW_AFTER_MS = (CERTIFICATE_DAYS / 2) * 24 * HOUR_MS

/** What a renewal loop needs. The signal ends it. */
export interface CertRenewalDeps {
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/**
 * Calls `renew` whenever the certificates it issues are half a lifetime old, counting from now,
 * and when the clock is set, since they then have the dates of a wrong one. A failed renewal is
 * retried within an hour. `purpose` names the certificates in the log.
 */
export async function keepRenewed(
  purpose: string,
  renew: () => Promise<void>,
  { clock, log, signal }: CertRenewalDeps,
): Promise<void> {
  let issuedAt = clock.wallTime()
  let hasStepped = false
  let wake = (): void => {}
  clock.onStep?.(() => {
    hasStepped = true
    wake()
  }, signal)
  for (;;) {
    if (!hasStepped) await nap(clock, HOUR_MS, signal, (end) => (wake = end))
    if (signal.aborted) return
    if (hasStepped) issuedAt = -Infinity
    hasStepped = false
    if (clock.wallTime() - issuedAt < RENEW_AFTER_MS) continue
    try {
      await renew()
      issuedAt = clock.wallTime()
      log.info('renewed certificates', { purpose })
    } catch (error) {
      log.warn('cannot renew certificates', { purpose, error: errorText(error) })
    }
  }
}
