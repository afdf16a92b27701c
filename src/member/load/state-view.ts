import { LOAD_LIMITS_KEY } from '../../base/index.ts'
import { ABOVE_ALL_KEYS, countKeys, readKey, type MvccStore } from '../../state/mvcc/index.ts'
import { ROOT, type AuthStore } from '../../state/auth/index.ts'
import type { Lessor } from '../../state/lease/index.ts'
import type { LoadLedgerHost } from './ledger.ts'

/** A member's state. A snapshot may replace each part, so none is kept. */
interface CurrentState {
  readonly store: MvccStore
  readonly lessor: Lessor
  readonly auth: AuthStore
}

/** What the ledger reads of the replicated state. */
export function ledgerViewOf(state: CurrentState): Omit<LoadLedgerHost, 'askPeers'> {
  return {
    storedLimits: () => readKey(state.store, LOAD_LIMITS_KEY, state.store.revision),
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
