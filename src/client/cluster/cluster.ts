import type { StoreIdentity } from '../../base/index.ts'
import { method, type Member, type StatusResponse } from '../../proto/index.ts'
import {
  parseIdentityJson,
  RpcError,
  type RpcCallOptions,
  type RpcChannel,
} from '../../rpc/calls/index.ts'
import type { RetryingCaller, RequestOptions } from '../calls/retrying-caller.ts'
import { checkedId } from '../checks.ts'
import { ClientError } from '../error.ts'
import { judge } from '../calls/verdict.ts'
import { withTextForm } from '../text-form.ts'

const memberListMethod = method('etcdserverpb.Cluster', 'MemberList')
const statusMethod = method('etcdserverpb.Maintenance', 'Status')
const identifyMethod = method('keelson.store.Store', 'Identify')
const moveLeaderMethod = method('etcdserverpb.Maintenance', 'MoveLeader')
const compactMethod = method('etcdserverpb.KV', 'Compact')

/** Part of etcd's error text for a compacted revision. */
const COMPACTED = 'revision has been compacted'

/** One member of the cluster. */
export interface MemberInfo {
  readonly id: bigint
  /** Empty until the member has started once. */
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
  readonly isLearner: boolean
}

/** A member's status, as that member reports it. */
export interface MemberStatus {
  readonly memberId: bigint
  readonly clusterId: bigint
  /** Absent for etcd and Keelson 0.6.0, and while the member does not know its store's identity. */
  readonly store?: StoreIdentity | undefined
  /** The leader's id, or 0n if the member knows no leader. */
  readonly leader: bigint
  readonly isLeader: boolean
  readonly isLearner: boolean
  readonly version: string
  readonly dbBytes: number
  readonly dbBytesInUse: number
  readonly revision: number
  readonly raftTerm: number
  readonly raftIndex: number
  readonly raftAppliedIndex: number
  /** Active alarms and other errors. */
  readonly errors: readonly string[]
}

/** Lists the members, sorted by id. A serializable list is the local view of one member. */
export function callMembers(
  caller: RetryingCaller,
  options: RequestOptions & { readonly serializable?: boolean | undefined },
): Promise<readonly MemberInfo[]> {
  const { serializable, ...rest } = options
  const plan = { ...rest, name: 'the list of members', kind: 'read' } as const
  return caller.run(plan, async (channel, call) => {
    const request = { linearizable: serializable !== true }
    const { members } = await channel.unary(memberListMethod, request, call)
    return members.map(memberInfo)
  })
}

/** Converts a member from its protobuf form. */
export function memberInfo({ ID, name, peerURLs, clientURLs, isLearner }: Member): MemberInfo {
  return withTextForm({ id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner })
}

/** Asks the member at `endpoint` for its status, without retry or failover. */
export function callStatus(
  caller: RetryingCaller,
  endpoint: string,
  options: RequestOptions,
): Promise<MemberStatus> {
  const plan = { ...options, name: `the status of ${endpoint}`, kind: 'read' } as const
  return caller.runAt(endpoint, plan, async (channel, call) => {
    const [status, store] = await Promise.all([
      channel.unary(statusMethod, {}, call),
      identify(channel, call),
    ])
    return readStatus(status, store)
  })
}

/** etcd lacks the method, and a proxy may forbid it. */
async function identify(
  channel: RpcChannel,
  call: RpcCallOptions,
): Promise<StoreIdentity | undefined> {
  try {
    return parseIdentityJson((await channel.unary(identifyMethod, {}, call)).identity)
  } catch (error) {
    if (error instanceof RpcError && judge(error) === 'refused') return undefined
    throw error
  }
}

/** Transfers leadership from the member at `endpoint`, which must be the leader, to `target`. */
export async function callMoveLeader(
  caller: RetryingCaller,
  endpoint: string,
  target: bigint,
  options: RequestOptions,
): Promise<void> {
  const targetID = checkedId(target, 'member')
  const plan = { ...options, name: 'the leadership transfer', kind: 'write' } as const
  return caller.runAt(endpoint, plan, async (channel, call) => {
    await channel.unary(moveLeaderMethod, { targetID }, call)
  })
}

/** Discards the history before `revision`. With `physical`, waits until that is done. */
export function callCompact(
  caller: RetryingCaller,
  revision: number,
  options: RequestOptions & { readonly physical?: boolean | undefined },
): Promise<void> {
  const { physical, ...rest } = options
  // A large store takes minutes, and only the first attempt can wait for the end.
  const plan = { ...rest, isLong: physical, name: 'the compaction', kind: 'repeatable' } as const
  return caller.run(plan, async (channel, call, again) => {
    try {
      await channel.unary(compactMethod, { revision, physical }, call)
    } catch (error) {
      // An earlier attempt succeeded, but its reply was lost.
      const done = error instanceof RpcError && error.message.includes(COMPACTED)
      if (!again || !done) throw error
      if (physical !== true) return
      const text = 'the history is compacted, but it is unknown whether it has left the disk yet'
      throw new ClientError('unknownOutcome', text, { cause: error })
    }
  })
}

function readStatus(reply: StatusResponse, store: StoreIdentity | undefined): MemberStatus {
  const memberId = reply.header?.memberId ?? 0n
  return withTextForm({
    memberId,
    clusterId: reply.header?.clusterId ?? 0n,
    ...(store && { store }),
    leader: reply.leader,
    isLeader: reply.leader !== 0n && reply.leader === memberId,
    isLearner: reply.isLearner,
    version: reply.version,
    dbBytes: reply.dbSize,
    dbBytesInUse: reply.dbSizeInUse,
    revision: reply.header?.revision ?? 0,
    raftTerm: reply.raftTerm,
    raftIndex: reply.raftIndex,
    raftAppliedIndex: reply.raftAppliedIndex,
    errors: reply.errors,
  })
}
