// What `keelson status` makes of the facts that it has gathered. Pure.
import type { MemberStatus } from '../../client/index.ts'
import type { Survival } from '../../insight/plan/survival/index.ts'
import { durationText } from '../../kube/apiserver/tables/cells.ts'
import { verdictsOf, type Finding } from '../../run/finding.ts'

/** An agent renews its Lease every 10 s. Its Node stays Ready for much longer without that. */
const SILENT_MS = 25_000
/** The longest list of names in a finding. */
const NAMES_MAX = 5

/** A member of the store, with its status or the reason why it gave none. */
export interface MemberFact {
  readonly name: string
  readonly endpoint: string
  readonly isLearner: boolean
  readonly status?: MemberStatus
  readonly error?: string
}

/** A Node. `renewedAt` is the time in its Lease, if that could be read. */
export interface NodeFact {
  readonly name: string
  readonly isReady: boolean
  readonly renewedAt?: number | undefined
}

/** The scheduled backups, by the metrics of one member. */
export interface BackupFact {
  /** In Unix milliseconds, or 0 if the member knows of none. */
  readonly newestAt: number
  readonly intervalMs: number
  /** When an attempt last failed since the member's start, in Unix milliseconds. Else 0. */
  readonly failedAt: number
}

/** What the verdict on the scheduled backups needs besides their metrics. */
export interface BackupSetting {
  readonly isMachine: boolean
  readonly areOnOwnDisk: boolean
  /** The number of local volumes that no backup has. */
  readonly unsaved?: number
}

/** An alarm is a failure, because the store then refuses writes. */
export function judgeMembers(members: readonly MemberFact[]): Finding[] {
  const { ok, warning, failure } = verdictsOf('members')
  const findings = members.flatMap(({ name, endpoint, status }) => {
    if (status === undefined) {
      return warning(
        'MemberSilent',
        `${name} does not answer at ${endpoint || 'any address'}`,
        'start it; while a quorum remains, a lost one can be removed',
      )
    }
    if (status.leader === 0n) {
      return warning(
        'MemberWithoutLeader',
        `${name} has no leader`,
        'check that it reaches the other members',
      )
    }
    const errors = status.errors.join(', ')
    return errors === ''
      ? []
      : failure('MemberAlarm', `${name} reports ${errors}`, 'run keelson alarm list')
  })
  const roles = members.map(({ name, isLearner, status }) => {
    return status?.isLeader ? `${name} (leader)` : isLearner ? `${name} (learner)` : name
  })
  return findings.length > 0 ? findings : [ok(roles.join(', '))]
}

/** `hasQuorum` is whether a linearizable read was answered. */
export function judgeQuorum(
  members: readonly MemberFact[],
  hasQuorum: boolean,
  isMachine = false,
): Finding {
  const { ok, warning, failure } = verdictsOf('quorum')
  const voters = members.filter(({ isLearner }) => !isLearner)
  const majority = Math.floor(voters.length / 2) + 1
  if (!hasQuorum) {
    const lost = voters.filter(({ status }) => status === undefined).map(({ name }) => name)
    const need = `it needs ${majority} of its ${voters.length} voting members`
    const cause = lost.length > 0 ? `, and has no answer from ${lost.toSorted().join(', ')}` : ''
    const wayOut = isMachine
      ? 'run systemctl stop keelson and keelson recover here, to go on with this data'
      : 'save this member with keelson backup --no-volumes, and then see keelson help restore'
    return failure(
      'QuorumLost',
      `the store takes no writes: ${need}${cause}`,
      voters.length - lost.length >= majority
        ? 'check that the members reach each other, and read their logs'
        : `bring them back; if they are lost, ${wayOut}`,
    )
  }
  const working = voters.filter(({ status }) => status !== undefined && status.leader !== 0n)
  const spare = working.length - majority
  const count = `${working.length} of ${voters.length} members vote`
  if (spare > 0) return ok(`${count}; the store survives the loss of ${spare}`)
  if (voters.length === 1) return ok('the store has one member, and stops with it')
  return warning(
    'QuorumAtRisk',
    `${count}; the next loss stops the store`,
    'bring a member back, or add one',
  )
}

/** Whether a node has stopped renewing its Lease. */
export function isSilent({ renewedAt }: NodeFact, now: number): boolean {
  return renewedAt !== undefined && now - renewedAt > SILENT_MS
}

