import { sleep } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { realClock } from '../../member/real-world/index.ts'

/**
 * A Lease that only Keelson's control plane writes, so a store that holds kube-apiserver's objects
 * does not count as used.
 */
const OWN_LEASE = '/registry/leases/kube-system/keelson-controllers'
const RETRY_MS = 500

/** Resolves once Keelson's Kubernetes API has been used on the store, or when the signal aborts. */
export async function untilApiIsUsed(store: Client, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      const { kvs, revision } = await store.range(OWN_LEASE, { keysOnly: true })
      if (kvs.length > 0) return
      const watch = store.watch(OWN_LEASE, { startRevision: revision + 1, signal })
      for await (const _ of watch) return
    } catch {
      // There is no leader yet, or the revision was compacted.
      await sleep(realClock, RETRY_MS, signal).catch(() => undefined)
    }
  }
}
