import { method, type Init, type PutRequest } from '../../../proto/index.ts'
import { isTooLarge, type Client, type Op } from '../../../client/index.ts'
import { bytesToText } from '../../../base/index.ts'
import { MigrateError } from './migrate-error.ts'

const putMethod = method('etcdserverpb.KV', 'Put')

/**
 * If `error` says that the transaction of `ops` was too large, and `ops` is a single put, returns
 * that put. It may still fit the request limit without the transaction around it.
 */
export function oversizedPut(ops: readonly Op[], error: unknown): Init<PutRequest> | undefined {
  return ops.length === 1 && isTooLarge(error) ? ops[0]?.wire.requestPut : undefined
}

/** Sends a put outside a transaction. Throws MigrateError, naming the key, if it is too large. */
export async function putAlone(client: Client, put: Init<PutRequest>): Promise<void> {
  try {
    await client.call(putMethod, put)
  } catch (cause) {
    if (!isTooLarge(cause)) throw cause
    const key = JSON.stringify(bytesToText(put.key ?? Buffer.of()))
    const text = `the value of ${key} (${put.value?.length} bytes) exceeds the request limit`
    const advice = 'raise --max-request-bytes there'
    throw new MigrateError('tooLarge', `${text} of the target: ${advice}`, { cause })
  }
}
