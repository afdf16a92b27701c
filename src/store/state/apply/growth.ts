import { EMPTY_BYTES } from '../../../base/index.ts'
import { KEY_COST_BYTES } from '../mvcc/index.ts'
import {
  AlarmType,
  type Init,
  type InternalRaftRequest,
  type PutRequest,
  type RequestOp,
  type TxnRequest,
} from '../../../proto/generated/messages.ts'
import type { AlarmStore } from './alarm-store.ts'
import { ApplyError } from './errors.ts'

type QuotaKeyFilter = ((key: Uint8Array) => boolean) | undefined

/** What the quota charges for a lease (etcd). */
const LEASE_COST_BYTES = 64

/**
 * The bytes that a request may add, as etcd counts them: the larger branch of a transaction, and a
 * put in full even if it replaces another. With `counts`, only keys that it accepts are counted.
 */
export function growthOf(request: Init<InternalRaftRequest>, counts?: QuotaKeyFilter): number {
  const { put, txn, leaseGrant } = request
  if (put !== undefined) return putGrowth(put, counts)
  if (txn !== undefined) return txnGrowth(txn, counts)
  return leaseGrant === undefined || counts !== undefined ? 0 : LEASE_COST_BYTES
}

/**
 * Throws `corrupt` or `noSpace` if an active alarm blocks the request. CORRUPT blocks every logged
 * request on keys and leases, NOSPACE only those that add data. Alarms, members and users can
 * always be changed.
 */
export function refuseInAlarm(alarms: AlarmStore, request: InternalRaftRequest): void {
  if (alarms.has(AlarmType.CORRUPT) && isOfKeys(request)) {
    throw new ApplyError('corrupt', 'the CORRUPT alarm is active: the members hold different data')
  }
  if (alarms.has(AlarmType.NOSPACE) && growthOf(request) > 0) {
    throw new ApplyError('noSpace', 'the NOSPACE alarm is active: the data exceeds a quota')
  }
}

/** Whether a request is about keys or leases. */
export function isOfKeys(request: InternalRaftRequest): boolean {
  const { put, range, deleteRange, txn, compaction, leaseGrant, leaseRevoke } = request
  return [put, range, deleteRange, txn, compaction, leaseGrant, leaseRevoke].some(
    (content) => content !== undefined,
  )
}

function putGrowth({ key = EMPTY_BYTES, value }: Init<PutRequest>, counts: QuotaKeyFilter): number {
  if (counts !== undefined && !counts(key)) return 0
  return KEY_COST_BYTES + key.length + (value?.length ?? 0)
}

function txnGrowth({ success, failure }: Init<TxnRequest>, counts: QuotaKeyFilter): number {
  return Math.max(branchGrowth(success, counts), branchGrowth(failure, counts))
}

function branchGrowth(ops: readonly Init<RequestOp>[] = [], counts: QuotaKeyFilter): number {
  let bytes = 0
  for (const { requestPut, requestTxn } of ops) {
    if (requestPut !== undefined) bytes += putGrowth(requestPut, counts)
    if (requestTxn !== undefined) bytes += txnGrowth(requestTxn, counts)
  }
  return bytes
}
