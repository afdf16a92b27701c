import { EMPTY_BYTES } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import { RpcError, type Implementation } from '../../rpc/index.ts'
import { awaitTurn, readKey, standInLine } from './candidacy.ts'
import type { CreationQueues } from './creation-queue.ts'
import type { LocalCalls } from './local-calls.ts'

const DELETE = method('etcdserverpb.KV', 'DeleteRange')

/**
 * etcd's Lock service: who holds a name is the oldest key under it, and each key goes with its
 * holder's lease. `calls` are made for the caller, whose permissions hold.
 */
export function createLockService(
  calls: LocalCalls,
  queues: CreationQueues,
): Implementation<'v3lockpb.Lock'> {
  return {
    Lock: async ({ name, lease }, call) => {
      const candidacy = await standInLine(calls, { name, lease, value: EMPTY_BYTES }, call)
      const { key, createRevision, header, isAlone } = candidacy
      const held = await awaitTurn(calls, queues, candidacy, call)
      if (isAlone) return { header, key }
      // Others may have ended the lease already, of which this member has not heard.
      const now = held ? await readKey(calls, key, call) : undefined
      if (now?.kv?.createRevision !== createRevision) {
        throw new RpcError('Unknown', 'mutex: session is expired')
      }
      return { header: now.header, key }
    },

    Unlock: async ({ key }, call) => {
      const { header } = await calls.unary(DELETE, { key }, call)
      return { header }
    },
  }
}
