import { errorText, sleep } from '../../base/index.ts'
import { Lease } from '../api/generated/coordination.ts'
import type { Node } from '../api/generated/core.ts'
import { microTimeText } from '../api/times.ts'
import { hasStatus } from '../client/kube-client.ts'
import type { KubeClientDeps } from '../client/deps.ts'
import { KubeLeaseRenewer } from '../client/kube-lease-renewer.ts'

const RENEW_MS = 10_000
const DURATION_SECONDS = 40

/** Renews a node's Lease, while `current` returns the Node, until the signal aborts. */
export async function keepLease(
  deps: KubeClientDeps,
  current: () => Node | undefined,
): Promise<void> {
  const { clock, random, log, signal } = deps
  let isFailing = false
  const renewer = new KubeLeaseRenewer(deps)
  const attempt = async (node: Node): Promise<void> => {
    try {
      await renewer.renew((client) => renew({ ...deps, client }, node))
      isFailing = false
    } catch (error) {
      // A conflict means that an overlapping renewal has created the Lease.
      if (isFailing || signal.aborted || hasStatus(error, 409)) return
      isFailing = true
      log.warn('cannot renew the node lease; retrying', { error: errorText(error) })
    }
  }
  // The first pause is random, so that nodes that start together do not renew together.
  for (let pauseMs = RENEW_MS * random.next(); !signal.aborted; pauseMs = RENEW_MS) {
    const node = current()
    // Not awaited: a renewal that hangs must not delay the next.
    if (node !== undefined) void attempt(node)
    await sleep(clock, pauseMs, signal).catch(() => undefined)
  }
}

async function renew({ client, clock }: KubeClientDeps, node: Node): Promise<void> {
  const { name, uid } = node.metadata
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid }]
  const metadata = { namespace: 'kube-node-lease', name, ownerReferences }
  const renewTime = microTimeText(clock.wallTime())
  const spec = { holderIdentity: name, leaseDurationSeconds: DURATION_SECONDS, renewTime }
  try {
    await client.patch(Lease, metadata, { metadata: { ownerReferences }, spec })
  } catch (error) {
    if (!hasStatus(error, 404)) throw error
    await client.create(Lease, { metadata, spec })
  }
}
