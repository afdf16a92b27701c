// Which certificate the server of an auth-url must show. Its answer admits clients.
import { isIPv4 } from 'node:net'
import { rootCertificates } from 'node:tls'
import { Secret } from '../../../api/generated/core.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { normal } from '../../../client/event-recorder.ts'
import { quoted } from '../../gateway-api/unsupported.ts'
import { authoritiesIn } from '../../haproxy/authorities.ts'
import type { HaproxyBackendTls } from '../../haproxy/model.ts'
import type { IngressAnnotationReader } from './annotation-reader.ts'

/** The annotation that names a Secret with the server's CA under `ca.crt`. */
export const AUTH_CA = 'keelson.io/auth-url-ca'

const UNCHECKED = 'insecure-skip-verify'
const ADVICE = `set the annotation ${AUTH_CA} to the name of a Secret with its CA in ca.crt`

/** No public CA signs for these names. */
const PRIVATE_NAME = /^[^.]+$|\.(svc|local|internal|lan|home\.arpa)$/

/** The proxy's image may lack the public CAs, and HAProxy would then refuse all Ingresses. */
const PUBLIC_AUTHORITIES = `${rootCertificates.join('\n')}\n`

/** The TLS for the host of an auth-url, or else why its certificate cannot be checked. */
export function trustIn(
  view: InformerCacheReader,
  namespace: string,
  host: string,
  reader: IngressAnnotationReader,
): HaproxyBackendTls | string {
  const name = reader.text(AUTH_CA)
  if (name === UNCHECKED) return { ca: null, serverName: isIPv4(host) ? undefined : host }
  // HAProxy compares only the DNS names of a certificate.
  if (isIPv4(host)) {
    const advice = `use a DNS name, or set the annotation ${AUTH_CA} to ${UNCHECKED}`
    return `a certificate cannot be verified against an IP address; ${advice}`
  }
  if (!name) {
    if (PRIVATE_NAME.test(host)) return `no public CA issues certificates for ${host}; ${ADVICE}`
    const message = `requests get 500 unless a public CA has signed the certificate of ${host}`
    reader.notes.push(normal('AuthServerTrust', `${message}; for another CA, ${ADVICE}`))
    return { ca: PUBLIC_AUTHORITIES, serverName: host }
  }
  const secret = view.get(Secret, { namespace, name })
  const text = Buffer.from(secret?.data?.['ca.crt'] ?? '', 'base64').toString()
  const ca = secret && authoritiesIn(secret, text)
  if (ca) return { ca, serverName: host }
  const fault = secret ? 'has no valid certificates in ca.crt' : 'does not exist'
  return `the Secret ${quoted(name)} of ${AUTH_CA} ${fault}`
}
