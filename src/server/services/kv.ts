import { AuthError } from '../../state/auth/index.ts'
import { SyncListenerPromise, TimeSliceScheduler } from '../../base/index.ts'
import {
  keyValueBytes,
  Measure,
  TOO_MANY_REQUESTS,
  txnReplyBytes,
  type ApplyReply,
  type Caller,
  type KeyedRequest,
  type LoadAccount,
  type Member,
  type ProposedRequest,
} from '../../member/index.ts'
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkTxn,
  isPlainRange,
  isReadOnlyTxn,
  isSerializableTxn,
  range,
  PagedRangeReader,
  readTxn,
} from '../../state/mvcc/index.ts'
import {
  codec,
  EncodedMessage,
  SortOrder,
  SortTarget,
  type RangeRequest,
  type RangeResponse,
  type RangeStreamResponse,
  type TxnRequest,
} from '../../proto/index.ts'
import {
  RpcError,
  type RpcCallContext,
  type EncodedReplyPieces,
  type ServiceImplementation,
  type ReplySink,
} from '../../rpc/index.ts'
import { headerOf, withHeader } from '../header.ts'
import { ClientSlices } from './client-slices.ts'
import { ReadScheduler } from './read-scheduler.ts'
import { checkSame, isLongRange, longRange } from './long-range.ts'
import type { EtcdServiceOptions } from '../options.ts'
import { checkReader, checkTxnReader } from '../auth/read-permission.ts'

/** The keys in the first page of a streamed range, as in etcd. */
const FIRST_PAGE_KEYS = 10
/**
 * The limits of later pages. A page is built in one go, so it is smaller than etcd's. From cached
 * files, either limit takes about two milliseconds to reach.
 */
const PAGE_KEYS = 400
const PAGE_BYTES = 512 * 1024

const streamReply = codec('etcdserverpb.RangeStreamResponse')

/** etcd's KV service on one member. */
export function createKvService(
  member: Member,
  options: Pick<EtcdServiceOptions, 'clock' | 'maxRequestBytes' | 'maxTxnOps' | 'workTimes'>,
): ServiceImplementation<'etcdserverpb.KV'> {
  const reads = new ReadScheduler(member, options.clock)
  /** Counts a read, and throws if a limit refuses it. */
  const admit = (call: Caller, request: KeyedRequest, isLong: boolean): LoadAccount => {
    const account = member.load.admit(call, request, 0, isLong)
    if (account === undefined) throw TOO_MANY_REQUESTS
    return account
  }
  /** Refuses anonymous writes before they reach the Raft log and every member's disk. */
  const propose = (request: ProposedRequest, call: Caller): SyncListenerPromise<ApplyReply> =>
    member.auth.enabled && call.author === undefined
      ? SyncListenerPromise.failed(new AuthError('userNameEmpty'))
      : member.propose(request, call)
  // Defined once, to avoid a closure per call.
  const putReply = ({ put }: ApplyReply) => withHeader(member, put)
  const deleteReply = ({ deleteRange }: ApplyReply) => withHeader(member, deleteRange)
  const txnReply = ({ txn }: ApplyReply) => withHeader(member, txn)
  const readRange = (request: RangeRequest, call: RpcCallContext, account: LoadAccount) => {
    checkReader(member, call, request)
    const answer = range(member.store, request)
    account.add(Measure.sentBytes, keyValueBytes(answer.kvs))
    return withHeader(member, answer)
  }
  const readWithin = (request: TxnRequest, call: RpcCallContext, account: LoadAccount) => {
    checkTxnReader(member, call, request)
    const answer = readTxn(member.store, request)
    account.add(Measure.sentBytes, txnReplyBytes(answer))
    return withHeader(member, answer)
  }
  const { workTimes } = options
  const answerRange: typeof readRange =
    workTimes === undefined
      ? readRange
      : (request, call, account) => workTimes.range(() => readRange(request, call, account))
  const time = { clock: options.clock, turns: new TimeSliceScheduler(options.clock), workTimes }
  return {
    Range: (request, call) => {
      checkRange(request)
      const isLong = isLongRange(member, request)
      const account = admit(call, { range: request }, isLong)
      if (isLong) return longRange(member, request, call, time, account)
      return reads.run(request.serializable, answerRange, request, call, account)
    },

    RangeStream: async (request, replies, call) => {
      checkRange(request)
      refuseUnstreamable(request)
      const account = admit(call, { range: request }, true)
      if (request.countOnly || !isPlainRange(request)) {
        return streamWhole(replies, await longRange(member, request, call, time, account))
      }
      if (!request.serializable) await member.linearizable()
      // etcd sizes its pages by the limit of a request.
      const pageBytes = Math.min(PAGE_BYTES, options.maxRequestBytes)
      await streamRange(member, request, replies, call, new ClientSlices(time, account), pageBytes)
    },

    Put: (request, call) => {
      checkPut(request)
      return propose({ put: request }, call).map(putReply)
    },

    DeleteRange: (request, call) => {
      checkDeleteRange(request)
      return propose({ deleteRange: request }, call).map(deleteReply)
    },

    Txn: (request, call) => {
      checkTxn(request, options.maxTxnOps)
      if (!isReadOnlyTxn(request)) return propose({ txn: request }, call).map(txnReply)
      const account = admit(call, { txn: request }, false)
      return reads.run(isSerializableTxn(request), readWithin, request, call, account)
    },

    Compact: async (request, call) => {
      const { compaction } = await member.propose({ compaction: request }, call)
      if (request.physical) await member.compacted(request.revision, call.signal)
      return withHeader(member, compaction)
    },
  }
}

