import { EMPTY_BYTES } from '../../../base/index.ts'
import { method } from '../../../proto/index.ts'
import { RpcError, type ServiceImplementation } from '../../../rpc/index.ts'
import { awaitTurn, readKey, enqueue, unlimited } from './candidacy.ts'
import type { KeyWaitQueuesByPrefix } from './lock-queue.ts'
import type { LocalCalls } from './local-calls.ts'

const DELETE = method('etcdserverpb.KV', 'DeleteRange')

/**
 * etcd's Lock service. The holder is the oldest key under a name, and each key is attached to its
 * caller's lease. `calls` run with the caller's permissions.
 */
export function createLockService(
  calls: LocalCalls,
  queues: KeyWaitQueuesByPrefix,
): ServiceImplementation<'v3lockpb.Lock'> {
  return {
    Lock: async ({ name, lease }, call) => {
      const candidacy = await enqueue(calls, { name, lease, value: EMPTY_BYTES }, call)
      const { key, createRevision, header, isAlone } = candidacy
      const held = await awaitTurn(calls, queues, candidacy, call)
      if (isAlone) return { header, key }
      // Confirm with a linearizable read: this member may not have applied the lease's end yet.
      const now = held ? await readKey(calls, key, unlimited(call)) : undefined
      if (now?.kv?.createRevision !== createRevision) {
        throw new RpcError('Unknown', 'mutex: session is expired')
      }
      return { header: now.header, key }
    },

    Unlock: async ({ key }, call) => {
      const { header } = await calls.unary(DELETE, { key }, unlimited(call))
      return { header }
    },
  }
}
