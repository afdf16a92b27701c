import type { Member, MembershipMember } from '../../../proto/generated/messages.ts'
import { MembershipError } from './errors.ts'

/** One step of a membership change, as raft has it. */
export interface MembershipChangeStep {
  readonly type: 'addVoter' | 'addLearner' | 'remove' | 'update'
  readonly id: bigint
}

/** A member's stored record. */
export interface StoredMemberRecord extends Member {
  /**
   * The member becomes a voter once it has caught up. Until then Raft treats it as a learner, so a
   * member that never starts does not raise the quorum. Clients see it as a voter from the start.
   */
  readonly joining?: true
}

/** The current members, and the ids of removed ones. */
export interface MemberSet {
  readonly members: ReadonlyMap<bigint, StoredMemberRecord>
  readonly removed: ReadonlySet<bigint>
}

interface MemberSetDraft {
  readonly members: Map<bigint, StoredMemberRecord>
  readonly removed: Set<bigint>
}

/** Whether raft counts its vote. */
export function hasVote({ isLearner, joining }: StoredMemberRecord): boolean {
  return !isLearner && joining !== true
}

/**
 * Returns the set after a change, or throws if a step is invalid. An addition or update needs the
 * `record` with its id. `addLearner` with a non-learner record adds a joining voter; `addVoter`
 * without URLs promotes an existing member.
 */
export function changeMembers(
  set: MemberSet,
  steps: readonly MembershipChangeStep[],
  record: MembershipMember | undefined,
): MemberSet {
  const draft: MemberSetDraft = { members: new Map(set.members), removed: new Set(set.removed) }
  for (const step of steps) takeStep(draft, step, record?.ID === step.id ? record : undefined)
  const removes = steps.some((step) => step.type === 'remove')
  if (removes && ![...draft.members.values()].some(hasVote)) {
    throw new MembershipError('lastVoter', 'the last voting member cannot be removed')
  }
  return draft
}

function takeStep(
  draft: MemberSetDraft,
  step: MembershipChangeStep,
  record: MembershipMember | undefined,
): void {
  const peerURLs = record?.raftAttributes?.peerUrls ?? []
  if (draft.removed.has(step.id)) {
    throw new MembershipError('removed', `member ${idText(step.id)} was removed and cannot return`)
  }
  switch (step.type) {
    case 'addVoter':
      return peerURLs.length === 0 ? promote(draft, step.id) : add(draft, step, peerURLs, record)
    case 'addLearner':
      return add(draft, step, peerURLs, record)
    case 'update':
      return update(draft, step.id, peerURLs)
    case 'remove':
      find(draft, step.id)
      draft.members.delete(step.id)
      draft.removed.add(step.id)
  }
}

function add(
  draft: MemberSetDraft,
  step: MembershipChangeStep,
  peerURLs: readonly string[],
  record: MembershipMember | undefined,
): void {
  if (draft.members.has(step.id)) {
    throw new MembershipError('exists', `member ${idText(step.id)} exists already`)
  }
  refuseUrls(draft, step.id, peerURLs)
  const isLearner = step.type === 'addLearner' && record?.raftAttributes?.isLearner === true
  const member: StoredMemberRecord = {
    ID: step.id,
    name: record?.memberAttributes?.name ?? '',
    peerURLs,
    clientURLs: record?.memberAttributes?.clientUrls ?? [],
    isLearner,
  }
  const joins = step.type === 'addLearner' && !isLearner
  draft.members.set(step.id, joins ? { ...member, joining: true } : member)
}

function promote(draft: MemberSetDraft, id: bigint): void {
  const found = find(draft, id)
  if (hasVote(found)) {
    throw new MembershipError('notLearner', `member ${idText(id)} is already a voter`)
  }
  const { joining: _, ...member } = found
  draft.members.set(id, { ...member, isLearner: false })
}

/** Changes only the URLs: a learner stays a learner (etcd once lost that, #21694). */
function update(draft: MemberSetDraft, id: bigint, peerURLs: readonly string[]): void {
  const member = find(draft, id)
  refuseUrls(draft, id, peerURLs)
  draft.members.set(id, { ...member, peerURLs })
}

function refuseUrls(draft: MemberSetDraft, id: bigint, peerURLs: readonly string[]): void {
  if (peerURLs.length === 0) {
    throw new MembershipError('recordMissing', `the peer URLs of member ${idText(id)} are missing`)
  }
  for (const other of draft.members.values()) {
    const shared = other.peerURLs.find((url) => peerURLs.includes(url))
    if (other.ID === id || shared === undefined) continue
    throw new MembershipError('peerUrlExists', `${shared} is a peer URL of ${idText(other.ID)}`)
  }
}

function find(draft: MemberSetDraft, id: bigint): StoredMemberRecord {
  const member = draft.members.get(id)
  if (member === undefined) throw new MembershipError('notFound', `no member ${idText(id)}`)
  return member
}

/** A member's id as etcd prints it. */
export function idText(id: bigint): string {
  return id.toString(16)
}
