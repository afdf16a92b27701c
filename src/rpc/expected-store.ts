// A call may name the store that it is meant for. The member compares that with its own store in
// the step that admits the call, so the store cannot be replaced between the check and the call.
import type { StoreIdentity } from '../base/index.ts'

/** The metadata with which a call names its store. etcd and Keelson 0.6.0 ignore it. */
export const EXPECTED_STORE = 'keelson-store'

/** Begins the text of a refusal. The member's {@link identityJson} follows. */
export const OTHER_STORE_REFUSAL = "keelson: the call is for another store; this member's is "

/** The value of {@link EXPECTED_STORE} for a store. */
export function expectedStoreValue(identity: StoreIdentity | undefined): string {
  return identity?.id ?? 'none'
}

/** An identity as members send it to clients. */
export function identityJson(identity: StoreIdentity | undefined): string {
  return JSON.stringify(identity ?? null)
}

/** Reads {@link identityJson}. A text that a proxy has cut short counts as no identity. */
export function parseIdentityJson(text: string): StoreIdentity | undefined {
  try {
    const identity = JSON.parse(text) as StoreIdentity | null
    return typeof identity?.id === 'string' && Array.isArray(identity.ancestors)
      ? identity
      : undefined
  } catch {
    return undefined
  }
}
