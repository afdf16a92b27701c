import { X509Certificate } from 'node:crypto'
import { backoffMs, errorText, nap, type Backoff } from '../../base/index.ts'
import type { KeyPair } from '../../kube/pki/authority.ts'
import type { ClientDeps } from '../../kube/client/deps.ts'
import { writePair } from './machine-dir.ts'

/** Timers stand still while a machine is suspended, so the wall clock is read this often. */
const CHECK_MS = 3_600_000
const RETRY: Backoff = { firstMs: 500, maxMs: 300_000 }
/** A certificate that is due at once, as near the end of its CA, must not cause a flood. */
const REST_MS = 30_000

/** A certificate that is kept in a file. */
export interface Renewable {
  readonly file: string
  /** Undefined if the first one has yet to be obtained. */
  readonly current: KeyPair | undefined
  readonly obtain: () => Promise<KeyPair>
  /** Called with each new certificate, once it is in the file. */
  readonly use: (pair: KeyPair) => void
  /** Tells when a certificate is due early, because its CA is being replaced. */
  readonly rotation?: {
    isOutdated(pair: KeyPair): boolean
    onChange(listener: () => void): void
  }
}

/**
 * Replaces a certificate after 70 to 90 % of its life, as a kubelet does, and retries failures with
 * back-off. Resolves when the signal aborts.
 */
export async function keepCertificate(
  { clock, random, log, signal }: Omit<ClientDeps, 'client'>,
  { file, current, obtain, use, rotation }: Renewable,
): Promise<void> {
  let wake = (): void => {}
  const pause = (ms: number): Promise<void> => nap(clock, ms, signal, (end) => (wake = end))
  let held = current
  let dueAt = current === undefined ? 0 : renewalTime(current, random.next())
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
    try {
      const pair = await obtain()
      await writePair(file, pair)
      use(pair)
      failures = 0
      held = pair
      const regular = rotation?.isOutdated(pair) ? 0 : renewalTime(pair, random.next())
      dueAt = Math.max(regular, clock.wallTime() + REST_MS)
      log.info('got a certificate', { file, until: new Date(expiryOf(pair)).toISOString() })
    } catch (error) {
      if (signal.aborted) return
      log.warn('cannot get a certificate; retrying', { file, error: errorText(error) })
      await pause(backoffMs(RETRY, ++failures, random))
    }
  }
}

/** When a certificate ends, in Unix milliseconds. */
export function expiryOf({ cert }: KeyPair): number {
  return Date.parse(new X509Certificate(cert).validTo)
}

function renewalTime(pair: KeyPair, jitter: number): number {
  const start = Date.parse(new X509Certificate(pair.cert).validFrom)
  return start + (expiryOf(pair) - start) * (0.7 + 0.2 * jitter)
}
