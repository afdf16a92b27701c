import {
  NOBODY,
  permitDelete,
  permitLease,
  permitPut,
  permitTxn,
  type Author,
  type Permits,
} from '../auth/index.ts'
import type { InternalRaftRequest } from '../../proto/generated/messages.ts'

/** Who proposed a request, as far as whoever took it from its caller has found out. */
export function authorOf({ header }: InternalRaftRequest): Author {
  return header ?? NOBODY
}

/**
 * Throws for what changes keys or ends a lease against the permissions of its author. They count as
 * they are when it is applied: who lost one meanwhile is refused, on all members alike.
 */
export function permitRequest(permits: Permits, request: InternalRaftRequest): void {
  const { put, deleteRange, txn, leaseRevoke } = request
  const author = authorOf(request)
  if (put !== undefined) permitPut(permits, author, put)
  else if (txn !== undefined) permitTxn(permits, author, txn)
  else if (deleteRange !== undefined) permitDelete(permits.auth, author, deleteRange)
  else if (leaseRevoke !== undefined) permitLease(permits, author, leaseRevoke.ID)
}
