// The checks of the store's members and of their quorum. Pure.
import type { MemberStatus } from '../../client/index.ts'
import { DISK_DAMAGED, KEEP_ONE_STORE, TWO_STORES } from '../../base/index.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { verdictsOf } from './codes.ts'

export const NEVER_STARTED = 'it has never started'

/** A member of the store, with its status or the reason why it gave none. */
export interface MemberStatusResult {
  readonly id?: bigint | undefined
  /** Empty for an endpoint that is not known to be a member's. */
  readonly name: string
  readonly endpoint: string
  readonly isLearner: boolean
  readonly status?: MemberStatus
  readonly error?: string
  /** It cannot be asked from here, and a member that has a leader is connected to it. */
  readonly isLinked?: boolean
}

/** A member that does not serve is a failure even while the others do, so that a script notices. */
export function judgeMembers(members: readonly MemberStatusResult[]): HealthFinding[] {
  const split = judgeStores(members)
  const findings = members.flatMap((member): HealthFinding | [] => {
    // Between two stores, the advice for a member without a leader would mislead.
    const finding = split && member.status ? undefined : memberFinding(member)
    return finding ? { ...finding, subject: { kind: 'Member', name: member.name } } : []
  })
  const roles = members.map(({ name, isLearner, status }) => {
    return status?.isLeader ? `${name} (leader)` : isLearner ? `${name} (learner)` : name
  })
  if (split !== undefined) return [...findings, split]
  if (findings.length > 0) return findings
  return [verdictsOf('members').ok(`Every member of the store answers: ${roles.join(', ')}.`)]
}

function memberFinding(member: MemberStatusResult): HealthFinding | undefined {
  const { name, endpoint, status, isLinked } = member
  const { warning, failure } = verdictsOf('members')
  if (isLinked) return undefined
  if (member.error === NEVER_STARTED) {
    const remedy = 'start the member, or remove it'
    // A learner that was just added is a step of a planned change, and no vote depends on it.
    const verdict = member.isLearner ? warning : failure
    return verdict('MemberSilent', `The member ${name} has never served in this store.`, remedy)
  }
  if (status === undefined) {
    return failure(
      'MemberSilent',
      `${name ? `The member ${name} does not answer` : 'No member answers'} at ${endpoint || 'any address'}.`,
      'start the member; if it is lost for good, remove it while the store still has a quorum',
    )
  }
  if (status.leader === 0n) {
    const remedy = 'check that this member can connect to the other members'
    return failure('MemberWithoutLeader', `The member ${name} has no leader.`, remedy)
  }
  if (status.errors.length === 0) return undefined
  const message = `The member ${name} reports ${status.errors.join(', ')}.`
  if (status.errors.some((error) => error.startsWith(DISK_DAMAGED))) {
    const remedy = 'save a snapshot; then start the missing members, or restore a lone member'
    return failure('DiskDamaged', message, remedy)
  }
  return failure('MemberAlarm', message, 'run keelson alarm list')
}

/** The finding that these members belong to more than one store, or that one has met another. */
function judgeStores(members: readonly MemberStatusResult[]): HealthFinding | undefined {
  const identities = new Set(members.flatMap(({ status }) => status?.store?.id ?? []))
  const errors = members.flatMap(({ status }) => status?.errors ?? [])
  if (identities.size < 2 && !errors.some((error) => error.startsWith(TWO_STORES))) return undefined
  const sides = members.flatMap(({ endpoint, status }) => {
    if (status === undefined) return []
    const { leader, revision, store } = status
    const led = leader === 0n ? 'no leader' : `the leader ${leader.toString(16)}`
    const id = store?.id ?? 'without an identity'
    return `${endpoint} belongs to store ${id}, and has revision ${revision} and ${led}.`
  })
  const message = `The members report that ${TWO_STORES}. ${sides.join(' ')}`
  return verdictsOf('members').failure('TwoStores', message, KEEP_ONE_STORE)
}

/** `hasQuorum` is whether a linearizable read was answered. */
export function judgeQuorum(
  members: readonly MemberStatusResult[],
  hasQuorum: boolean,
  isMachine = false,
): HealthFinding {
  const { ok, warning, failure } = verdictsOf('quorum')
  const voters = members.filter(({ isLearner }) => !isLearner)
  const majority = Math.floor(voters.length / 2) + 1
  if (!hasQuorum) {
    const lost = voters.filter((one) => !one.status && !one.isLinked).map(({ name }) => name)
    const need = `it needs ${majority} of its ${voters.length} voting members`
    const cause = lost.length > 0 ? `, and has no answer from ${lost.toSorted().join(', ')}` : ''
    const wayOut = isMachine
      ? "run systemctl stop keelson and keelson recover here, to continue with this member's data"
      : 'save this member with keelson backup --no-volumes, and then see keelson help restore'
    return failure(
      'QuorumLost',
      `The store has no quorum and accepts no writes: ${need}${cause}.`,
      voters.length - lost.length >= majority
        ? 'check that the members reach each other, and read their logs'
        : `start the missing members; if they are lost for good, ${wayOut}`,
    )
  }
  const working = voters.filter(({ status, isLinked }) => status?.leader || isLinked)
  // A member that was added has no vote before its first start.
  if (working.length < majority && voters.some(({ error }) => error === NEVER_STARTED)) {
    const started = voters.filter(({ error }) => error !== NEVER_STARTED)
    return judgeQuorum(started, true)
  }
  const spare = working.length - majority
  const count = `${working.length} of ${voters.length} voting members are working`
  if (spare > 0) return ok(`${count}, so the store can lose ${spare} and keep its quorum.`)
  if (voters.length === 1)
    return ok(
      'The store has only one voting member, so it is unavailable whenever that member is down.',
    )
  const risk = `${count}. If one of them fails, the store stops accepting writes.`
  return working.length === voters.length
    ? warning('NoSpareMember', risk, 'add a third member, since two fail more often than one')
    : warning('QuorumAtRisk', risk, 'start any member that is down, or add a member')
}
