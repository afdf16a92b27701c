// `get --at`.
import type { GetAtOptions, RangeOrder, RangeSortBy } from '../../../client/index.ts'
import { between } from '../../../client/index.ts'
import type { Init, RangeRequest, RangeResponse } from '../../../proto/index.ts'
import { quote } from '../output/go-text.ts'
import type { CommandContext } from '../command-context.ts'
import { pastFailure } from './failure.ts'
import type { FromBackupFlags } from './flags.ts'
import { backupOptions } from './from-backup.ts'
import { isText } from './key-text.ts'

/** By the numbers of etcd's enums. */
const ORDERS: readonly RangeOrder[] = ['none', 'ascend', 'descend']
const TARGETS: readonly RangeSortBy[] = ['key', 'version', 'createRevision', 'modRevision', 'value']

/** Answers the request of `get` as of a point in the past. */
export async function getAt(
  ctl: CommandContext,
  request: Init<RangeRequest>,
  flags: FromBackupFlags & { readonly at: string },
): Promise<RangeResponse> {
  const { key = '', rangeEnd = '', sortOrder = 0, sortTarget = 0, revision: _, ...rest } = request
  const range: GetAtOptions = { ...rest, order: ORDERS[sortOrder], sortBy: TARGETS[sortTarget] }
  const client = await ctl.client()
  try {
    const options = { ...range, ...backupOptions(flags, ctl) }
    const { at, kvs, count, more } = await client.getAt(between(key, rangeEnd), flags.at, options)
    // The header names the revision that was read, which `--rev` takes.
    const header = { clusterId: 0n, memberId: 0n, raftTerm: 0, revision: at }
    return { header, kvs: [...kvs], count, more }
  } catch (error) {
    throw pastFailure(error)
  }
}

/** Puts the keys and values that are not text in quotes. A pipe gets the bytes, as from `get`. */
export function forTerminal(reply: RangeResponse): RangeResponse {
  const shown = (bytes: Uint8Array): Uint8Array =>
    isText(bytes) ? bytes : Buffer.from(quote(bytes))
  const kvs = reply.kvs.map((kv) => ({ ...kv, key: shown(kv.key), value: shown(kv.value) }))
  return { ...reply, kvs }
}
