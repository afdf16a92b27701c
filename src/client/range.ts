import {
  method,
  SortOrder,
  SortTarget,
  type Init,
  type RangeRequest,
  type RangeResponse,
} from '../proto/index.ts'
import type {
  RetryingCaller,
  ClientCallRetrySpec,
  RequestOptions,
} from './calls/retrying-caller.ts'
import { KeyValue } from './key-value.ts'
import { toSpan, type Keys } from './keys.ts'

const rangeMethod = method('etcdserverpb.KV', 'Range')

const ORDER = { none: SortOrder.NONE, ascend: SortOrder.ASCEND, descend: SortOrder.DESCEND }

const TARGET = {
  key: SortTarget.KEY,
  version: SortTarget.VERSION,
  createRevision: SortTarget.CREATE,
  modRevision: SortTarget.MOD,
  value: SortTarget.VALUE,
}

/** The sort order of a range. */
export type RangeOrder = keyof typeof ORDER

/** What a range is sorted by. */
export type RangeSortBy = keyof typeof TARGET

/** Options of a range read. */
export interface RangeOptions {
  /** Read at this revision. 0 or absent means the latest. */
  readonly revision?: number | undefined
  /** Read from one member without consulting a quorum: faster, but possibly stale. */
  readonly serializable?: boolean | undefined
  readonly limit?: number | undefined
  readonly order?: RangeOrder | undefined
  readonly sortBy?: RangeSortBy | undefined
  readonly keysOnly?: boolean | undefined
  readonly countOnly?: boolean | undefined
  readonly minModRevision?: number | undefined
  readonly maxModRevision?: number | undefined
  readonly minCreateRevision?: number | undefined
  readonly maxCreateRevision?: number | undefined
}

/** Options of a range read outside a transaction. */
export type RangeCallOptions = RangeOptions &
  RequestOptions &
  Pick<ClientCallRetrySpec, 'replyBytesMax'>

/** The result of a range read. */
export interface RangeResult {
  /** The store's latest revision, even if an older one was read. */
  readonly revision: number
  readonly kvs: readonly KeyValue[]
  /** The number of keys in the whole range, regardless of `limit`. */
  readonly count: number
  /** Whether `limit` left keys out. */
  readonly more: boolean
}

/** Builds the protobuf request. */
export function rangeRequest(keys: Keys, options: RangeOptions): Init<RangeRequest> {
  const { order, sortBy, ...rest } = options
  const { key, rangeEnd } = toSpan(keys)
  return {
    key,
    rangeEnd,
    ...rest,
    sortOrder: ORDER[order ?? 'none'],
    sortTarget: TARGET[sortBy ?? 'key'],
  }
}

/** Converts the response of a range, standalone or within a transaction. */
export function rangeResult(response: RangeResponse, revision: number): RangeResult {
  const { kvs, count, more } = response
  return { revision, kvs: kvs.map((kv) => new KeyValue(kv)), count, more }
}

/** Reads keys. */
export async function callRange(
  caller: RetryingCaller,
  keys: Keys,
  options: RangeCallOptions,
): Promise<RangeResult> {
  const { signal, timeoutMs, replyBytesMax, ...range } = options
  const request = rangeRequest(keys, range)
  const plan = { name: 'the read', kind: 'read', signal, timeoutMs, replyBytesMax } as const
  return caller.run(plan, async (channel, callOptions) => {
    const response = await channel.unary(rangeMethod, request, callOptions)
    return rangeResult(response, response.header?.revision ?? 0)
  })
}
