import { assert, concatBytes, latin1ToBytes } from '../../../base/index.ts'
import type { Caller } from '../../member/index.ts'
import {
  CompareTarget,
  method,
  type Encodable,
  type RequestOp,
  type ResponseHeader,
  type TxnResponse,
} from '../../../proto/index.ts'
import { RpcError, type RpcCallContext } from '../../../rpc/index.ts'
import { prefixEnd, type KeyWaitQueuesByPrefix } from './lock-queue.ts'
import type { LocalCalls } from './local-calls.ts'

const RANGE = method('etcdserverpb.KV', 'Range')
const TXN = method('etcdserverpb.KV', 'Txn')
const GRANT = method('etcdserverpb.Lease', 'LeaseGrant')

/** The TTL of the lease for a caller that gives none, as for etcd's sessions. */
const SESSION_TTL_SECONDS = 60

const SLASH = Uint8Array.of(0x2f)

/** A key in the queue of a lock or an election. */
export interface QueuedCandidateKey {
  readonly prefix: Uint8Array
  readonly key: Uint8Array
  readonly lease: bigint
  readonly createRevision: number
  /** Whether this call created the key. If not, `value` is the existing key's value. */
  readonly isNew: boolean
  readonly value: Uint8Array
  /** Whether it is the only key in the queue. */
  readonly isAlone: boolean
  readonly header: ResponseHeader | undefined
}

/** The key prefix of a lock or election. */
export function prefixOf(name: Uint8Array): Uint8Array {
  return concatBytes([name, SLASH])
}

/** Creates the lease's key under `name`, unless it exists. */
export async function enqueue(
  calls: LocalCalls,
  asked: { readonly name: Uint8Array; readonly lease: bigint; readonly value: Uint8Array },
  call: RpcCallContext,
): Promise<QueuedCandidateKey> {
  const { name, value } = asked
  const lease = asked.lease === 0n ? await newSession(calls, call) : asked.lease
  const prefix = prefixOf(name)
  const key = concatBytes([prefix, latin1ToBytes(lease.toString(16))])
  // Reading the prefix requires read permission, as in etcd, which reads the current holder.
  const others = { requestRange: { key: prefix, rangeEnd: prefixEnd(prefix), countOnly: true } }
  const request = {
    compare: [{ key, target: CompareTarget.CREATE, createRevision: 0 }],
    success: [{ requestPut: { key, value, lease } }, others],
    failure: [{ requestRange: { key } }, others],
  }
  const { header, responses, succeeded } = await calls.unary(TXN, request, call)
  const [stood, all] = responses
  const known = stood?.responseRange?.kvs[0]
  assert(succeeded || known !== undefined, 'a key that exists is read')
  return {
    prefix,
    key,
    lease,
    header,
    isNew: succeeded,
    createRevision: known?.createRevision ?? header?.revision ?? 0,
    value: known?.value ?? value,
    isAlone: all?.responseRange?.count === 1,
  }
}

/**
 * Waits until all older keys are deleted. Returns false if the caller's own key is deleted, as when
 * its lease ends. On an abort it removes the key, if this call created it.
 */
export async function awaitTurn(
  calls: LocalCalls,
  queues: KeyWaitQueuesByPrefix,
  candidacy: QueuedCandidateKey,
  call: RpcCallContext,
): Promise<boolean> {
  const { prefix, key, createRevision, isAlone, isNew } = candidacy
  try {
    call.signal.throwIfAborted()
    if (isAlone) return true
    const turn = queues.with(prefix, (queue) => queue.turn(key, createRevision, call.signal))
    return await turn
  } catch (error) {
    if (isNew) await dequeue(calls, candidacy, call)
    throw error
  }
}

/** Runs the operation if the key still has the given `createRevision`. */
export function ifStillThere(
  calls: LocalCalls,
  key: Uint8Array,
  createRevision: number,
  operation: Encodable<RequestOp>,
  call: RpcCallContext,
): Promise<TxnResponse> {
  const compare = [{ key, target: CompareTarget.CREATE, createRevision }]
  return calls.unary(TXN, { compare, success: [operation] }, call)
}

/** A linearizable read of one key. */
export async function readKey(calls: LocalCalls, key: Uint8Array, call: RpcCallContext) {
  const { header, kvs } = await calls.unary(RANGE, { key }, call)
  return { header, kv: kvs[0] }
}

/** Grants a lease for a caller that gave none. */
export async function newSession(calls: LocalCalls, call: RpcCallContext): Promise<bigint> {
  const { ID } = await calls.unary(GRANT, { TTL: SESSION_TTL_SECONDS }, call)
  return ID
}

/**
 * The context for a call that confirms or gives up a place in a queue. If a limit refused it, the
 * key would block all other clients for as long as its session lives.
 */
export function unlimited(
  call: RpcCallContext,
  signal: AbortSignal = call.signal,
): RpcCallContext & Caller {
  const { commonName, metadata, peer, isTrusted = false } = call
  return {
    get aborted(): boolean {
      return signal.aborted
    },
    signal,
    commonName,
    metadata,
    peer,
    isTrusted,
    isUnlimited: true,
  }
}

/** Deletes an aborted caller's key, so that other waiters need not wait for its lease to expire. */
async function dequeue(
  calls: LocalCalls,
  { key, createRevision }: QueuedCandidateKey,
  call: RpcCallContext,
): Promise<void> {
  const cleanUp = unlimited(call, new AbortController().signal)
  try {
    await ifStillThere(calls, key, createRevision, { requestDeleteRange: { key } }, cleanUp)
  } catch (error) {
    // The key then stays until its lease ends, as it would after a member crash.
    if (!(error instanceof RpcError)) throw error
  }
}