/** RangeStream supports only key order and no filters. The texts are etcd's. */
function refuseUnstreamable(request: RangeRequest): void {
  const { sortOrder, sortTarget } = request
  const ascends = sortOrder === SortOrder.ASCEND && sortTarget === SortTarget.KEY
  if (sortOrder !== SortOrder.NONE && !ascends) {
    throw new RpcError('Unimplemented', 'RangeStream does not support custom sort orders')
  }
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request
  if (minModRevision || maxModRevision || minCreateRevision || maxCreateRevision) {
    throw new RpcError('Unimplemented', 'RangeStream does not support revision filters')
  }
}

/**
 * Streams a result that had to be read as a whole: a count, or keys with a sort target, which sorts
 * even without a sort order, as in Range. (etcd sorts each page separately, and loses keys between
 * pages.)
 */
async function streamWhole(
  replies: ReplySink<RangeStreamResponse>,
  { pieces }: EncodedReplyPieces<RangeResponse>,
): Promise<void> {
  const send = async (part: Uint8Array): Promise<void> => {
    const rangeResponse = new EncodedMessage<RangeResponse>(part)
    if (!replies.sendEncoded(streamReply.encode({ rangeResponse }))) await replies.drained()
  }
  let header: Uint8Array | undefined
  let last: Uint8Array = new Uint8Array(0)
  for await (const piece of pieces) {
    if (header === undefined) header = piece
    else {
      if (last.length > 0) await send(last)
      last = piece
    }
  }
  // Concatenated protobuf messages merge into one.
  await send(Buffer.concat([last, header ?? last]))
}

/** Streams a range in pages. As in etcd, only the last has the header, count and `more`. */
async function streamRange(
  member: Member,
  request: RangeRequest,
  replies: ReplySink<RangeStreamResponse>,
  call: RpcCallContext,
  slices: ClientSlices,
  pageBytes: number,
): Promise<void> {
  const { store } = member
  const pages = new PagedRangeReader(store, request)
  let keys = FIRST_PAGE_KEYS
  try {
    while (!call.aborted) {
      checkSame(member, store)
      checkReader(member, call, request)
      const { kvs, last, count, more } = pages.next(keys, pageBytes)
      if (last || kvs.length > 0) {
        const header = last ? headerOf(member, pages.headerRevision) : undefined
        const bytes = streamReply.encode({ rangeResponse: { header, kvs, count, more } })
        const flowing = replies.sendEncoded(bytes)
        slices.worked(bytes.length)
        if (last) return
        if (!flowing) await replies.drained()
        keys = PAGE_KEYS
      }
      await slices.next()
    }
  } finally {
    pages.close()
  }
}
