import { createHash } from 'node:crypto'
import { errorText, hostAndPort, sleep } from '../../../base/index.ts'
import { Lease } from '../../api/generated/coordination.ts'
import type { Resource } from '../../api/objects/resource.ts'
import { microTimeText } from '../../api/times.ts'
import { narrowed } from '../../client/cache/informers.ts'
import { collectionPath } from '../../client/kube-client.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { KubeLeaseRenewer } from '../../client/kube-lease-renewer.ts'

/** The label of the API servers' Leases. */
export const IDENTITY = 'apiserver.kubernetes.io/identity'
const NAMESPACE = 'kube-system'
const RENEW_MS = 10_000

/** An API server whose Lease is older than this is considered gone. */
export const IDENTITY_TTL_MS = 25_000

/** The Leases of the API servers. Each names its holder as `address:port`. */
export const IDENTITY_LEASES: Resource<Lease> = narrowed(Lease, {
  namespace: NAMESPACE,
  labelSelector: `${IDENTITY}=kube-apiserver`,
})

/** Renews this API server's identity Lease until the signal aborts, as kube-apiserver does. */
export async function announceServer(
  { client, clock, log, signal }: KubeClientDeps,
  address: string,
  port: number,
): Promise<void> {
  const holderIdentity = hostAndPort(address, port)
  const name = `apiserver-${createHash('sha256').update(holderIdentity).digest('hex').slice(0, 26)}`
  const leases = collectionPath(Lease, { namespace: NAMESPACE })
  const path = `${leases}/${name}?fieldManager=keelson-controllers&force=true`
  const renewer = new KubeLeaseRenewer({ client, clock })
  while (!signal.aborted) {
    const renewTime = microTimeText(clock.wallTime())
    const lease = {
      kind: Lease.kind,
      apiVersion: Lease.apiVersion,
      metadata: { name, labels: { [IDENTITY]: 'kube-apiserver' } },
      spec: { holderIdentity, leaseDurationSeconds: IDENTITY_TTL_MS / 1000, renewTime },
    }
    const renewal = renewer.renew(({ api }) => api.call('PATCH', path, lease, 'apply-patch+yaml'))
    await renewal.catch((error: unknown) => {
      log.debug('cannot renew the API server lease', { error: errorText(error) })
    })
    await sleep(clock, RENEW_MS, signal).catch(() => undefined)
  }
}
