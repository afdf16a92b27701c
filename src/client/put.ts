import { method, type Init, type PutRequest } from '../proto/index.ts'
import type { RetryingCaller, RequestOptions } from './calls/retrying-caller.ts'
import { checkedId } from './checks.ts'
import { previousOf, type KeyValue } from './key-value.ts'
import { toBytes, type Bytes } from './keys.ts'

const putMethod = method('etcdserverpb.KV', 'Put')

/** Options of a put. */
export interface PutOptions {
  /** Attach the key to this lease. The key is deleted when the lease ends. */
  readonly lease?: bigint | undefined
  /** Return the key's previous value. */
  readonly previous?: boolean | undefined
  /** Keep the key's current value. The given value must be empty. */
  readonly ignoreValue?: boolean | undefined
  /** Keep the key's current lease. `lease` must be absent. */
  readonly ignoreLease?: boolean | undefined
}

/** The result of a put. */
export interface PutResult {
  /** The revision of the write. */
  readonly revision: number
  readonly previous: KeyValue | undefined
}

/** Builds the protobuf request. */
export function putRequest(key: Bytes, value: Bytes, options: PutOptions): Init<PutRequest> {
  const { previous, ...rest } = options
  const lease = rest.lease === undefined ? undefined : checkedId(rest.lease, 'lease')
  const bytes = toBytes(rest.ignoreValue ? (value ?? '') : value, 'value')
  return { key: toBytes(key), value: bytes, prevKv: previous, ...rest, lease }
}

/** Writes one key. */
export async function callPut(
  caller: RetryingCaller,
  key: Bytes,
  value: Bytes,
  options: PutOptions & RequestOptions,
): Promise<PutResult> {
  const { signal, timeoutMs, ...put } = options
  const request = putRequest(key, value, put)
  const plan = { name: 'the put', kind: 'write', signal, timeoutMs } as const
  return caller.run(plan, async (channel, callOptions) => {
    const { header, prevKv } = await channel.unary(putMethod, request, callOptions)
    return { revision: header?.revision ?? 0, previous: previousOf(prevKv) }
  })
}
