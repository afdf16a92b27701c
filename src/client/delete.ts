import { method, type DeleteRangeRequest, type Init } from '../proto/index.ts'
import type { RetryingCaller, RequestOptions } from './calls/retrying-caller.ts'
import { KeyValue } from './key-value.ts'
import { toSpan, type Keys } from './keys.ts'

const deleteMethod = method('etcdserverpb.KV', 'DeleteRange')

/** Options of a delete. */
export interface DeleteOptions {
  /** Return the deleted key-values. */
  readonly previous?: boolean | undefined
}

/** The result of a delete. */
export interface DeleteResult {
  /** The revision of the delete, or the store's revision if nothing was deleted. */
  readonly revision: number
  readonly deleted: number
  readonly previous: readonly KeyValue[]
}

/** Builds the protobuf request. */
export function deleteRequest(keys: Keys, options: DeleteOptions): Init<DeleteRangeRequest> {
  const { key, rangeEnd } = toSpan(keys)
  return { key, rangeEnd, prevKv: options.previous }
}

/** Deletes keys. */
export async function callDelete(
  caller: RetryingCaller,
  keys: Keys,
  options: DeleteOptions & RequestOptions,
): Promise<DeleteResult> {
  const { signal, timeoutMs, ...rest } = options
  const request = deleteRequest(keys, rest)
  const plan = { name: 'the delete', kind: 'write', signal, timeoutMs } as const
  return caller.run(plan, async (channel, callOptions) => {
    const { header, deleted, prevKvs } = await channel.unary(deleteMethod, request, callOptions)
    const previous = prevKvs.map((kv) => new KeyValue(kv))
    return { revision: header?.revision ?? 0, deleted, previous }
  })
}
