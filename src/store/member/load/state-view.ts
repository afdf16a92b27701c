import { ABOVE_ALL_KEYS, countKeys } from '../../state/mvcc/index.ts'
import { ROOT } from '../../state/auth/index.ts'
import type { Lessor } from '../../state/lease/index.ts'
import type { LoadLedgerHost } from './load-ledger.ts'
import { storedLimitsOf, type LimitedState } from './stored-limits.ts'

type CurrentState = LimitedState & { readonly lessor: Lessor }

/** What the ledger reads of the replicated state. */
export function ledgerViewOf(state: CurrentState): Omit<LoadLedgerHost, 'askPeers'> {
  return {
    storedLimits: () => storedLimitsOf(state),
    hasLease: (id) => state.lessor.has(id),
    countKeys: (span) => countKeys(state.store, span, state.store.revision),
    mayUse: (name, { span: { from, to = ABOVE_ALL_KEYS }, isWrite }) => {
      const { auth } = state
      if (!auth.enabled) return true
      const user = auth.user(name)
      if (user === undefined) return false
      const kind = isWrite ? 'write' : 'read'
      return user.roles.includes(ROOT) || auth.spansOf(user)[kind].covers(from, to)
    },
  }
}
