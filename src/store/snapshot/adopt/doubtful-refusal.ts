import type { InternalRaftRequest, RequestOp, TxnRequest } from '../../../proto/index.ts'

/**
 * Whether etcd may have applied a request that Keelson's state machine refuses with `code`. Some
 * checks came with later releases of etcd, and a WAL records neither the release nor the outcome.
 */
export function isDoubtfulRefusal(request: InternalRaftRequest, code: string): boolean {
  const ops = opsOf(request.txn)
  switch (code) {
    // Older releases do not check nested transactions, nor a put's lease and previous value.
    case 'permissionDenied':
      return ops.some(
        ({ requestTxn, requestPut: put }) =>
          requestTxn !== undefined || (put !== undefined && (put.prevKv || put.lease !== 0n)),
      )
    // They do not charge the puts of nested transactions.
    case 'noSpace':
      return ops.length > 0 && ops.every(({ requestPut }) => requestPut === undefined)
    // They grant a permission on an empty range, which raises the auth revision.
    case 'invalidManagement':
      return request.authRoleGrantPermission !== undefined
    default:
      return false
  }
}

function opsOf(txn: TxnRequest | undefined): readonly RequestOp[] {
  return txn === undefined ? [] : [...txn.success, ...txn.failure]
}
