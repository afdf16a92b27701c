import {
  addedMemberId,
  checkReconfiguration,
  hasVote,
  type ClusterMembership,
  type MembershipChangeStep,
  type ReconfigCheckInputs,
} from '../../state/membership/index.ts'
import { codec, type ChangeContext, type MemberListResponse } from '../../../proto/index.ts'
import type { Encodable } from '../../../proto/index.ts'
import type { ProposalRefusal } from '../../raft/core/index.ts'
import { decodeConfChange, encodeConfChange } from '../../raft/log/index.ts'
import { MemberError, type MembersChanged, type MembershipRequest } from '../api.ts'
import type { LeaderCalls, RaftLeaderRpc } from '../loop/leader-calls.ts'
import type { MemberContext } from '../context.ts'
import type { MemberDeps } from '../options.ts'
import type { Replication } from '../loop/replication.ts'

const contextCodec = codec('keelson.membership.ChangeContext')

/** A Raft configuration step, and the member record that its entry carries. */
interface MembershipChange {
  readonly step: MembershipChangeStep
  readonly context: ChangeContext
}

export interface MembershipChangerHost extends MemberContext {
  readonly replication: Replication
  readonly leaderCalls: LeaderCalls
}

/**
 * Membership changes, which any member accepts. The leader makes them one at a time, because only
 * it knows each member's connectivity and progress.
 */
export class Reconfigurer {
  readonly #host: MembershipChangerHost
  readonly #question: RaftLeaderRpc<MembershipChange, MemberListResponse> = {
    name: 'member/change',
    request: { encode: encodeChange, decode: decodeChange },
    reply: codec('etcdserverpb.MemberListResponse'),
    answer: async (change) => {
      await this.#inTurn(() => this.#make(change))
      return { members: this.#cluster.members() }
    },
  }
  #last: Promise<void> = Promise.resolve()

  constructor(host: MembershipChangerHost) {
    this.#host = host
    host.leaderCalls.serve(this.#question)
  }

  /** Resolves once the change is made, and seen here. Rejects with the leader's refusal. */
  async change(request: MembershipRequest, signal: AbortSignal): Promise<MembersChanged> {
    const change = changeOf(request, this.#host.deps)
    const { id } = change.step
    const { members } = await this.#ask(change, signal)
    // A removed member learns nothing more. The change is made even if this read fails.
    if (id !== this.#host.identity.id)
      await this.#host.replication.linearizable().then(undefined, () => {})
    return { id, members }
  }

  /** Promotes a member without the usual checks. Leader only. */
  promote(id: bigint): Promise<void> {
    return this.#inTurn(() => this.#propose(changeWith('addVoter', id)))
  }

  get #cluster(): ClusterMembership {
    return this.#host.storage.machine.cluster
  }

  async #ask(
    change: MembershipChange,
    signal: AbortSignal,
  ): Promise<Encodable<MemberListResponse>> {
    let lost = false
    const onLost = (): void => {
      lost = true
    }
    try {
      return await this.#host.leaderCalls.ask(this.#question, change, signal, onLost)
    } catch (error) {
      // A lost leader may have made the change, in which case its successor refuses to repeat it.
      if (lost && (await this.#isMade(change))) return { members: this.#cluster.members() }
      throw error
    }
  }

  #inTurn(make: () => Promise<void>): Promise<void> {
    const made = this.#last.then(make)
    // The caller gets the error through `made`.
    this.#last = made.catch(() => {})
    return made
  }

  async #make(change: MembershipChange): Promise<void> {
    const { handover, loop } = this.#host.replication
    const { step, context } = change
    checkReconfiguration(this.#cluster, this.#rules(), step, context)
    if (step.type === 'remove' && step.id === this.#host.identity.id) {
      // The next leader removes this member, so that the cluster is never without a leader.
      await handover.run()
      if (loop.status.role !== 'leader') throw notNow()
    }
    await this.#propose(change)
  }

  async #propose({ step, context }: MembershipChange): Promise<void> {
    const { loop, proposals } = this.#host.replication
    const data = contextCodec.encode({ ...context, requestId: proposals.newId() })
    const change = { transition: 'auto', steps: [step] } as const
    let refusal: ProposalRefusal | undefined = 'noLeader'
    loop.tell((raft) => {
      refusal = raft.propose([{ type: 'conf', change, data }])
    })
    if (refusal !== undefined) throw notNow()
    await proposals.handed(data, loop.status.term)
  }

  #rules(): ReconfigCheckInputs {
    const { identity, options, replication, transport, deps } = this.#host
    const self = identity.id
    const now = deps.clock.now()
    const upSince = new Map(transport.peers().map((peer) => [peer.id, peer.upSince]))
    const health = replication.loop.status.progress.map(({ id, matched }) => {
      const since = id === self ? -Infinity : upSince.get(id)
      return { id, matched, connectedMs: since === undefined ? undefined : now - since }
    })
    const { maxLearners, strictReconfigCheck: strict } = options
    return { strict, maxLearners, leader: self, health }
  }

  async #isMade({ step, context }: MembershipChange): Promise<boolean> {
    await this.#host.replication.linearizable()
    const cluster = this.#cluster
    const member = cluster.member(step.id)
    switch (step.type) {
      case 'addLearner':
        return member !== undefined
      case 'addVoter':
        return member !== undefined && hasVote(member)
      case 'remove':
        return cluster.isRemoved(step.id)
      case 'update':
        return member?.peerURLs.join() === context.raftAttributes?.peerUrls.join()
    }
  }
}

function changeOf(request: MembershipRequest, { clock, sha1 }: MemberDeps): MembershipChange {
  switch (request.type) {
    case 'add': {
      const id = addedMemberId(request.peerURLs, clock.wallTime() / 1000, sha1)
      return changeWith('addLearner', id, request.peerURLs, request.isLearner)
    }
    case 'update':
      return changeWith('update', request.id, request.peerURLs)
    case 'promote':
      return changeWith('addVoter', request.id)
    case 'remove':
      return changeWith('remove', request.id)
  }
}

function changeWith(
  type: MembershipChangeStep['type'],
  id: bigint,
  peerUrls?: readonly string[],
  isLearner = false,
): MembershipChange {
  const raftAttributes = peerUrls && { peerUrls, isLearner }
  return {
    step: { type, id },
    context: { ID: id, raftAttributes, memberAttributes: undefined, requestId: 0n },
  }
}

function encodeChange({ step, context }: MembershipChange): Uint8Array {
  return encodeConfChange({ transition: 'auto', steps: [step] }, contextCodec.encode(context))
}

function decodeChange(body: Uint8Array): MembershipChange {
  const { change, context } = decodeConfChange(body)
  const [step] = change.steps
  if (step === undefined) throw notNow()
  return { step, context: contextCodec.decode(context) }
}

/** A refusal that makes the caller retry with the next leader. */
function notNow(): MemberError {
  return new MemberError('notLeader', 'this member cannot change the membership now')
}
