// What `keelson status` makes of the facts that it has gathered. Pure.
import type { MachineLossSurvival } from '../../kube/insight/plan/survival/index.ts'
import { durationText } from '../../kube/apiserver/tables/cells.ts'
import { verdictsOf, type HealthFinding } from '../../kube/health/finding.ts'

/** The longest list of names in a finding. */
const NAMES_MAX = 5
const FINDINGS_MAX = 10
const SPREAD =
  'if a member or node is down, start it; otherwise add machines, replicas or replicated ' +
  'volumes; keelson plan --lose MACHINE shows what would stop'

/** A Node. `renewedAt` is the time in its Lease, if that could be read. */
export interface NodeReadinessFacts {
  readonly name: string
  readonly isReady: boolean
  readonly renewedAt?: number | undefined
}

/** A backup or a save that takes this much longer than two intervals is late. */
const LATE_MS = 30_000

/** The scheduled backups, by the metrics of one member. */
export interface ScheduledBackupMetrics {
  /** In Unix milliseconds, or 0 if the member knows of none. */
  readonly newestAt: number
  readonly intervalMs: number
  /** When an attempt last failed since the member's start, in Unix milliseconds. Else 0. */
  readonly failedAt: number
  /** How often the changes are saved. 0 or absent if they are not. */
  readonly changesMs?: number
  /** What a loss of all disks would lose now. Only the leader knows it. */
  readonly unsavedMs?: number
}

/** What the verdict on the scheduled backups needs besides their metrics. */
export interface BackupHealthContext {
  readonly isMachine: boolean
  readonly areOnOwnDisk: boolean
  /** The number of local volumes that no backup has. */
  readonly unsaved?: number
}

/** A cluster with one member is not meant to survive a loss, so it gets no warning for that. */
export function judgeSurvival(
  { needed, down }: MachineLossSurvival,
  hasOneMember: boolean,
): HealthFinding[] {
  const { ok, warning } = verdictsOf('survives')
  const lost = down
    .filter(({ pods }) => pods > 0)
    .slice(0, NAMES_MAX)
    .map(({ name, pods }) =>
      verdictsOf('pods').warning(
        'PodsOnDeadNode',
        `The node ${name} is down, so its pods (${pods}) count as stopped, even if kubectl still shows them as Running.`,
        `start the node again; if you want to remove it instead, first check its volumes with keelson volume list`,
      ),
    )
  if (needed.length === 0)
    return [...lost, ok('The cluster would survive the loss of any one machine.')]
  const sorted = needed.toSorted((a, b) => Number(b.isLasting) - Number(a.isLasting))
  const judged = (line: string, isLasting = false): HealthFinding => {
    if (!isLasting) return ok(line)
    if (hasOneMember) return ok(`${line} This is expected in a cluster with one member.`)
    return warning('MachineIndispensable', line, SPREAD)
  }
  const lines = sorted.slice(0, NAMES_MAX).map(({ name, reasons, isLasting }) => {
    const outage = isLasting ? 'a lasting outage' : 'an outage until its pods have moved'
    return judged(
      `Losing the machine ${name} would cause ${outage}: ${reasons.join('; ')}.`,
      isLasting,
    )
  })
  if (needed.length > NAMES_MAX) {
    const rest = `The cluster also depends on ${needed.length - NAMES_MAX} more of its machines, which --output json lists.`
    lines.push(judged(rest, sorted[NAMES_MAX]?.isLasting))
  }
  return [...lost, ...lines]
}

/** Counts the nodes. Those that are `down` have findings of their own. */
export function judgeNodeCount(all: number, down: number): HealthFinding {
  const { ok, warning, failure } = verdictsOf('nodes')
  const count = `${all - down} of ${all} nodes are ready.`
  if (down === 0) return ok(all === 0 ? 'The cluster has no nodes.' : count)
  return down < all
    ? warning('NodesDown', count, 'start the nodes that are down, or remove them from the cluster')
    : failure('NoNodeReady', count, 'start Keelson on each node, and run keelson doctor there')
}

