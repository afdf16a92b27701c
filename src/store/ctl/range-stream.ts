import { method, type Init, type RangeRequest, type RangeResponse } from '../../proto/index.ts'
import { callFailure } from './failure.ts'
import type { CommandContext } from './command-context.ts'

const rangeStreamMethod = method('etcdserverpb.KV', 'RangeStream')

/** Reads a range with the RangeStream RPC and joins the chunks into one response. */
export async function joinRange(
  ctl: CommandContext,
  request: Init<RangeRequest>,
): Promise<RangeResponse> {
  const client = await ctl.client()
  const pieces: RangeResponse[] = []
  try {
    for await (const { rangeResponse } of client.stream(rangeStreamMethod, request)) {
      if (rangeResponse !== undefined) pieces.push(rangeResponse)
    }
  } catch (error) {
    throw callFailure(error)
  }
  return {
    header: pieces.findLast(({ header }) => header !== undefined)?.header,
    kvs: pieces.flatMap(({ kvs }) => kvs),
    more: pieces.some(({ more }) => more),
    count: pieces.findLast(({ count }) => count > 0)?.count ?? 0,
  }
}
