import type { Job, JobCondition, JobStatus } from '../../api/generated/batch.ts'
import { isTrue, withCondition } from '../../api/objects/conditions.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { timeText } from '../../api/times.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { JobOutcomeCondition } from './job-verdict.ts'

/** The conditions and times of a Job's status, and the Event that announces their change. */
export interface JobStatusTransition {
  readonly status: Pick<JobStatus, 'conditions' | 'startTime' | 'completionTime'>
  readonly event?: KubeEventDraft
}

/** When `activeDeadlineSeconds` ends, in Unix milliseconds. It starts anew when a Job resumes. */
export function deadlineOf(job: Job, now: number): number {
  const { activeDeadlineSeconds, suspend } = job.spec
  if (activeDeadlineSeconds === undefined || suspend) return Infinity
  const startTime = wasSuspended(job) ? undefined : job.status.startTime
  return Date.parse(startTime ?? timeText(now)) + activeDeadlineSeconds * 1000
}

/** Starts, suspends or resumes a Job that has no verdict. */
export function whileUndecided(job: Job, now: number): JobStatusTransition {
  const { suspend } = job.spec
  const { conditions, startTime = suspend ? undefined : timeText(now) } = job.status
  if (suspend === wasSuspended(job) || isDeleting(job)) return { status: { startTime } }
  const [status, reason, message] = suspend
    ? (['True', 'Suspended', 'Job suspended'] as const)
    : (['False', 'Resumed', 'Job resumed'] as const)
  const condition = { type: 'Suspended', status, reason: `Job${reason}`, message }
  return {
    status: {
      conditions: withProbed(conditions, condition, now),
      startTime: suspend ? startTime : timeText(now),
    },
    event: normal(reason, message),
  }
}

/** Records a verdict, and finishes the Job once all its pods have stopped and are counted. */
export function onceDecided(
  job: Job,
  verdict: JobOutcomeCondition,
  isDrained: boolean,
  now: number,
): JobStatusTransition {
  const { startTime = timeText(now), conditions: before } = job.status
  const met = { ...verdict, status: 'True' }
  const conditions = isTrue(before, verdict.type) ? before : withProbed(before, met, now)
  if (!isDrained) return { status: { conditions, startTime } }
  if (verdict.type === 'FailureTarget') {
    return {
      status: { conditions: withProbed(conditions, { ...met, type: 'Failed' }, now), startTime },
      event: warning(verdict.reason ?? 'Failed', verdict.message ?? ''),
    }
  }
  return {
    status: {
      conditions: withProbed(conditions, { ...met, type: 'Complete' }, now),
      startTime,
      // The API server refuses an end before the start, which another member's clock may have set.
      completionTime: timeText(Math.max(now, Date.parse(startTime))),
    },
    event: normal('Completed', 'Job completed'),
  }
}

function wasSuspended({ status }: Job): boolean {
  return isTrue(status.conditions, 'Suspended')
}

function withProbed(
  conditions: readonly JobCondition[] | undefined,
  next: JobCondition,
  now: number,
): readonly JobCondition[] {
  return withCondition(conditions, { ...next, lastProbeTime: timeText(now) }, now)
}
