import type { Member } from '../../member/index.ts'
import {
  EXPECTED_STORE,
  expectedStoreValue,
  identityJson,
  OTHER_STORE_REFUSAL,
  RpcError,
  type RpcCallContext,
  type RpcServiceTable,
  type ServiceImplementation,
} from '../../../rpc/index.ts'
import { intercept } from '../interceptors.ts'

/** Keelson's own service that names the member's store. */
export function createStoreService(
  member: Pick<Member, 'storeIdentity'>,
): ServiceImplementation<'keelson.store.Store'> {
  return { Identify: () => ({ identity: identityJson(member.storeIdentity) }) }
}

/**
 * Wraps services to refuse a call that names another store than the member's. This comes before
 * authentication, since another store does not know the caller's token.
 */
export function refuseOtherStores(
  services: RpcServiceTable,
  member: Pick<Member, 'storeIdentity' | 'leader'>,
): RpcServiceTable {
  const begin = (call: RpcCallContext): void => {
    if (call.hasMetadata?.(EXPECTED_STORE) === false) return
    const expected = call.metadata.get(EXPECTED_STORE)
    if (expected === undefined) return
    const { storeIdentity } = member
    // The call would wait for a leader, and could then be served by a store that was just founded.
    const mayBeFounding = storeIdentity === undefined && member.leader() === 0n
    if (expected === expectedStoreValue(storeIdentity) && !mayBeFounding) return
    // Each client learns the identity from one refusal, so the status is one that no alert counts.
    throw new RpcError('Aborted', OTHER_STORE_REFUSAL + identityJson(storeIdentity))
  }
  return intercept(services, () => ({ begin }))
}