/** A cluster with one member is not meant to survive a loss, so it gets no warning for that. */
export function judgeSurvival({ needed, down }: Survival, hasOneMember: boolean): Finding[] {
  const { ok } = verdictsOf('survives')
  const lost = down
    .filter(({ pods }) => pods > 0)
    .slice(0, NAMES_MAX)
    .map(({ name, pods }) =>
      verdictsOf('pods').warning(
        'PodsOnDeadNode',
        `${name} is down, so its pods (${pods}) do not count as running, whatever kubectl shows`,
        'bring it back; before you remove it, see its volumes with keelson volume list',
      ),
    )
  if (needed.length === 0) return [...lost, ok('the loss of any one machine')]
  const sorted = needed.toSorted((a, b) => Number(b.isLasting) - Number(a.isLasting))
  const judged = (line: string, isLasting = false): Finding => {
    if (!isLasting || hasOneMember) return ok(line)
    return { ...ok(line), level: 'warning', code: 'MachineIndispensable' }
  }
  const lines = sorted.slice(0, NAMES_MAX).map(({ name, reasons, isLasting }) => {
    const verdict = isLasting ? `not ${name}` : `${name}, after an outage until its pods have moved`
    return judged(`${verdict}: ${reasons.join('; ')}`, isLasting)
  })
  if (needed.length > NAMES_MAX) {
    const rest = `${needed.length - NAMES_MAX} more are needed; --output json names them`
    lines.push(judged(rest, sorted[NAMES_MAX]?.isLasting))
  }
  return [...lost, ...lines]
}

export function judgeNodes(nodes: readonly NodeFact[], now: number): Finding {
  const { ok, warning, failure } = verdictsOf('nodes')
  const troubles = nodes.flatMap(({ name, isReady, renewedAt = now }) => {
    const silence = now - renewedAt
    if (silence > SILENT_MS) return `${name} has not reported for ${durationText(silence)}`
    return isReady ? [] : `${name} is not ready`
  })
  const count = `${nodes.length - troubles.length} of ${nodes.length} are ready`
  if (troubles.length === 0) return ok(nodes.length === 0 ? 'the cluster has none' : count)
  const more = troubles.length > NAMES_MAX ? [`and ${troubles.length - NAMES_MAX} more`] : []
  const code = nodes.some((node) => isSilent(node, now)) ? 'NodeSilent' : 'NodeNotReady'
  const verdict = troubles.length === nodes.length ? failure : warning
  return verdict(
    code,
    `${count}: ${[...troubles.slice(0, NAMES_MAX), ...more].join(', ')}`,
    'check that each is up, and run keelson doctor there',
  )
}

/** `facts` are those of the members that have a schedule. A machine is expected to have one. */
export function judgeBackups(
  facts: readonly BackupFact[],
  { isMachine, areOnOwnDisk, unsaved = 0 }: BackupSetting,
  now: number,
): Finding {
  const { ok, warning } = verdictsOf('backups')
  const choosePlace =
    'run keelson settings set backup-to=PLACE backup-keys=true backup-password-file=FILE'
  if (facts.length === 0) {
    return isMachine
      ? warning('NoBackupSchedule', 'none are scheduled', choosePlace)
      : ok('none are scheduled')
  }
  const readLog = "the leader's log has the cause; keelson backup takes one now"
  const newestAt = Math.max(...facts.map((fact) => fact.newestAt))
  if (newestAt === 0)
    return warning('NoBackupYet', 'no scheduled backup has succeeded yet', readLog)
  const age = `the newest that the schedule knows is ${durationText(now - newestAt)} old`
  // The same rule as the alert KeelsonBackupTooOld.
  if (facts.every(({ intervalMs }) => now - newestAt > 2 * intervalMs)) {
    return warning('BackupTooOld', `${age}, so at least one is missing`, readLog)
  }
  if (facts.some(({ failedAt }) => failedAt > newestAt)) {
    return warning('BackupFailed', `${age}, and an attempt has failed since it began`, readLog)
  }
  if (unsaved > 0 && !areOnOwnDisk) {
    return warning(
      'VolumesNotSaved',
      `${age}, but no backup has ${unsaved} of the local volumes`,
      'see the claims',
    )
  }
  return areOnOwnDisk
    ? warning('BackupsOnOwnDisk', `${age}, and lies on a member's own disk`, choosePlace)
    : ok(age)
}