/** Keeps the first few findings of each check, since one broken node shows on all of its peers. */
export function abridged(findings: readonly HealthFinding[]): HealthFinding[] {
  return [...Map.groupBy(findings, ({ check }) => check)].flatMap(([check, all]) => {
    const sorted = all.toSorted(
      (a, b) => Number(b.level === 'failure') - Number(a.level === 'failure'),
    )
    const [next, ...rest] = sorted.slice(FINDINGS_MAX)
    if (next === undefined) return sorted
    const message = `This list leaves out ${rest.length + 1} more of the findings about ${check}.`
    const remedy = 'run keelson why -A'
    const more = { ...verdictsOf(check).hint('MoreFindings', message, remedy), level: next.level }
    return [...sorted.slice(0, FINDINGS_MAX), more]
  })
}

/** `facts` are those of the members that have a schedule. A machine is expected to have one. */
export function judgeBackups(
  facts: readonly ScheduledBackupMetrics[],
  { isMachine, areOnOwnDisk, unsaved = 0 }: BackupHealthContext,
  now: number,
): HealthFinding {
  const { ok, warning, failure } = verdictsOf('backups')
  const choosePlace =
    'run keelson settings set backup-to=PLACE backup-keys=true backup-password-file=FILE'
  if (facts.length === 0) {
    return isMachine
      ? warning('NoBackupSchedule', 'No backups are scheduled.', choosePlace)
      : ok('No backups are scheduled.')
  }
  const readLog = "look for errors in the leader's log; to take a backup now, run keelson backup"
  const newestAt = Math.max(...facts.map((fact) => fact.newestAt))
  const hasFailed = facts.some(({ failedAt }) => failedAt > newestAt)
  if (newestAt === 0) {
    const text = 'No scheduled backup has succeeded yet.'
    return hasFailed
      ? failure('BackupFailed', text, readLog)
      : warning('NoBackupYet', text, readLog)
  }
  const age = `The newest backup known to the schedule is ${durationText(now - newestAt)} old`
  const changesMs = Math.max(...facts.map((fact) => fact.changesMs ?? 0))
  const lostMs = Math.max(...facts.map((fact) => fact.unsavedMs ?? 0))
  // The same rule as the alert KeelsonChangesNotSaved.
  if (changesMs > 0 && lostMs > 2 * changesMs + LATE_MS) {
    const text = `The changes of the last ${durationText(lostMs)} are not saved in the backup.`
    return failure('ChangesNotSaved', text, "look for errors in the leader's log")
  }
  // The rule of the alert KeelsonBackupTooOld, which waits too.
  if (facts.every(({ intervalMs }) => now - newestAt > 2 * intervalMs + LATE_MS)) {
    return failure('BackupTooOld', `${age}, so at least one scheduled backup is missing.`, readLog)
  }
  if (hasFailed) {
    return failure(
      'BackupFailed',
      `${age}, and an attempt has failed since that backup began.`,
      readLog,
    )
  }
  if (unsaved > 0 && !areOnOwnDisk) {
    return warning(
      'VolumesNotSaved',
      `${age}, but the backups leave out ${unsaved} of the local volumes.`,
      'follow the advice for each claim below',
    )
  }
  const setting = isMachine ? 'the setting backup-changes=2s' : '--backup-changes 2s'
  const loss =
    changesMs > 0
      ? `A loss of all disks would lose the last ${Math.ceil(lostMs / 1000)} s of changes.`
      : `A loss of all disks would lose the changes since then; ${setting} saves them too.`
  return areOnOwnDisk
    ? warning(
        'BackupsOnOwnDisk',
        `${age}, but it is on a member's own disk and would be lost with that disk.`,
        choosePlace,
      )
    : ok(`${age}. ${loss}`)
}
