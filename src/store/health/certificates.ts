// Whether certificates are valid, and for how long. Pure.
import type { HealthFinding } from '../../base/health/finding.ts'
import { verdictsOf } from './codes.ts'

const DAY_MS = 86_400_000
/** Whatever renews a certificate has done so before this share of its life is left. */
const LIFE_LEFT_LEAST = 0.05

/** A certificate's life in Unix milliseconds, or why its file cannot be read. */
export type CertificateValidity = { readonly file: string; readonly remedy: string } & (
  { readonly from: number; readonly until: number } | { readonly error: string }
)

/** Without a complaint, it names the certificate that expires first. */
export function judgeCertificates(
  facts: readonly CertificateValidity[],
  now: number,
): HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('certificates')
  const findings = facts.flatMap((fact) => {
    const { file, remedy } = fact
    if ('error' in fact)
      return failure(
        'CertificateUnreadable',
        `Keelson cannot read the certificate ${file}: ${fact.error}`,
        'restore the file from a backup',
      )
    const { from, until } = fact
    if (now < from) {
      return failure(
        'CertificateNotYetValid',
        `The certificate ${file} is valid only from ${dateOf(from)}, so this host's clock may be wrong.`,
        'run sudo timedatectl set-ntp true',
      )
    }
    if (now > until)
      return failure(
        'CertificateExpired',
        `The certificate ${file} expired on ${dateOf(until)}.`,
        remedy,
      )
    // A CA starts in 1970, and lasts ten years from its creation.
    if (until - now > Math.min(until - from, 3650 * DAY_MS) * LIFE_LEFT_LEAST) return []
    return warning(
      'CertificateExpiresSoon',
      `The certificate ${file} expires in ${Math.floor((until - now) / DAY_MS)} days.`,
      remedy,
    )
  })
  if (findings.length > 0 || facts.length === 0) return findings
  const ends = facts.flatMap((fact) => ('until' in fact ? fact.until : []))
  return [ok(`The next certificate on this host expires on ${dateOf(Math.min(...ends))}.`)]
}

function dateOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10)
}
