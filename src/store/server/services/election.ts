import { aborted, equalBytes } from '../../../base/index.ts'
import {
  method,
  SortOrder,
  SortTarget,
  type LeaderKey,
  type LeaderResponse,
} from '../../../proto/index.ts'
import type { EncodableMessage, KeyValue, ResponseHeader } from '../../../proto/index.ts'
import {
  RpcError,
  type RpcCallContext,
  type ServiceImplementation,
  type ReplySink,
} from '../../../rpc/index.ts'
import { awaitTurn, ifStillThere, newSession, prefixOf, enqueue, unlimited } from './candidacy.ts'
import { prefixEnd, type KeyWaitQueuesByPrefix } from './lock-queue.ts'
import { headerOf, type ResponseHeaderSource } from '../header.ts'
import type { LocalCalls } from './local-calls.ts'

const RANGE = method('etcdserverpb.KV', 'Range')

/**
 * etcd's Election service. The leader is the oldest key under a name, and its value is the
 * proclamation. `calls` run with the caller's permissions.
 */
export function createElectionService(
  calls: LocalCalls,
  queues: KeyWaitQueuesByPrefix,
  member: ResponseHeaderSource,
): ServiceImplementation<'v3electionpb.Election'> {
  return {
    Campaign: async ({ name, lease, value }, call) => {
      const candidacy = await enqueue(calls, { name, lease, value }, call)
      const { key, createRevision: rev, header } = candidacy
      const leader = { name, key, rev, lease: candidacy.lease }
      if (!equalBytes(candidacy.value, value)) await proclaim(calls, leader, value, call)
      // etcd would return a leader here even though its key is deleted.
      if (!(await awaitTurn(calls, queues, candidacy, call))) throw notLeader()
      return { header, leader }
    },

    Proclaim: async ({ leader, value }, call) => {
      return { header: await proclaim(calls, given(leader), value, call) }
    },

    Leader: async ({ name }, call) => {
      const key = prefixOf(name)
      const oldest = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND, limit: 1 }
      const request = { key, rangeEnd: prefixEnd(key), ...oldest }
      const { header, kvs } = await calls.unary(RANGE, request, call)
      if (kvs[0] === undefined) throw new RpcError('Unknown', 'election: no leader')
      return { header, kv: kvs[0] }
    },

    Observe: async ({ name }, replies, call) => {
      const key = prefixOf(name)
      // Checks the caller's permission, and makes all earlier proclamations visible.
      await calls.unary(RANGE, { key, rangeEnd: prefixEnd(key), countOnly: true }, call)
      await queues.with(key, async (queue) => {
        const observer = new ElectionObserver(member, replies)
        const stop = queue.follow((kv, revision) => observer.report(kv, revision))
        await aborted(call.signal).finally(stop)
      })
    },

    Resign: async ({ leader }, call) => {
      const { key, rev } = given(leader)
      const removal = { requestDeleteRange: { key } }
      const { header } = await ifStillThere(calls, key, rev, removal, unlimited(call))
      return { header }
    },
  }
}

function given(leader: LeaderKey | undefined): LeaderKey {
  if (leader !== undefined) return leader
  throw new RpcError('Unknown', '"leader" field must be provided')
}

async function proclaim(
  calls: LocalCalls,
  { key, rev, lease }: LeaderKey,
  value: Uint8Array,
  call: RpcCallContext,
): Promise<ResponseHeader | undefined> {
  const session = lease === 0n ? await newSession(calls, call) : lease
  const put = { requestPut: { key, value, lease: session } }
  const { header, succeeded } = await ifStillThere(calls, key, rev, put, call)
  if (!succeeded) throw notLeader()
  return header
}

function notLeader(): RpcError {
  return new RpcError('Unknown', 'election: not leader')
}

/** Streams proclamations. Under backpressure it keeps only the latest. */
class ElectionObserver {
  readonly #member: ResponseHeaderSource
  readonly #replies: ReplySink<LeaderResponse>
  #draining = false
  #missed: (() => void) | undefined

  constructor(member: ResponseHeaderSource, replies: ReplySink<LeaderResponse>) {
    this.#member = member
    this.#replies = replies
  }

  report(kv: EncodableMessage<KeyValue>, revision: number): void {
    if (this.#draining) {
      this.#missed = () => this.report(kv, revision)
      return
    }
    if (this.#replies.send({ header: headerOf(this.#member, revision), kv })) return
    this.#draining = true
    void this.#replies.drained().then(() => {
      this.#draining = false
      const missed = this.#missed
      this.#missed = undefined
      missed?.()
    })
  }
}
