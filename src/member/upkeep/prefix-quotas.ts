import { growthOf } from '../../state/apply/index.ts'
import { bytesToLatin1 } from '../../base/index.ts'
import type { Store } from '../../state/mvcc/index.ts'
import type { ProposedRequest } from '../api.ts'
import type { PrefixQuota } from '../options.ts'

/**
 * The quota that the request may be too much for: of the keys with one of the prefixes, such as
 * those of a tenant; for what exists, not for its history. `store` measures the same prefixes.
 *
 * The quotas are this member's: to hold for all callers, all members must be told the same.
 */
export function exceededQuota(
  quotas: readonly PrefixQuota[],
  store: Store,
  request: ProposedRequest,
): PrefixQuota | undefined {
  const usages = store.prefixUsages
  return quotas.find(({ prefix, bytes }, each) => {
    const growth = growthOf(request, (key) => bytesToLatin1(key).startsWith(prefix))
    return growth > 0 && (usages[each]?.bytes ?? 0) + growth > bytes
  })
}
