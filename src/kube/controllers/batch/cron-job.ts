import { errorText } from '../../../base/index.ts'
import { CronJob, Job } from '../../api/generated/batch.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isDeleting, keyOf } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { timeText } from '../../api/times.ts'
import { normal, warning } from '../../client/event-recorder.ts'
import {
  defineController,
  watch,
  type Controller,
  type ObjectContext,
  type ReconcilePlan,
} from '../../client/runner/controller.ts'
import { patch, update } from '../../client/runner/writes.ts'
import { createJob, deleteJob, expiredJobs, jobNameOf, review } from './cron-runs.ts'
import { lastRunIn, parseSchedule, type CronSchedule } from './cron-schedule.ts'
import { isFinished } from './job-state.ts'
import { zoneOf, type TimeZoneOffset } from './time-zone.ts'

type CronJobPlan = ReconcilePlan<never, never>

const STATUS = { subresource: 'status' }
/** More missed runs than this earn a warning. The last one is started all the same. */
const MISSED_MAX = 100
const TOO_MANY_MISSED = warning(
  'TooManyMissedTimes',
  'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew',
)
const ALREADY_ACTIVE = normal(
  'JobAlreadyActive',
  'Not starting job because prior execution is running and concurrency policy is Forbid',
)

/** Starts the Jobs of each CronJob on its schedule, and deletes old ones. */
export const cronJobs: Controller = defineController({
  name: 'cronjob-controller',
  for: CronJob,
  watches: [watch(Job, cronJobsOf)],
  plan(cronJob, context) {
    const jobs = context.owned(Job)
    const { status, events, checks } = review(cronJob, jobs)
    // The status is written first and alone: it must outlive the Jobs that it was read from.
    if (!isSame(status, cronJob.status)) {
      return { events, writes: [checks, update(CronJob, { ...cronJob, status }, STATUS)] }
    }
    const plan = planSchedule(cronJob, context)
    return {
      ...plan,
      events: [...events, ...(plan.events ?? [])],
      writes: [expiredJobs(cronJob, jobs).map(deleteJob), ...(plan.writes ?? [])],
    }
  },
})

function planSchedule(cronJob: CronJob, context: ObjectContext): CronJobPlan {
  const { metadata, spec, status } = cronJob
  if (isDeleting(cronJob) || spec.suspend) return {}
  const zone = zoneOf(spec.timeZone)
  if (zone === undefined) {
    const message = `invalid timeZone: "${spec.timeZone}": unknown time zone ${spec.timeZone}`
    return { events: [warning('UnknownTimeZone', message)] }
  }
  const lastAt = Date.parse(status.lastScheduleTime ?? metadata.creationTimestamp)
  let next: CronSchedule
  try {
    next = parseSchedule(spec.schedule, zone, lastAt)
  } catch (error) {
    const message = `unparseable schedule: "${spec.schedule}" : ${errorText(error)}`
    return { events: [warning('UnparseableSchedule', message)] }
  }
  const { now } = context
  const since = Math.max(lastAt, now - (spec.startingDeadlineSeconds ?? Infinity) * 1000)
  const dueAt = lastRunIn(next, since, now)
  const wakeAt = next(Math.max(now, lastAt))
  if (dueAt === undefined) return { wakeAt }
  const { writes, events = [] } = planRun(cronJob, dueAt, zone, context)
  const hasMissedMany = estimateRuns(next, since, dueAt) > MISSED_MAX
  return { writes, events: hasMissedMany ? [TOO_MANY_MISSED, ...events] : events, wakeAt }
}

function planRun(
  cronJob: CronJob,
  dueAt: number,
  zone: TimeZoneOffset,
  context: ObjectContext,
): CronJobPlan {
  const { metadata, spec, status } = cronJob
  const name = jobNameOf(cronJob, dueAt)
  if (context.get(Job, { namespace: metadata.namespace, name }) !== undefined) return {}
  const listed = new Set(status.active?.map(({ uid }) => uid))
  const active = context.owned(Job).filter((job) => listed.has(job.metadata.uid))
  if (spec.concurrencyPolicy === 'Forbid' && active.length > 0) return { events: [ALREADY_ACTIVE] }
  return {
    writes: [
      // This changes nothing, but its precondition stops a plan for a stale CronJob.
      update(CronJob, cronJob, STATUS),
      spec.concurrencyPolicy === 'Replace' ? active.map(deleteJob) : [],
      createJob(cronJob, dueAt, zone),
      patch(CronJob, cronJob, { status: { lastScheduleTime: timeText(dueAt) } }, STATUS),
    ],
  }
}

/** The number of runs up to `last`, if all were as far apart as the first two. */
function estimateRuns(next: CronSchedule, since: number, last: number): number {
  const first = next(since)
  return (last - first) / (next(first) - first) + 1
}

/** A Job's counters change with each pod. Only its start, end and deletion matter here. */
function cronJobsOf(now: Job | undefined, before: Job | undefined): readonly string[] {
  const stateOf = (job: Job | undefined): unknown =>
    job && [job.metadata.uid, controllerOf(job)?.uid, isFinished(job)]
  if (isSame(stateOf(now), stateOf(before))) return []
  return [now, before].flatMap((job) => {
    const owner = job && controllerOf(job)
    const namespace = job?.metadata.namespace
    return owner?.kind === CronJob.kind ? [keyOf({ namespace, name: owner.name })] : []
  })
}
