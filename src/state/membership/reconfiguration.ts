import type { MembershipMember } from '../../proto/generated/messages.ts'
import { hasVote, idText, type MemberStep, type StoredMember } from './change.ts'
import type { Cluster } from './cluster.ts'
import { MembershipError } from './errors.ts'

/** A peer counts as connected once its link has held for so long (etcd). */
const STEADY_MS = 5_000
/** So much of the leader's log a learner has before it may vote (etcd). */
const READY_PART = 0.9

/** How a member looks to the leader, itself included. */
export interface MemberHealth {
  readonly id: bigint
  /** For how long its link has held; undefined while it does not, infinite for the leader. */
  readonly connectedMs: number | undefined
  /** The last index of the leader's log that it is known to have. */
  readonly matched: number
}

/** What the leader goes by when it is asked for a change. */
export interface ReconfigurationRules {
  /** etcd's --strict-reconfig-check. */
  readonly strict: boolean
  readonly maxLearners: number
  readonly leader: bigint
  readonly health: readonly MemberHealth[]
}

/**
 * Throws unless the leader may propose a change of one step: etcd's checks, in its order. They are
 * the leader's alone, since they hang on flags and connections, which differ between members.
 */
export function checkReconfiguration(
  cluster: Cluster,
  rules: ReconfigurationRules,
  step: MemberStep,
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
    throw new MembershipError('notLearner', `member ${idText(id)} gets its vote by itself`)
  }
  if (addsLearner && learners.length >= rules.maxLearners) {
    throw new MembershipError('tooManyLearners', `there may be ${rules.maxLearners} learners`)
  }
}

function checkPromotion(
  members: readonly StoredMember[],
  { health, leader, strict }: ReconfigurationRules,
  id: bigint,
): void {
  const found = health.find((member) => member.id === id)
  if (found === undefined) throw new MembershipError('notFound', `no member ${idText(id)}`)
  const ours = health.find((member) => member.id === leader)?.matched ?? 0
  if (found.matched < READY_PART * ours) {
    const text = `member ${idText(id)} has the log up to ${found.matched} of ${ours}`
    throw new MembershipError('behind', text)
  }
  // It counts as started: it answers.
  if (strict) checkStarted(members.filter(isVoter), 1, 1)
}

function checkAddition(
  members: readonly StoredMember[],
  rules: ReconfigurationRules,
  isLearner: boolean,
): void {
  const voters = members.filter(isVoter)
  // A second member may join a lone one, which etcd restores clusters by.
  const second = voters.length === 1 && voters.every(isStarted)
  if (!isLearner && !second) checkStarted(voters, 1, 0)
  if (voters.length > 1) checkConnected(rules, voters, majority(voters.length + 1), 0)
}

function checkRemoval(
  members: readonly StoredMember[],
  rules: ReconfigurationRules,
  id: bigint,
): void {
  const found = members.find((member) => member.ID === id)
  // Raft does not wait for who has no vote yet.
  if (found !== undefined && !hasVote(found)) return
  const voters = members.filter(isVoter)
  checkStarted(
    voters.filter((member) => member.ID !== id),
    0,
    0,
  )
  const isUp = rules.health.some((member) => member.id === id && member.connectedMs !== undefined)
  // Who is down is no part of the quorum that works: it may always go.
  if (isUp) checkConnected(rules, voters, 1 + Math.floor((voters.length - 1) / 2), 1)
}

/** Whether enough voters have ever run, with some more to come of whom so many have. */
function checkStarted(voters: readonly StoredMember[], more: number, moreStarted: number): void {
  const started = voters.filter(isStarted).length + moreStarted
  const needed = majority(voters.length + more)
  if (started >= needed) return
  throw new MembershipError('notStarted', `${started} voters have started, ${needed} are needed`)
}

/** Whether `needed` voters are connected, beside `leaving` that will be gone. */
function checkConnected(
  { health }: ReconfigurationRules,
  voters: readonly StoredMember[],
  needed: number,
  leaving: number,
): void {
  const steady = health.filter(({ connectedMs = 0 }) => connectedMs > STEADY_MS)
  const connected = voters.filter(({ ID }) => steady.some(({ id }) => id === ID)).length - leaving
  if (connected >= needed) return
  const text = `${connected} voters have been connected for ${STEADY_MS / 1000} s`
  throw new MembershipError('unhealthy', `${text}, ${needed} are needed`)
}

/** As clients see it: who joins is one. */
function isVoter({ isLearner }: StoredMember): boolean {
  return !isLearner
}

function isStarted({ name }: StoredMember): boolean {
  return name !== ''
}

function majority(count: number): number {
  return Math.floor(count / 2) + 1
}
