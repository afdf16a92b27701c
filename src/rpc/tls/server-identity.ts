import { X509Certificate } from 'node:crypto'
import { checkServerIdentity, type PeerCertificate } from 'node:tls'
import { refusedByName } from './client-check.ts'
import { commonNameIn } from './common-name.ts'
import type { NameRules } from './options.ts'

type IdentityCheck = (host: string, certificate: PeerCertificate) => Error | undefined

/**
 * How Node's TLS is to judge the certificate of a server that is signed well: it must be for its
 * host, and keep the rules.
 */
export function identityCheck(rules: NameRules): IdentityCheck {
  return (host, certificate) => {
    const failure = checkServerIdentity(host, certificate)
    if (failure !== undefined) return failure
    const name = commonNameIn(certificate) ?? ''
    const refusal = refusedByName(new X509Certificate(certificate.raw), name, rules)
    return refusal && new Error(`TLS failed: ${refusal.reason}: ${refusal.detail ?? ''}`)
  }
}
