import { Job, type CronJob, type CronJobStatus } from '../../api/generated/batch.ts'
import type { ObjectReference } from '../../api/generated/core.ts'
import { controllerOf, controllerReference } from '../../api/objects/owners.ts'
import { compareText, isDeleting, oldestFirst } from '../../api/objects/resource.ts'
import { timeText } from '../../api/times.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { create, remove, type Write } from '../../client/runner/writes.ts'
import { confirm } from '../confirm.ts'
import { finalCondition, isFinished } from './job-state.ts'
import { zonedTimeText, type TimeZoneOffset } from './time-zone.ts'

const SCHEDULED_AT = 'batch.kubernetes.io/cronjob-scheduled-timestamp'

/** What a CronJob's Jobs say about its status. */
export interface CronJobStatusUpdate {
  readonly status: CronJobStatus
  readonly events: readonly KubeEventDraft[]
  /** Checks of the Job cache, which must pass before the status is written. */
  readonly checks: readonly Write[]
}

/** The name of the Job for a run. It makes sure that a run is not started twice. */
export function jobNameOf({ metadata }: CronJob, scheduledAt: number): string {
  return `${metadata.name}-${Math.floor(scheduledAt / 60_000)}`
}

/** Creates the Job for a run. */
export function createJob(cronJob: CronJob, scheduledAt: number, zone: TimeZoneOffset): Write {
  const { metadata: template, spec } = cronJob.spec.jobTemplate
  const metadata = {
    namespace: cronJob.metadata.namespace,
    name: jobNameOf(cronJob, scheduledAt),
    labels: template.labels,
    annotations: { ...template.annotations, [SCHEDULED_AT]: zonedTimeText(zone, scheduledAt) },
    ownerReferences: [controllerReference(cronJob)],
  }
  const onSuccess = (name: string): KubeEventDraft =>
    normal('SuccessfulCreate', `Created job ${name}`)
  const onFailure = (text: string): KubeEventDraft =>
    warning('FailedCreate', `Error creating job: ${text}`)
  return create(Job, { metadata, spec }, { onSuccess, onFailure })
}

/** Deletes a Job with its pods. */
export function deleteJob(job: Job): Write {
  return remove(Job, job, {
    propagationPolicy: 'Background',
    onSuccess: (name) => normal('SuccessfulDelete', `Deleted job ${name}`),
    onFailure: (message) => warning('FailedDelete', `Deleted job: ${message}`),
  })
}

/** Brings the status up to date with the Jobs, also with one that a crash left unrecorded. */
export function review(cronJob: CronJob, jobs: readonly Job[]): CronJobStatusUpdate {
  const { active = [], lastScheduleTime, lastSuccessfulTime } = cronJob.status
  const listed = new Map(active.map((reference) => [reference.uid, reference]))
  const isListed = (job: Job): boolean => listed.has(job.metadata.uid)
  const isOurs = (job: Job): boolean => isListed(job) || scheduleTimeOf(cronJob, job) !== undefined
  const running = jobs.filter((job) => !isFinished(job)).toSorted(oldestFirst)
  const missing = active.filter(({ uid }) => jobs.every((job) => job.metadata.uid !== uid))
  const status = {
    active: running.filter(isOurs).map((job) => listed.get(job.metadata.uid) ?? referenceTo(job)),
    lastScheduleTime: latest([
      lastScheduleTime,
      ...jobs.map((job) => scheduleTimeOf(cronJob, job)),
    ]),
    lastSuccessfulTime: latest([
      lastSuccessfulTime,
      ...jobs.map((job) => job.status.completionTime),
    ]),
  }
  const events = [
    ...jobs.filter((job) => isListed(job) && isFinished(job)).map(sawCompleted),
    ...running.filter((job) => !isOurs(job)).map(sawUnexpected),
    ...missing.map(({ name }) => normal('MissingJob', `Active job went missing: ${name}`)),
  ]
  return { status, events, checks: missing.map((one) => checkGone(cronJob, one)) }
}

/** The finished Jobs beyond the history limits, the oldest first. */
export function expiredJobs({ spec }: CronJob, jobs: readonly Job[]): readonly Job[] {
  const startOf = ({ status }: Job): string => status.startTime ?? ''
  const beyond = (type: string, limit: number): readonly Job[] => {
    const history = jobs
      .filter((job) => finalCondition(job)?.type === type && !isDeleting(job))
      .toSorted((a, b) => compareText(startOf(a), startOf(b)) || oldestFirst(a, b))
    return history.slice(0, Math.max(0, history.length - limit))
  }
  return [
    ...beyond('Complete', spec.successfulJobsHistoryLimit),
    ...beyond('Failed', spec.failedJobsHistoryLimit),
  ]
}

/** Undefined for a Job that no schedule started, as one from `kubectl create job --from`. */
function scheduleTimeOf(cronJob: CronJob, { metadata }: Job): string | undefined {
  const at = Date.parse(metadata.annotations?.[SCHEDULED_AT] ?? '')
  return Number.isFinite(at) && metadata.name === jobNameOf(cronJob, at) ? timeText(at) : undefined
}

function latest(times: readonly (string | undefined)[]): string | undefined {
  return times.reduce((a, b) => ((b ?? '') > (a ?? '') ? b : a))
}

function referenceTo({ apiVersion, kind, metadata }: Job): ObjectReference {
  const { namespace, name, uid, resourceVersion } = metadata
  return { apiVersion, kind, namespace, name, uid, resourceVersion }
}

function checkGone({ metadata }: CronJob, { name = '', uid }: ObjectReference): Write {
  return confirm(`job ${name} is gone`, async (client) => {
    const live = await client.get(Job, { namespace: metadata.namespace, name })
    return (
      live === undefined || live.metadata.uid !== uid || controllerOf(live)?.uid !== metadata.uid
    )
  })
}

function sawCompleted(job: Job): KubeEventDraft {
  const message = `Saw completed job: ${job.metadata.name}, condition: ${finalCondition(job)?.type}`
  return normal('SawCompletedJob', message)
}

function sawUnexpected({ metadata }: Job): KubeEventDraft {
  const message = `Saw a job that the controller did not create or forgot: ${metadata.name}`
  return warning('UnexpectedJob', message)
}
