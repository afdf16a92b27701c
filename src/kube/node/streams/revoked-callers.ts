import type { TLSSocket } from 'node:tls'
import { ConfigMap } from '../../api/generated/core.ts'
import { isRevoked, REVOCATIONS, shownCertificate } from '../../api/objects/revocations.ts'
import type { RevocationData } from '../../api/objects/revocations.ts'
import type { Resource } from '../../api/objects/resource.ts'
import { narrowed } from '../../client/cache/informers.ts'

/** The ConfigMap of revocations, for an informer. */
export const REVOCATION_LIST: Resource<ConfigMap> = narrowed(ConfigMap, {
  namespace: REVOCATIONS.namespace,
  fieldSelector: `metadata.name=${REVOCATIONS.name}`,
})

/** Whether the client of an open connection has shown a revoked certificate. */
export function showsRevoked(socket: TLSSocket, data: RevocationData | undefined): boolean {
  if (data === undefined || !socket.authorized || socket.destroyed) return false
  const certificate = socket.getPeerCertificate()
  return certificate.subject !== undefined && isRevoked(shownCertificate(certificate), data)
}
