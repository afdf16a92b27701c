import { assert, concatBytes, latin1ToBytes } from '../../base/index.ts'
import {
  CompareTarget,
  method,
  type Encodable,
  type RequestOp,
  type ResponseHeader,
  type TxnResponse,
} from '../../proto/index.ts'
import { RpcError, type CallContext } from '../../rpc/index.ts'
import { prefixEnd, type CreationQueues } from './creation-queue.ts'
import type { LocalCalls } from './local-calls.ts'

const RANGE = method('etcdserverpb.KV', 'Range')
const TXN = method('etcdserverpb.KV', 'Txn')
const GRANT = method('etcdserverpb.Lease', 'LeaseGrant')

/** Of the lease that who brings none is given (etcd's sessions). */
const SESSION_TTL_SECONDS = 60

const SLASH = Uint8Array.of(0x2f)

/** A key that stands in line under a name: for a lock, or in an election. */
export interface Candidacy {
  readonly prefix: Uint8Array
  readonly key: Uint8Array
  readonly lease: bigint
  readonly createRevision: number
  /** Whether this call has made it; else its lease stood there before, with this value. */
  readonly isNew: boolean
  readonly value: Uint8Array
  /** Nobody else stands there. */
  readonly isAlone: boolean
  readonly header: ResponseHeader | undefined
}

/** All keys that stand under a name begin so. */
export function prefixOf(name: Uint8Array): Uint8Array {
  return concatBytes([name, SLASH])
}

/** Puts the key of `lease` in line under `name`, where it does not stand there. */
export async function standInLine(
  calls: LocalCalls,
  asked: { readonly name: Uint8Array; readonly lease: bigint; readonly value: Uint8Array },
  call: CallContext,
): Promise<Candidacy> {
  const { name, value } = asked
  const lease = asked.lease === 0n ? await newSession(calls, call) : asked.lease
  const prefix = prefixOf(name)
  const key = concatBytes([prefix, latin1ToBytes(lease.toString(16))])
  // Whoever may not read what stands there may not stand there (etcd reads the holder).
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
 * Waits until all who stood there before are gone. False when its own key is: the lease has ended.
 * Whoever gives up waiting leaves the line, if this call has put him there.
 */
export async function awaitTurn(
  calls: LocalCalls,
  queues: CreationQueues,
  candidacy: Candidacy,
  call: CallContext,
): Promise<boolean> {
  const { prefix, key, createRevision, isAlone, isNew } = candidacy
  try {
    call.signal.throwIfAborted()
    if (isAlone) return true
    const turn = queues.with(prefix, (queue) => queue.turn(key, createRevision, call.signal))
    return await turn
  } catch (error) {
    if (isNew) await leaveLine(calls, candidacy, call)
    throw error
  }
}

/** The operation, if the key is still the one that was created at `createRevision`. */
export function ifStillThere(
  calls: LocalCalls,
  key: Uint8Array,
  createRevision: number,
  operation: Encodable<RequestOp>,
  call: CallContext,
): Promise<TxnResponse> {
  const compare = [{ key, target: CompareTarget.CREATE, createRevision }]
  return calls.unary(TXN, { compare, success: [operation] }, call)
}

/** The newest state of one key, as all members agree on it. */
export async function readKey(calls: LocalCalls, key: Uint8Array, call: CallContext) {
  const { header, kvs } = await calls.unary(RANGE, { key }, call)
  return { header, kv: kvs[0] }
}

/** A lease for somebody who has brought none. */
export async function newSession(calls: LocalCalls, call: CallContext): Promise<bigint> {
  const { ID } = await calls.unary(GRANT, { TTL: SESSION_TTL_SECONDS }, call)
  return ID
}

/** The caller is gone, and his lease may live long: others shall not wait for it. */
async function leaveLine(
  calls: LocalCalls,
  { key, createRevision }: Candidacy,
  { commonName, metadata, peer }: CallContext,
): Promise<void> {
  const { signal } = new AbortController()
  const call = { aborted: false, signal, commonName, metadata, peer }
  try {
    await ifStillThere(calls, key, createRevision, { requestDeleteRange: { key } }, call)
  } catch (error) {
    // Then it stays until the lease ends, as where the member dies.
    if (!(error instanceof RpcError)) throw error
  }
}
