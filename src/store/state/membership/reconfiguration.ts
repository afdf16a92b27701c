import type { MembershipMember } from '../../../proto/generated/messages.ts'
import { hasVote, idText, type MembershipChangeStep, type StoredMemberRecord } from './change.ts'
import type { ClusterMembership } from './cluster-membership.ts'
import { MembershipError } from './errors.ts'

/** As in etcd, a peer counts as connected once its connection has lasted this long. */
const STEADY_MS = 5_000
/** As in etcd, a learner needs this share of the leader's log to be promoted. */
const READY_PART = 0.9

/** The leader's view of a member, itself included. */
export interface MemberConnectivity {
  readonly id: bigint
  /** How long it has been connected; undefined if it is not, and infinite for the leader. */
  readonly connectedMs: number | undefined
  /** The last index of the leader's log that it is known to have. */
  readonly matched: number
}

/** The leader's inputs for checking a membership change. */
export interface ReconfigCheckInputs {
  /** etcd's --strict-reconfig-check. */
  readonly strict: boolean
  readonly maxLearners: number
  readonly leader: bigint
  readonly health: readonly MemberConnectivity[]
}

/**
 * Throws unless the leader may propose this step: etcd's checks, in etcd's order. Only the leader
 * runs them, because flags and connections differ between members.
 */
export function checkReconfiguration(
  cluster: ClusterMembership,
  rules: ReconfigCheckInputs,
  step: MembershipChangeStep,
  record: MembershipMember | undefined,
): void {
  const { id, type } = step
  const members = cluster.members()
  const addsLearner = type === 'addLearner' && record?.raftAttributes?.isLearner === true
  if (type === 'addVoter') checkPromotion(members, rules, id)
  if (type === 'addLearner' && rules.strict) checkAddition(members, rules, addsLearner)
  if (type === 'remove' && rules.strict) checkRemoval(members, rules, id)
  cluster.checkChange([step], record)
  const learners = members.filter((member) => member.isLearner)
  if (type === 'addVoter' && !learners.some((learner) => learner.ID === id)) {
    throw new MembershipError('notLearner', `member ${idText(id)} is promoted automatically`)
  }
  if (addsLearner && learners.length >= rules.maxLearners) {
    throw new MembershipError('tooManyLearners', `the limit is ${rules.maxLearners} learners`)
  }
}

function checkPromotion(
  members: readonly StoredMemberRecord[],
  { health, leader, strict }: ReconfigCheckInputs,
  id: bigint,
): void {
  const found = health.find((member) => member.id === id)
  if (found === undefined) throw new MembershipError('notFound', `no member ${idText(id)}`)
  const ours = health.find((member) => member.id === leader)?.matched ?? 0
  if (found.matched < READY_PART * ours) {
    const text = `member ${idText(id)} has the log up to ${found.matched} of ${ours}`
    throw new MembershipError('behind', text)
  }
  // The learner counts as started, since it replicates.
  if (strict) checkStarted(members.filter(isVoter), 1, 1)
}

function checkAddition(
  members: readonly StoredMemberRecord[],
  rules: ReconfigCheckInputs,
  isLearner: boolean,
): void {
  const voters = members.filter(isVoter)
  // A second member may always join a single one; etcd's restore procedure relies on it.
  const second = voters.length === 1 && voters.every(isStarted)
  if (!isLearner && !second) checkStarted(voters, 1, 0)
  if (voters.length > 1) checkConnected(rules, voters, majority(voters.length + 1), 0)
}

function checkRemoval(
  members: readonly StoredMemberRecord[],
  rules: ReconfigCheckInputs,
  id: bigint,
): void {
  const found = members.find((member) => member.ID === id)
  // A member without a vote does not affect the quorum.
  if (found !== undefined && !hasVote(found)) return
  const voters = members.filter(isVoter)
  checkStarted(
    voters.filter((member) => member.ID !== id),
    0,
    0,
  )
  const isUp = rules.health.some((member) => member.id === id && member.connectedMs !== undefined)
  // A disconnected member is no part of the working quorum, so it needs no connection check.
  if (isUp) checkConnected(rules, voters, 1 + Math.floor((voters.length - 1) / 2), 1)
}

/** Throws unless a majority has started, counting `more` new voters of which `moreStarted` have. */
function checkStarted(
  voters: readonly StoredMemberRecord[],
  more: number,
  moreStarted: number,
): void {
  const started = voters.filter(isStarted).length + moreStarted
  const needed = majority(voters.length + more)
  if (started >= needed) return
  throw new MembershipError('notStarted', `${started} voters have started, ${needed} are needed`)
}

/** Throws unless `needed` voters stay connected after `leaving` of them are removed. */
function checkConnected(
  { health }: ReconfigCheckInputs,
  voters: readonly StoredMemberRecord[],
  needed: number,
  leaving: number,
): void {
  const steady = health.filter(({ connectedMs = 0 }) => connectedMs > STEADY_MS)
  const connected = voters.filter(({ ID }) => steady.some(({ id }) => id === ID)).length - leaving
  if (connected >= needed) return
  const text = `${connected} voters have been connected for ${STEADY_MS / 1000} s`
  throw new MembershipError('unhealthy', `${text}, ${needed} are needed`)
}

/** A voter as clients see it, which includes a joining member. */
function isVoter({ isLearner }: StoredMemberRecord): boolean {
  return !isLearner
}

function isStarted({ name }: StoredMemberRecord): boolean {
  return name !== ''
}

function majority(count: number): number {
  return Math.floor(count / 2) + 1
}
