import type { Init, RequestOp, ResponseOp, TxnRequest } from '../proto/index.ts'
import { deleteRequest, type DeleteOptions, type DeleteResult } from './delete.ts'
import { KeyValue, previousOf } from './key-value.ts'
import type { Bytes, Keys } from './keys.ts'
import { putRequest, type PutOptions, type PutResult } from './put.ts'
import { rangeRequest, rangeResult, type RangeOptions, type RangeResult } from './range.ts'
import { checkedOptions } from './options.ts'

/** One operation of a transaction, made by {@link op}. */
export interface Op {
  readonly wire: Init<RequestOp>
  /** Whether the operation is read-only. */
  readonly reads: boolean
}

/** What `op.txn` needs of a transaction builder. */
interface NestedTxn {
  readonly request: Init<TxnRequest>
  readonly reads: boolean
}

/** The result of one operation of a transaction. */
export type OpResult =
  | ({ readonly type: 'range' } & RangeResult)
  | ({ readonly type: 'put' } & PutResult)
  | ({ readonly type: 'delete' } & DeleteResult)
  | { readonly type: 'txn'; readonly succeeded: boolean; readonly results: readonly OpResult[] }

/** Operations for a transaction. */
export const op = {
  get: (keys: Keys, options: RangeOptions = {}): Op => ({
    wire: { requestRange: rangeRequest(keys, checkedOptions('op.get', options)) },
    reads: true,
  }),
  put: (key: Bytes, value: Bytes, options: PutOptions = {}): Op => ({
    wire: { requestPut: putRequest(key, value, checkedOptions('op.put', options)) },
    reads: false,
  }),
  delete: (keys: Keys, options: DeleteOptions = {}): Op => ({
    wire: { requestDeleteRange: deleteRequest(keys, checkedOptions('op.delete', options)) },
    reads: false,
  }),
  /** A nested transaction. As in etcd, its conditions are evaluated before any write. */
  txn: (txn: NestedTxn): Op => ({ wire: { requestTxn: txn.request }, reads: txn.reads }),
}

/** Converts the responses of a branch. `revision` is the transaction's revision. */
export function opResults(responses: readonly ResponseOp[], revision: number): OpResult[] {
  return responses.map((response) => opResult(response, revision))
}

function opResult(response: ResponseOp, outer: number): OpResult {
  const { responseRange, responsePut, responseDeleteRange, responseTxn } = response
  if (responseRange !== undefined) {
    const revision = responseRange.header?.revision ?? outer
    return { type: 'range', ...rangeResult(responseRange, revision) }
  }
  if (responsePut !== undefined) {
    return { type: 'put', revision: outer, previous: previousOf(responsePut.prevKv) }
  }
  if (responseTxn !== undefined) {
    const { succeeded, responses } = responseTxn
    return { type: 'txn', succeeded, results: opResults(responses, outer) }
  }
  const previous = (responseDeleteRange?.prevKvs ?? []).map((kv) => new KeyValue(kv))
  return { type: 'delete', revision: outer, deleted: responseDeleteRange?.deleted ?? 0, previous }
}
