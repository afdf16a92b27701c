import { X509Certificate } from 'node:crypto'
import { backoffMs, errorText, isFarAhead, nap, type BackoffDelays } from '../../base/index.ts'
import type { PemCertAndKey } from '../../kube/pki/api-certificate-authority.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import { writePair } from '../layout/machine-dir.ts'

/** Timers stand still while a machine is suspended, so the wall clock is read this often. */
const CHECK_MS = 3_600_000
const RETRY: BackoffDelays = { firstMs: 500, maxMs: 300_000 }
/** A certificate that is due at once, as near the end of its CA, must not cause a flood. */
const REST_MS = 30_000

/** A certificate that is kept in a file. */
export interface RenewableCertificate {
  readonly file: string
  /** Where the certificate that is replaced is kept, if at all. */
  readonly previousFile?: string | undefined
  /** Undefined if the first one has yet to be obtained. */
  readonly current: PemCertAndKey | undefined
  readonly obtain: () => Promise<PemCertAndKey>
  /** Called with each new certificate, once it is in the file. */
  readonly use: (pair: PemCertAndKey) => void
  /** Tells when a certificate is due early, because its CA is being replaced. */
  readonly rotation?: {
    isOutdated(pair: PemCertAndKey): boolean
    onChange(listener: () => void): void
  }
}

/**
 * Replaces a certificate after 70 to 90 % of its life, as a kubelet does, and retries failures with
 * back-off. One that is not valid yet is replaced too, since the clock was wrong then or is now.
 * Resolves when the signal aborts.
 */
export async function keepCertificate(
  { clock, random, log, signal }: Omit<KubeClientDeps, 'client'>,
  { file, previousFile, current, obtain, use, rotation }: RenewableCertificate,
): Promise<void> {
  let wake = (): void => {}
  const pause = (ms: number): Promise<void> => nap(clock, ms, signal, (end) => (wake = end))
  let held = current
  const dueTime = (): number =>
    held === undefined || clock.wallTime() < startOf(held) ? 0 : renewalTime(held, random.next())
  let dueAt = dueTime()
  let steps = 0
  clock.onStep?.(() => {
    steps++
    dueAt = held !== undefined && rotation?.isOutdated(held) ? 0 : dueTime()
    wake()
  }, signal)
  rotation?.onChange(() => {
    if (held === undefined || !rotation.isOutdated(held)) return
    dueAt = 0
    wake()
  })
  for (let failures = 0; !signal.aborted;) {
    if (clock.wallTime() < dueAt) {
      await pause(Math.min(dueAt - clock.wallTime(), CHECK_MS))
      continue
    }
    const stepsBefore = steps
    try {
      const pair = await obtain()
      if (held !== undefined && !isTimely(pair, clock.wallTime())) {
        const start = new Date(startOf(pair)).toISOString()
        throw new Error(
          `the certificate is dated ${start}, so this machine's clock or its signer's is wrong`,
        )
      }
      if (held !== undefined && previousFile !== undefined) await writePair(previousFile, held)
      await writePair(file, pair)
      use(pair)
      failures = 0
      held = pair
      const regular = rotation?.isOutdated(pair) ? 0 : renewalTime(pair, random.next())
      dueAt = steps > stepsBefore ? 0 : Math.max(regular, clock.wallTime() + REST_MS)
      log.info('got a certificate', { file, until: new Date(expiryOf(pair)).toISOString() })
    } catch (error) {
      if (signal.aborted) return
      log.warn('cannot get a certificate; retrying', { file, error: errorText(error) })
      await pause(backoffMs(RETRY, ++failures, random))
    }
  }
}

/** When a certificate ends, in Unix milliseconds. */
export function expiryOf({ cert }: PemCertAndKey): number {
  return Date.parse(new X509Certificate(cert).validTo)
}

/** Whether a certificate is valid at `now`, by a clock that may have drifted. */
export function isTimely(pair: PemCertAndKey, now: number): boolean {
  return now < expiryOf(pair) && !isFarAhead(startOf(pair), now)
}

function startOf({ cert }: PemCertAndKey): number {
  return Date.parse(new X509Certificate(cert).validFrom)
}

function renewalTime(pair: PemCertAndKey, jitter: number): number {
  const start = startOf(pair)
  return start + (expiryOf(pair) - start) * (0.7 + 0.2 * jitter)
}
