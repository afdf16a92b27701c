// etcd's RangeStream: a range as many messages.
import type { LoadAccount, Member } from '../../member/index.ts'
import {
  codec,
  EncodedMessage,
  SortOrder,
  SortTarget,
  type RangeRequest,
  type RangeResponse,
  type RangeStreamResponse,
} from '../../../proto/index.ts'
import {
  RpcError,
  type EncodedPieces,
  type ReplySink,
  type RpcCallContext,
} from '../../../rpc/index.ts'
import { isPlainRange, PagedRangeReader } from '../../state/mvcc/index.ts'
import { checkReader } from '../auth/read-permission.ts'
import { headerOf } from '../header.ts'
import { ClientSlices } from './client-slices.ts'
import { checkSame, longRange, STALLED_MS, type TimeSlicingDeps } from './long-range.ts'

/** The keys in the first page of a streamed range, as in etcd. */
const FIRST_PAGE_KEYS = 10
/**
 * The limits of later pages. A page is built in one go, so it is smaller than etcd's. From cached
 * files, either limit takes about two milliseconds to reach.
 */
const PAGE_KEYS = 400
const PAGE_BYTES = 512 * 1024

const streamReply = codec('etcdserverpb.RangeStreamResponse')

/** One admitted call of RangeStream. */
export interface RangeStreamCall {
  readonly replies: ReplySink<RangeStreamResponse>
  readonly call: RpcCallContext
  readonly time: TimeSlicingDeps
  readonly account: LoadAccount
}

/** Serves a call. etcd sizes its pages by `maxRequestBytes`. */
export async function streamRange(
  member: Member,
  request: RangeRequest,
  stream: RangeStreamCall,
  maxRequestBytes: number,
): Promise<void> {
  const { replies, call, time, account } = stream
  if (request.countOnly || !isPlainRange(request)) {
    return streamWhole(replies, await longRange(member, request, call, time, account))
  }
  if (!request.serializable) await member.linearizable()
  await streamPages(member, request, stream, Math.min(PAGE_BYTES, maxRequestBytes))
}

/** RangeStream supports only key order and no filters. The texts are etcd's. */
export function refuseUnstreamable(request: RangeRequest): void {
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
  { pieces }: EncodedPieces<RangeResponse>,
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
async function streamPages(
  member: Member,
  request: RangeRequest,
  { replies, call, time, account }: RangeStreamCall,
  pageBytes: number,
): Promise<void> {
  const { store } = member
  const slices = new ClientSlices(time, account)
  const pages = new PagedRangeReader(store, request)
  const awaitClient = async (): Promise<void> => {
    const stall = time.clock.after(STALLED_MS, () => pages.release())
    await replies.drained()
    stall.cancel()
  }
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
        if (!flowing) await awaitClient()
        keys = PAGE_KEYS
      }
      await slices.next()
    }
  } finally {
    pages.release()
  }
}
