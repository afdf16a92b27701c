import { AuthError } from '../../state/auth/index.ts'
import { Later, TimeSlicer } from '../../../base/index.ts'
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
  isReadOnlyTxn,
  isSerializableTxn,
  range,
  readTxn,
} from '../../state/mvcc/index.ts'
import type { RangeRequest, TxnRequest } from '../../../proto/index.ts'
import type { RpcCallContext, ServiceImplementation } from '../../../rpc/index.ts'
import { withHeader } from '../header.ts'
import { ReadScheduler } from './read-scheduler.ts'
import { isLongRange, longRange } from './long-range.ts'
import { refuseUnstreamable, streamRange } from './range-stream.ts'
import type { EtcdServiceOptions } from '../options.ts'
import { checkReader, checkTxnReader } from '../auth/read-permission.ts'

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
  const propose = (request: ProposedRequest, call: Caller): Later<ApplyReply> =>
    member.auth.enabled && call.author === undefined
      ? Later.failed(new AuthError('userNameEmpty'))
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
  const time = { clock: options.clock, turns: new TimeSlicer(options.clock), workTimes }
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
      await streamRange(member, request, { replies, call, time, account }, options.maxRequestBytes)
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
