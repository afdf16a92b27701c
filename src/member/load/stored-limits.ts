// Where a store's limits are: in their record, or still in the key in which Keelson 0.6 kept them.
import { bytesToText, type StoreIdentity } from '../../base/index.ts'
import type { AuthStore, StoredLimits } from '../../state/auth/index.ts'
import { readKey, type MvccStore } from '../../state/mvcc/index.ts'

const FORMER_KEY = '__keelson/limits'

/** A member's state. A snapshot may replace each part, so none is kept. */
export interface LimitedState {
  readonly store: MvccStore
  readonly auth: AuthStore
  readonly storeIdentity: StoreIdentity | undefined
}

export function storedLimitsOf(state: LimitedState): StoredLimits | undefined {
  return state.auth.limits ?? unmigratedLimits(state)
}

/** The limits in the key, until the leader has copied them to the record. */
export function unmigratedLimits({
  store,
  auth,
  storeIdentity,
}: LimitedState): StoredLimits | undefined {
  if (auth.limits !== undefined || storeIdentity?.origin === 'founded') return undefined
  const kv = readKey(store, FORMER_KEY, store.revision)
  return kv && { json: bytesToText(kv.value), revision: kv.modRevision }
}
