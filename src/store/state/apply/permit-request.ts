import {
  NOBODY,
  permitDelete,
  permitLease,
  permitPut,
  permitTxn,
  type RequestAuthor,
  type PermissionCheckState,
} from '../auth/index.ts'
import type { InternalRaftRequest } from '../../../proto/generated/messages.ts'

/** The user of a request, as authenticated by the member that proposed it. */
export function authorOf({ header }: InternalRaftRequest): RequestAuthor {
  return header ?? NOBODY
}

/** The user that a request's revision names. The leader revokes an expired lease as root. */
export function userOf({ header, expiry }: InternalRaftRequest): string {
  return expiry === undefined ? (header?.username ?? '') : ''
}

/**
 * Throws if the user may not change these keys or revoke this lease. The permissions at apply time
 * count, so all members reject a user who has lost one since the proposal.
 */
export function permitRequest(permits: PermissionCheckState, request: InternalRaftRequest): void {
  const { put, deleteRange, txn, leaseRevoke } = request
  const author = authorOf(request)
  if (put !== undefined) permitPut(permits, author, put)
  else if (txn !== undefined) permitTxn(permits, author, txn)
  else if (deleteRange !== undefined) permitDelete(permits.auth, author, deleteRange)
  else if (leaseRevoke !== undefined) permitLease(permits, author, leaseRevoke.ID)
}
