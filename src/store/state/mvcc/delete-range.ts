import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  Init,
  KeyValue,
} from '../../../proto/generated/messages.ts'
import { keySpan, readPut } from './view.ts'
import type { WriteTxn } from './write-txn.ts'

/** Deletes every key of the range, in key order. An empty range uses no revision. */
export function runDeleteRange(
  write: WriteTxn,
  request: DeleteRangeRequest,
): Init<DeleteRangeResponse> {
  const prevKvs: KeyValue[] = []
  const before = write.count
  write.deleteSpan(keySpan(request.key, request.rangeEnd), (index) => {
    if (request.prevKv) prevKvs.push(readPut(write.pages, index.main, index.sub))
  })
  write.counts.deletes += 1
  if (request.prevKv) write.counts.ranges += 1
  return { header: { revision: write.revision }, deleted: write.count - before, prevKvs }
}
