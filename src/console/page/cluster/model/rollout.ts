import { Deployment } from '../../../../kube/api/generated/apps.ts'
import { CronJob, Job } from '../../../../kube/api/generated/batch.ts'
import type { Pod } from '../../../../kube/api/generated/core.ts'
import { conditionOf, isTrue } from '../../../../kube/api/objects/conditions.ts'
import { isActive } from '../../../../kube/api/objects/pods.ts'
import { compareText } from '../../../../kube/api/objects/resource.ts'
import { isKind, type ConsoleWorkload } from './kinds.ts'
import { podStatus } from './pod-status.ts'
import { progressOf, type ConsoleReplicatedWorkload } from './progress.ts'
import {
  countsOf,
  revisionsOf,
  type WorkloadDependents,
  type WorkloadRevision,
} from './revisions.ts'
import type { DisplayStatus } from './status.ts'

/** How a workload is doing, and why. */
interface RolloutDisplayStatus extends DisplayStatus {
  /** The counts in words: `3 of 4 available`. */
  readonly detail: string
  readonly reason?: string | undefined
  /** The pod whose problem is the reason. */
  readonly pod?: Pod | undefined
}

/** A workload with its status and its pods. */
export interface ConsoleWorkloadOverview extends RolloutDisplayStatus {
  readonly workload: ConsoleWorkload
  readonly revisions: readonly WorkloadRevision[]
  /** The kinds that lead to its pods, and that could not be read. */
  readonly unread: readonly string[]
}

/** The state of a workload. A pod's problem shows at once, long before any progress deadline. */
export function rolloutOf(
  workload: ConsoleWorkload,
  dependents: WorkloadDependents,
): ConsoleWorkloadOverview {
  const revisions = revisionsOf(workload, dependents)
  const current = revisions.find(({ isCurrent }) => isCurrent)
  // The problems of outdated pods do not count: the rollout may be their cure.
  const pod = current?.pods.find((one) => isActive(one) && podStatus(one).problem !== undefined)
  const trouble = pod && { pod, reason: podStatus(pod).problem }
  const verdict = isKind(workload, CronJob)
    ? cronJobVerdict(workload, current?.object as Job | undefined)
    : isKind(workload, Job)
      ? jobVerdict(workload, trouble)
      : replicatedVerdict(workload, trouble)
  const between = isKind(workload, Deployment) ? 'ReplicaSets' : isKind(workload, CronJob) && 'Jobs'
  const unread = (dependents.unread ?? []).filter((kind) => kind === 'Pods' || kind === between)
  // The workload's own status proves a failure, a rest and availability, but no mere progress.
  const isProven = ['bad', 'muted'].includes(verdict.tone) || verdict.text === 'Available'
  if (isProven || unread.length === 0) return { workload, revisions, unread, ...verdict }
  const reason = `Its ${unread.join(' and ')} could not be read.`
  return {
    workload,
    revisions,
    unread,
    text: 'Cannot tell',
    tone: 'warn',
    detail: verdict.detail,
    reason,
  }
}

/** Whether a workload is changing, or is not as it should be. */
export function isUnsettled({ tone }: DisplayStatus): boolean {
  return tone !== 'good' && tone !== 'muted'
}

/** The unsettled rollouts in their given order, and then the others, the latest first. */
export function notableFirst(
  rollouts: readonly ConsoleWorkloadOverview[],
): readonly ConsoleWorkloadOverview[] {
  const settled = rollouts
    .filter((rollout) => !isUnsettled(rollout))
    .map((rollout) => ({ rollout, time: changedAt(rollout) }))
    .sort((a, b) => compareText(b.time, a.time))
  return [...rollouts.filter(isUnsettled), ...settled.map(({ rollout }) => rollout)]
}

/** The creation of the newest pod, since only Deployments record when they have rolled out. */
function changedAt({ workload, revisions }: ConsoleWorkloadOverview): string {
  return [workload, ...(revisions[0]?.pods ?? [])]
    .map(({ metadata }) => metadata.creationTimestamp)
    .reduce((a, b) => (a > b ? a : b))
}

type RolloutPodProblem = Pick<RolloutDisplayStatus, 'pod' | 'reason'> | undefined

function replicatedVerdict(
  workload: ConsoleReplicatedWorkload,
  trouble: RolloutPodProblem,
): RolloutDisplayStatus {
  const { wanted, available, updated, isUpdating, hold, failure } = progressOf(workload)
  const detail = isUpdating
    ? `${updated} of ${wanted} updated, ${available} available`
    : `${available} of ${wanted} available`
  const cause = trouble ?? (failure === undefined ? undefined : { reason: failure })
  if (cause) return { text: isUpdating ? 'Stuck' : 'Degraded', tone: 'bad', detail, ...cause }
  if (hold !== undefined) return { text: 'Paused', tone: 'muted', detail, reason: hold }
  const isUnseen = (workload.status.observedGeneration ?? 0) < (workload.metadata.generation ?? 0)
  if (isUpdating || isUnseen) return { text: 'Rolling out', tone: 'info', detail }
  if (updated !== wanted) return { text: 'Scaling', tone: 'info', detail }
  if (available < wanted) return { text: 'Not ready', tone: 'warn', detail }
  if (wanted === 0) return { text: 'No pods', tone: 'muted', detail }
  return { text: 'Available', tone: 'good', detail }
}

function jobVerdict(job: Job, trouble: RolloutPodProblem): RolloutDisplayStatus {
  const { conditions, failed = 0 } = job.status
  const { ready, wanted } = countsOf(job)
  const detail = `${ready} of ${wanted} succeeded${failed > 0 ? `, ${failed} failed` : ''}`
  if (isTrue(conditions, 'Complete')) return { text: 'Complete', tone: 'muted', detail }
  if (isTrue(conditions, 'Failed')) {
    const reason = conditionOf(conditions, 'Failed')?.message
    return { text: 'Failed', tone: 'bad', detail, reason }
  }
  if (job.spec.suspend) return { text: 'Suspended', tone: 'muted', detail }
  if (trouble) return { text: 'Stuck', tone: 'bad', detail, ...trouble }
  return { text: 'Running', tone: 'info', detail }
}

function cronJobVerdict({ spec, status }: CronJob, latest: Job | undefined): RolloutDisplayStatus {
  const detail = `${spec.schedule} ${spec.timeZone ?? ''}`.trim()
  if (spec.suspend) return { text: 'Suspended', tone: 'muted', detail }
  if ((status.active ?? []).length > 0) return { text: 'Running', tone: 'info', detail }
  const { text, reason } = latest === undefined ? {} : jobVerdict(latest, undefined)
  if (text === 'Failed') return { text: 'Last run failed', tone: 'bad', detail, reason }
  return { text: 'Scheduled', tone: 'good', detail }
}
