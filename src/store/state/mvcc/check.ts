import { bytesToLatin1 } from '../../../base/index.ts'
import {
  SortOrder,
  SortTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../../proto/generated/messages.ts'
import { MvccError } from './errors.ts'
import { KeySpanSet } from './key-span-set.ts'
import { keySpan } from './view.ts'

/**
 * The work allowed for each operation of `--max-txn-ops`; equal to etcd's default for that flag.
 */
const WORK_OF_OP = 128

const SORT_ORDERS: ReadonlySet<number> = new Set(Object.values(SortOrder))
const SORT_TARGETS: ReadonlySet<number> = new Set(Object.values(SortTarget))

/** Validates a range request. Throws `emptyKey` or `invalidSortOption`. */
export function checkRange(request: RangeRequest): void {
  checkKey(request.key)
  if (!SORT_ORDERS.has(request.sortOrder)) throw new MvccError('invalidSortOption')
  if (!SORT_TARGETS.has(request.sortTarget)) throw new MvccError('invalidSortOption')
}

/** Throws `emptyKey`, `valueProvided` or `leaseProvided`. */
export function checkPut(request: PutRequest): void {
  checkKey(request.key)
  if (request.ignoreValue && request.value.length > 0) throw new MvccError('valueProvided')
  if (request.ignoreLease && request.lease !== 0n) throw new MvccError('leaseProvided')
}

/** Throws `emptyKey`. */
export function checkDeleteRange(request: DeleteRangeRequest): void {
  checkKey(request.key)
}

/**
 * Validates a transaction in etcd's order: `tooManyOps`, then the compares, the `success`
 * operations, the `failure` operations, and last `duplicateKey`. `opsMax` is `--max-txn-ops`.
 */
export function checkTxn(request: TxnRequest, opsMax: number): void {
  checkOps(request, opsMax)
  if (workOf(request, 1) > WORK_OF_OP * Math.max(opsMax, WORK_OF_OP)) {
    throw new MvccError('tooManyOps')
  }
  checkWrites(request.success)
  checkWrites(request.failure)
}

/**
 * Counts each operation once per enclosing transaction, which is how often {@link checkWrites}
 * visits it. `--max-txn-ops` limits only each path, so a tree could hold millions of operations.
 */
function workOf({ compare, success, failure }: TxnRequest, depth: number): number {
  let work = depth * (compare.length + success.length + failure.length)
  for (const { requestTxn } of success) if (requestTxn) work += workOf(requestTxn, depth + 1)
  for (const { requestTxn } of failure) if (requestTxn) work += workOf(requestTxn, depth + 1)
  return work
}

function checkKey(key: Uint8Array): void {
  if (key.length === 0) throw new MvccError('emptyKey')
}

/** A nested transaction gets the limit minus its parent's longest list. */
function checkOps(request: TxnRequest, opsMax: number): void {
  const { compare, success, failure } = request
  const ops = Math.max(compare.length, success.length, failure.length)
  if (ops > opsMax) throw new MvccError('tooManyOps')
  for (const { key } of compare) checkKey(key)
  for (const op of success) checkOp(op, opsMax - ops)
  for (const op of failure) checkOp(op, opsMax - ops)
}

function checkOp(op: RequestOp, opsMax: number): void {
  if (op.requestRange !== undefined) return checkRange(op.requestRange)
  if (op.requestPut !== undefined) return checkPut(op.requestPut)
  if (op.requestDeleteRange !== undefined) return checkDeleteRange(op.requestDeleteRange)
  if (op.requestTxn !== undefined) return checkOps(op.requestTxn, opsMax)
  // etcd returns this error for an empty operation.
  throw new MvccError('keyNotFound')
}

interface TxnWriteSet {
  readonly puts: Set<string>
  readonly deletes: KeySpanSet
}

/**
 * Throws `duplicateKey` when one branch, nested transactions included, puts a key twice or puts and
 * deletes it. The two branches of a nested transaction may put the same key. As in etcd, an
 * open-ended delete is not checked, nor is a nested transaction's delete against the puts of
 * earlier nested ones; such writes run in order.
 */
function checkWrites(ops: readonly RequestOp[]): TxnWriteSet {
  const writes: TxnWriteSet = { puts: new Set(), deletes: new KeySpanSet() }
  for (const { requestDeleteRange } of ops) {
    if (requestDeleteRange === undefined) continue
    const { from, to } = keySpan(requestDeleteRange.key, requestDeleteRange.rangeEnd)
    if (to !== undefined) writes.deletes.add(from, to)
  }
  for (const { requestTxn } of ops) if (requestTxn !== undefined) nestWrites(writes, requestTxn)
  for (const { requestPut } of ops) {
    if (requestPut === undefined) continue
    const key = bytesToLatin1(requestPut.key)
    if (writes.puts.has(key) || writes.deletes.has(key)) throw new MvccError('duplicateKey')
    writes.puts.add(key)
  }
  return writes
}

function nestWrites(outer: TxnWriteSet, request: TxnRequest): void {
  const success = checkWrites(request.success)
  const failure = checkWrites(request.failure)
  for (const branch of [success, failure]) {
    for (const key of branch.puts) {
      if (outer.puts.has(key) || outer.deletes.has(key)) throw new MvccError('duplicateKey')
    }
  }
  for (const branch of [success, failure]) {
    for (const key of branch.puts) outer.puts.add(key)
    outer.deletes.addAll(branch.deletes)
  }
}
