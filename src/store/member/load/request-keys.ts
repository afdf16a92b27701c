import { EMPTY_BYTES } from '../../../base/index.ts'
import {
  EncodedMessage,
  type Encodable,
  type Init,
  type InternalRaftRequest,
  type KeyValue,
} from '../../../proto/index.ts'
import type { ApplyReply } from '../../state/apply/index.ts'
import { keySpan, type MvccKeySpan, type TxnAnswer } from '../../state/mvcc/index.ts'

/** The parts of a request that name keys. At most one is set. */
export type KeyedRequest = Pick<Init<InternalRaftRequest>, 'put' | 'range' | 'deleteRange' | 'txn'>

/** Keys that a request reads or writes, and the lease that it attaches to them, or 0n. */
export interface UsedKeys {
  readonly span: MvccKeySpan
  readonly lease: bigint
  readonly isWrite: boolean
}

interface KeyedOperation {
  readonly key?: Uint8Array | undefined
  readonly rangeEnd?: Uint8Array | undefined
  readonly lease?: bigint | undefined
}

/** The keys of a request. For a transaction, those of both branches, or else of its compares. */
export function keysOf({ put, range, deleteRange, txn }: KeyedRequest): UsedKeys[] {
  const operation: KeyedOperation | undefined = put ?? range ?? deleteRange
  if (operation !== undefined) return [usedBy(operation, range === undefined)]
  const keys = [...(txn?.success ?? []), ...(txn?.failure ?? [])].flatMap((op) =>
    keysOf({
      put: op.requestPut,
      range: op.requestRange,
      deleteRange: op.requestDeleteRange,
      txn: op.requestTxn,
    }),
  )
  if (keys.length > 0) return keys
  return (txn?.compare ?? []).map(({ key, rangeEnd }) => usedBy({ key, rangeEnd }, false))
}

/** The keys of a watch. */
export function keysRead(span: MvccKeySpan): UsedKeys {
  return { span, lease: 0n, isWrite: false }
}

/** The bytes of the keys and values that a request may write. */
export function writtenBytesOf({ put, deleteRange, txn }: KeyedRequest): number {
  if (put !== undefined) return bytesOf(put)
  let bytes = deleteRange?.key?.length ?? 0
  if (txn === undefined) return bytes
  for (const op of [...(txn.success ?? []), ...(txn.failure ?? [])]) {
    const { requestPut, requestDeleteRange, requestTxn } = op
    bytes += writtenBytesOf({ put: requestPut, deleteRange: requestDeleteRange, txn: requestTxn })
  }
  return bytes
}

/** The operations of a transaction, with those of the nested ones. */
export function operationsOf(txn: KeyedRequest['txn']): number {
  if (txn === undefined) return 0
  const all = [...(txn.success ?? []), ...(txn.failure ?? [])]
  return all.reduce((count, { requestTxn }) => count + operationsOf(requestTxn), all.length)
}

function usedBy(operation: KeyedOperation, isWrite: boolean): UsedKeys {
  const { key = EMPTY_BYTES, rangeEnd = EMPTY_BYTES, lease = 0n } = operation
  return { span: keySpan(key, rangeEnd), lease, isWrite }
}

type ReplyKeyValue = Encodable<KeyValue> | EncodedMessage<KeyValue>

/** The bytes of the key-values in a reply. */
export function keyValueBytes(kvs: readonly ReplyKeyValue[] | undefined): number {
  let bytes = 0
  if (kvs !== undefined) for (const kv of kvs) bytes += bytesOf(kv)
  return bytes
}

/** The bytes of the key-values in the reply to a write. */
export function writeReplyBytes({ put, deleteRange, txn }: ApplyReply): number {
  return bytesOf(put?.prevKv) + keyValueBytes(deleteRange?.prevKvs) + txnReplyBytes(txn)
}

/** The bytes of the key-values in the reply to a transaction. */
export function txnReplyBytes(txn: TxnAnswer | undefined): number {
  let bytes = 0
  if (txn === undefined) return bytes
  for (const { responseRange, responsePut, responseDeleteRange, responseTxn } of txn.responses) {
    bytes += keyValueBytes(responseRange?.kvs) + keyValueBytes(responseDeleteRange?.prevKvs)
    bytes += bytesOf(responsePut?.prevKv) + txnReplyBytes(responseTxn)
  }
  return bytes
}

function bytesOf(kv: ReplyKeyValue | undefined): number {
  if (kv instanceof EncodedMessage) return kv.end - kv.start
  return (kv?.key?.length ?? 0) + (kv?.value?.length ?? 0)
}
