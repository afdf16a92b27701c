import { growthOf } from '../../state/apply/index.ts'
import { bytesToLatin1 } from '../../../base/index.ts'
import type { MvccStore } from '../../state/mvcc/index.ts'
import type { ProposedRequest } from '../api.ts'
import type { PrefixQuota } from '../options.ts'

/**
 * Returns the prefix quota that the request may exceed, if any. A prefix quota limits the live keys
 * under a prefix, such as a tenant's, and not their history. `store` must measure the same prefixes
 * in the same order.
 *
 * Each member enforces its own quotas, so all members must be configured alike.
 */
export function exceededQuota(
  quotas: readonly PrefixQuota[],
  store: MvccStore,
  request: ProposedRequest,
): PrefixQuota | undefined {
  const usages = store.prefixUsages
  return quotas.find(({ prefix, bytes }, each) => {
    const growth = growthOf(request, (key) => bytesToLatin1(key).startsWith(prefix))
    return growth > 0 && (usages[each]?.bytes ?? 0) + growth > bytes
  })
}
