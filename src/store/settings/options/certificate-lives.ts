import { X509Certificate } from 'node:crypto'
import { textOrEmpty } from '../../../os/index.ts'
import type { CertificateLife } from '../../server/http/index.ts'
import type { MemberSettings } from '../member-settings.ts'
import { keyOf } from '../../../base/settings/setting.ts'

const LEAVES = ['cert-file', 'peer-cert-file', 'peer-client-cert-file'] as const
const AUTHORITIES = ['trusted-ca-file', 'peer-trusted-ca-file'] as const
const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/**
 * When the certificates in the member's files begin and end now. A chain ends with its first part
 * that does, and a bundle of CAs with its last, since a rotation leaves the old CA in it.
 */
export function certificateLives(flags: MemberSettings): readonly CertificateLife[] {
  const lives = (flag: (typeof LEAVES | typeof AUTHORITIES)[number]): CertificateLife[] =>
    livesIn(flag, flags[keyOf(flag)]).toSorted((a, b) => a.until - b.until)
  return [
    ...LEAVES.flatMap((flag) => lives(flag).slice(0, 1)),
    ...AUTHORITIES.flatMap((flag) => lives(flag).slice(-1)),
  ]
}

function livesIn(flag: string, file: string): CertificateLife[] {
  try {
    return (textOrEmpty(file).match(PEM_CERTIFICATE) ?? []).map((pem) => {
      const { validFromDate, validToDate } = new X509Certificate(pem)
      return { flag, from: validFromDate.getTime(), until: validToDate.getTime() }
    })
  } catch {
    // The listeners log a file that is being replaced or is bad, and keep their certificate.
    return []
  }
}
