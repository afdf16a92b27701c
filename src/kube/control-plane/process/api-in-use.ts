import { sleep } from '../../../base/index.ts'
import { ClientError, type Client } from '../../../client/index.ts'
import { realClock } from '../../../os/index.ts'

/**
 * A Lease that only Keelson's control plane writes, so a store that holds kube-apiserver's objects
 * does not count as used.
 */
export const OWN_LEASE = '/registry/leases/kube-system/keelson-controllers'
const RETRY_MS = 500

/** Whether Keelson's Kubernetes API has been used on the store. */
export async function isApiUsed(store: Client): Promise<boolean> {
  return (await store.get(OWN_LEASE)) !== undefined
}

/**
 * Resolves with true once Keelson's Kubernetes API has been used on the store. Resolves with false
 * when the signal aborts, or if the store's authentication refuses the client.
 */
export async function untilApiIsUsed(store: Client, signal: AbortSignal): Promise<boolean> {
  while (!signal.aborted) {
    try {
      const { kvs, revision } = await store.range(OWN_LEASE, { keysOnly: true })
      if (kvs.length > 0) return true
      const watch = store.watch(OWN_LEASE, { startRevision: revision + 1, signal })
      for await (const _ of watch) return true
    } catch (error) {
      const isRefused = error instanceof ClientError && error.code === 'refused'
      if (isRefused && error.status !== 'FailedPrecondition') return false
      // The member is still a learner, there is no leader yet, or the revision was compacted.
      await sleep(realClock, RETRY_MS, signal).catch(() => undefined)
    }
  }
  return false
}
