import { method, type MemberListResponse } from '../../proto/index.ts'
import type { RpcCallOptions, RpcChannel } from '../../rpc/calls/index.ts'
import type { RetryingCaller, RequestOptions } from '../calls/retrying-caller.ts'
import { checkedId } from '../checks.ts'
import { withTextForm } from '../text-form.ts'
import { memberInfo, type MemberInfo } from './cluster.ts'

const addMethod = method('etcdserverpb.Cluster', 'MemberAdd')
const removeMethod = method('etcdserverpb.Cluster', 'MemberRemove')
const updateMethod = method('etcdserverpb.Cluster', 'MemberUpdate')
const promoteMethod = method('etcdserverpb.Cluster', 'MemberPromote')

/** The cluster after a change of its members. */
export interface MembersChange {
  readonly clusterId: bigint
  /** All members, sorted by id. */
  readonly members: readonly MemberInfo[]
}

/** A change that added a member. */
export interface MemberAddition extends MembersChange {
  readonly addedId: bigint
}

/** Membership changes. A call that may have been applied is not retried. */
export class Membership {
  readonly #caller: RetryingCaller

  constructor(caller: RetryingCaller) {
    this.#caller = caller
  }

  /** Adds a member that peers will reach at `peerUrls`. Start that member afterwards. */
  add(
    peerUrls: readonly string[],
    options: RequestOptions & { readonly learner?: boolean | undefined } = {},
  ): Promise<MemberAddition> {
    const { learner: isLearner, ...rest } = options
    return this.#run('the addition', rest, async (channel, call) => {
      const reply = await channel.unary(addMethod, { peerURLs: peerUrls, isLearner }, call)
      return withTextForm({ ...changeIn(reply), addedId: reply.member?.ID ?? 0n })
    })
  }

  /** Removes a member permanently. Its process exits. */
  async remove(id: bigint, options: RequestOptions = {}): Promise<MembersChange> {
    const ID = checkedId(id, 'member')
    return this.#run('the removal', options, async (channel, call) =>
      changeIn(await channel.unary(removeMethod, { ID }, call)),
    )
  }

  /** Changes a member's peer URLs. */
  async update(
    id: bigint,
    peerUrls: readonly string[],
    options: RequestOptions = {},
  ): Promise<MembersChange> {
    const ID = checkedId(id, 'member')
    return this.#run('the update', options, async (channel, call) =>
      changeIn(await channel.unary(updateMethod, { ID, peerURLs: peerUrls }, call)),
    )
  }

  /** Promotes a learner that has caught up to a voting member. */
  async promote(id: bigint, options: RequestOptions = {}): Promise<MembersChange> {
    const ID = checkedId(id, 'member')
    return this.#run('the promotion', options, async (channel, call) =>
      changeIn(await channel.unary(promoteMethod, { ID }, call)),
    )
  }

  #run<T>(
    name: string,
    options: RequestOptions,
    attempt: (channel: RpcChannel, call: RpcCallOptions) => Promise<T>,
  ): Promise<T> {
    return this.#caller.run({ ...options, name: `${name} of a member`, kind: 'write' }, attempt)
  }
}

function changeIn({ header, members }: MemberListResponse): MembersChange {
  return withTextForm({ clusterId: header?.clusterId ?? 0n, members: members.map(memberInfo) })
}
