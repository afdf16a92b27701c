import { assert, bytesToLatin1 } from '../../../base/index.ts'
import type {
  DeleteRangeResponse,
  Encodable,
  Init,
  PutRequest,
  PutResponse,
  RangeRequest,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../../../proto/generated/messages.ts'
import { holdAll, CompareKeyBudget } from './compare.ts'
import { runDeleteRange } from './delete-range.ts'
import { MvccError } from './errors.ts'
import { countKeys } from './key-index/key-counter.ts'
import { KeySpanSet } from './key-span-set.ts'
import { ABOVE_ALL_KEYS } from './key-index/key-tree.ts'
import { NO_LEASES } from './lease-view.ts'
import { refusePut, runPut } from './put.ts'
import { limitOf, range, type RangeAnswer } from './range/range.ts'
import { keySpan, type MvccReadView } from './view.ts'
import { WriteTxn } from './write-txn.ts'

/**
 * The keys that the compares of a logged transaction, or its ranges, may read unless it is wide.
 */
export const TXN_KEYS_MAX = 100_000

/**
 * The same for a wide or a read-only one. Each member builds the whole reply, so without a limit a
 * small request that repeats one range could exhaust the heap of all, and again at each start.
 */
export function wideKeysMax(view: MvccReadView): number {
  return 2 * view.keys.liveCount + TXN_KEYS_MAX
}

/** The answer to a transaction; the member adds the rest of the header. */
export interface TxnAnswer extends Encodable<TxnResponse> {
  readonly header: { readonly revision?: number }
  readonly succeeded: boolean
  readonly responses: readonly TxnOpAnswer[]
}

/** The answer to one operation. */
export interface TxnOpAnswer extends Encodable<ResponseOp> {
  readonly responseRange?: RangeAnswer
  readonly responsePut?: Init<PutResponse>
  readonly responseDeleteRange?: Init<DeleteRangeResponse>
  readonly responseTxn?: TxnAnswer
}

/** Whether a transaction has only ranges. As in etcd, a nested transaction counts as a write. */
export function isReadOnlyTxn(request: TxnRequest): boolean {
  return [request.success, request.failure].every((ops) =>
    ops.every((op) => op.requestRange !== undefined),
  )
}

/** Whether a transaction may be answered from local state: all it does is serializable ranges. */
export function isSerializableTxn(request: TxnRequest): boolean {
  return [request.success, request.failure].every((ops) =>
    ops.every((op) => op.requestRange?.serializable === true),
  )
}

/** Answers a read-only transaction from the state as it is. Throws as `txn` does. */
export function readTxn(view: MvccReadView, request: TxnRequest): TxnAnswer {
  assert(isReadOnlyTxn(request), 'a transaction that writes goes through the log')
  const write = new WriteTxn(view, NO_LEASES)
  const reply = runTxn(write, request, wideKeysMax(view))
  write.countPiece()
  return reply
}

/**
 * Runs a transaction whose form was checked. Every compare, nested ones too, is decided and every
 * refusal made before the first write, so it runs whole or not at all.
 */
export function runTxn(write: WriteTxn, request: TxnRequest, keysMax: number): TxnAnswer {
  const path = takenPath(write, request, new CompareKeyBudget(keysMax))
  refuseTxn(write, request, new TxnBranchWalk(path, keysMax), new KeySpanSet())
  // etcd counts the compares and the writes separately, so one compare and one put is no txn.
  if (!isReadOnlyTxn(request)) write.countPiece()
  const reply = runBranch(write, request, new TxnBranchWalk(path))
  return { ...reply, header: { revision: write.revision } }
}

/** The outcome of the compares of each transaction on the taken path, in execution order. */
function takenPath(
  view: MvccReadView,
  request: TxnRequest,
  looks: CompareKeyBudget,
  path: boolean[] = [],
): readonly boolean[] {
  const taken = holdAll(view, request.compare, looks)
  path.push(taken)
  for (const { requestTxn } of branchOf(request, taken)) {
    if (requestTxn !== undefined) takenPath(view, requestTxn, looks, path)
  }
  return path
}

class TxnBranchWalk {
  readonly #path: readonly boolean[]
  #at = 0
  /** The number of keys that the ranges may still return. */
  keysLeft: number

  constructor(path: readonly boolean[], keysMax = Infinity) {
    this.#path = path
    this.keysLeft = keysMax
  }

  next(): boolean {
    const taken = this.#path[this.#at]
    assert(taken !== undefined, 'each transaction of the taken branches was decided')
    this.#at += 1
    return taken
  }
}

function branchOf(request: TxnRequest, taken: boolean): readonly RequestOp[] {
  return taken ? request.success : request.failure
}

/** `deleted` is what the operations so far will have deleted. */
function refuseTxn(
  write: WriteTxn,
  request: TxnRequest,
  walk: TxnBranchWalk,
  deleted: KeySpanSet,
): void {
  for (const op of branchOf(request, walk.next())) {
    if (op.requestRange !== undefined) refuseRange(write, op.requestRange, walk)
    if (op.requestPut !== undefined) refuseTxnPut(write, op.requestPut, deleted)
    if (op.requestDeleteRange !== undefined) {
      const { from, to } = keySpan(op.requestDeleteRange.key, op.requestDeleteRange.rangeEnd)
      deleted.add(from, to ?? ABOVE_ALL_KEYS)
    }
    if (op.requestTxn !== undefined) refuseTxn(write, op.requestTxn, walk, deleted)
  }
}

function refuseTxnPut(write: WriteTxn, request: PutRequest, deleted: KeySpanSet): void {
  refusePut(write, request)
  // etcd panics here on every member: an earlier delete removes what the put wants to keep.
  const keeps = request.ignoreValue || request.ignoreLease
  if (keeps && deleted.has(bytesToLatin1(request.key))) throw new MvccError('keyNotFound')
}

/**
 * Inside a transaction etcd takes only 0 as the newest revision, so a negative one may be
 * compacted. Every member builds the whole reply in memory, so too many keys throw `tooManyOps`.
 */
function refuseRange(view: MvccReadView, request: RangeRequest, walk: TxnBranchWalk): void {
  if (request.revision > view.revision) throw new MvccError('futureRevision')
  if (request.revision !== 0 && request.revision < view.compactRevision) {
    throw new MvccError('compacted')
  }
  if (request.countOnly || request.rangeEnd.length === 0) return
  const keys = countKeys(view, keySpan(request.key, request.rangeEnd), view.revision)
  walk.keysLeft -= Math.min(keys, limitOf(request))
  if (walk.keysLeft < 0) throw new MvccError('tooManyOps')
}

function runBranch(
  write: WriteTxn,
  request: TxnRequest,
  walk: TxnBranchWalk,
): Omit<TxnAnswer, 'header'> {
  const succeeded = walk.next()
  const responses = branchOf(request, succeeded).map((op) => runOp(write, op, walk))
  return { succeeded, responses }
}

function runOp(write: WriteTxn, op: RequestOp, walk: TxnBranchWalk): TxnOpAnswer {
  if (op.requestRange !== undefined) return { responseRange: range(write, op.requestRange) }
  if (op.requestPut !== undefined) return { responsePut: runPut(write, op.requestPut) }
  if (op.requestDeleteRange !== undefined) {
    return { responseDeleteRange: runDeleteRange(write, op.requestDeleteRange) }
  }
  if (op.requestTxn === undefined) return {}
  // etcd leaves the header of a nested reply empty.
  return { responseTxn: { header: {}, ...runBranch(write, op.requestTxn, walk) } }
}
