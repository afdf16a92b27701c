// Where a store's limits are: in their record, or still in the key in which Keelson 0.6 kept them.
import { bytesToText, type StoreIdentity } from '../../../base/index.ts'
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
  if (!mayHaveKey(state)) return state.auth.limits
  const kv = readKey(state.store, FORMER_KEY, state.store.revision)
  return kv && { json: bytesToText(kv.value), revision: kv.modRevision }
}

/**
 * Whether the store may have data of Keelson 0.6, and its leader has not written the record yet.
 */
export function mayHaveKey({ auth, storeIdentity }: LimitedState): boolean {
  const origin = storeIdentity?.origin
  return auth.limits === undefined && origin !== 'founded' && origin !== 'moved'
}
