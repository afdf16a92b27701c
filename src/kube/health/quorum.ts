// The checks of the store's members and of their quorum. Pure.
import type { MemberStatus } from '../../client/index.ts'
import { KEEP_ONE_STORE, TWO_STORES } from '../../base/index.ts'
import { verdictsOf, type HealthFinding } from './finding.ts'

/** A member of the store, with its status or the reason why it gave none. */
export interface MemberStatusResult {
  readonly name: string
  readonly endpoint: string
  readonly isLearner: boolean
  readonly status?: MemberStatus
  readonly error?: string
}

/** An alarm is a failure, because the store then refuses writes. */
export function judgeMembers(members: readonly MemberStatusResult[]): HealthFinding[] {
  const findings = members.flatMap((member): HealthFinding | [] => {
    const finding = memberFinding(member)
    return finding ? { ...finding, subject: { kind: 'Member', name: member.name } } : []
  })
  const roles = members.map(({ name, isLearner, status }) => {
    return status?.isLeader ? `${name} (leader)` : isLearner ? `${name} (learner)` : name
  })
  if (findings.length > 0) return findings
  return [verdictsOf('members').ok(`Every member of the store answers: ${roles.join(', ')}.`)]
}

function memberFinding({ name, endpoint, status }: MemberStatusResult): HealthFinding | undefined {
  const { warning, failure } = verdictsOf('members')
  if (status === undefined) {
    return warning(
      'MemberSilent',
      `The member ${name} does not answer at ${endpoint || 'any address'}.`,
      'start the member; if it is lost for good, remove it while the store still has a quorum',
    )
  }
  const foreign = status.errors.filter((error) => error.startsWith(TWO_STORES))
  if (foreign.length > 0) {
    return failure(
      'TwoStores',
      `The member ${name} reports that ${foreign.join('; ')}.`,
      KEEP_ONE_STORE,
    )
  }
  if (status.leader === 0n) {
    const remedy = 'check that this member can connect to the other members'
    return warning('MemberWithoutLeader', `The member ${name} has no leader.`, remedy)
  }
  if (status.errors.length === 0) return undefined
  const message = `The member ${name} reports ${status.errors.join(', ')}.`
  return failure('MemberAlarm', message, 'run keelson alarm list')
}

/** Why `keelson status` fails for these endpoints. None means that each serves one sound store. */
export function endpointFaults(
  reports: readonly Pick<MemberStatusResult, 'endpoint' | 'status'>[],
  isOneCluster: boolean,
): readonly string[] {
  const silent = reports.flatMap(({ endpoint, status }) => (status === undefined ? endpoint : []))
  const faults = silent.length > 0 ? [`${silent.join(', ')} did not answer: is the member up?`] : []
  const statuses = reports.flatMap(({ status }) => status ?? [])
  const isSplit = statuses.some(({ clusterId, errors, store }) => {
    const isOther = (other: MemberStatus): boolean =>
      (isOneCluster || other.clusterId === clusterId) &&
      other.store !== undefined &&
      other.store.id !== store?.id
    return errors.some((one) => one.startsWith(TWO_STORES)) || (store && statuses.some(isOther))
  })
  if (isSplit) {
    const sides = reports.flatMap(({ endpoint, status }) => {
      if (status === undefined) return []
      const { leader, revision, store } = status
      const led = leader === 0n ? 'no leader' : `the leader ${leader.toString(16)}`
      const id = store?.id ?? 'without an identity'
      return `${endpoint} belongs to store ${id}, and has revision ${revision} and ${led}`
    })
    return [...faults, ...sides, `${TWO_STORES}: ${KEEP_ONE_STORE}`]
  }
  for (const { endpoint, status } of reports) {
    if (status?.errors.length) faults.push(`${endpoint} reports ${status.errors.join(', ')}`)
  }
  return faults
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
    const lost = voters.filter(({ status }) => status === undefined).map(({ name }) => name)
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
  const working = voters.filter(({ status }) => status !== undefined && status.leader !== 0n)
  const spare = working.length - majority
  const count = `${working.length} of ${voters.length} voting members are working`
  if (spare > 0) return ok(`${count}, so the store can lose ${spare} and keep its quorum.`)
  if (voters.length === 1)
    return ok(
      'The store has only one voting member, so it is unavailable whenever that member is down.',
    )
  return warning(
    working.length === voters.length ? 'NoSpareMember' : 'QuorumAtRisk',
    `${count}. If one of them fails, the store stops accepting writes.`,
    'start any member that is down, or add a member',
  )
}
