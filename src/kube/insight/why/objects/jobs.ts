import { isDeepStrictEqual } from 'node:util'
import { Job, type CronJob } from '../../../api/generated/batch.ts'
import { Pod } from '../../../api/generated/core.ts'
import { conditionOf, isTrue } from '../../../api/objects/conditions.ts'
import { isActive } from '../../../api/objects/pods.ts'
import { MANUAL_RUN } from '../any-kind/warnings.ts'
import { on, patch } from '../commands.ts'
import { eventsOf, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, suspect, via, worstOf, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { creationFinding } from './creation.ts'
import { deletedPodFinding, podFinding } from './pod.ts'
import { ownedBy } from './workloads.ts'

/** This many unfinished runs of a CronJob are a finding. */
const PILE = 3

/** Why a Job has failed or does not advance. One that runs is healthy. */
export function jobFinding(job: Job, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const { conditions, active = 0, failed = 0 } = job.status
  if (isTrue(conditions, 'Complete') || isTrue(conditions, 'SuccessCriteriaMet')) return undefined
  const inPods = (matters: (pod: Pod) => boolean): TracedFinding | undefined =>
    evidence.ifReadable(() =>
      worstOf(ownedBy(job, Pod, evidence).filter(matters), (pod) => podFinding(pod, evidence)),
    )
  const inFailed = (): TracedFinding | undefined =>
    inPods(({ status }) => status.phase === 'Failed')
  const failure = conditionOf(conditions, 'Failed') ?? conditionOf(conditions, 'FailureTarget')
  if (failure?.status === 'True') {
    const { reason, message } = failure
    const isLate = reason === 'DeadlineExceeded'
    const cause = isLate
      ? `The Job ran longer than its activeDeadlineSeconds of ${job.spec.activeDeadlineSeconds}.`
      : `The Job has failed, and its pods are gone: ${message}`
    const own: TracedFinding = findingOf(isLate ? 'JobTooSlow' : 'JobFailed', cause, {
      look: on(job, 'describe'),
    })
    const found = (isLate ? undefined : inFailed()) ?? withLastPod(job, own, evidence)
    return via(`${nameOf(job)} has failed with ${reason}`, found)
  }
  if (job.spec.suspend) return { ...suspension(job), suspects: [suspect(Job, job.metadata)] }
  const finding = active > 0 ? inPods(isActive) : (creationFinding(job, evidence) ?? inFailed())
  return via(`${nameOf(job)} has ${active} active and ${failed} failed pod(s)`, finding)
}

/** Why a CronJob starts no Jobs, or why its last one has failed. */
export function cronJobFinding(
  cronJob: CronJob,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  if (cronJob.spec.suspend) return suspension(cronJob)
  const jobs = ownedBy(cronJob, Job, evidence)
  const running = jobs.filter(({ status }) => status.active)
  const [last] = eventsOf(evidence, cronJob)
  const isMissed = last?.reason === 'MissSchedule'
  if (last?.type === 'Warning' && last.reason !== MANUAL_RUN && !(isMissed && running.length > 0)) {
    const message = `The CronJob cannot start a Job: ${last.message}`
    return findingOf('CronJobBlocked', message, { look: on(cronJob, 'describe') })
  }
  const [job, previous] = jobs
  if (job === undefined) return undefined
  // A run that has only just begun says less than the previous run with the same template.
  const isRepeat =
    job.status.active &&
    previous &&
    isDeepStrictEqual(job.spec.template.spec, previous.spec.template.spec)
  const finding = worstOf(isRepeat ? [job, previous] : [job], (one) =>
    via(`${nameOf(cronJob)} started ${nameOf(one)}`, jobFinding(one, evidence)),
  )
  return worstOf([finding, hangingRuns(cronJob, running, last?.reason)], (one) => one)
}

/** Runs may overlap by design, so they hang only if none has succeeded since the oldest began. */
function hangingRuns(
  cronJob: CronJob,
  running: readonly Job[],
  lastEvent: string | undefined,
): TracedFinding | undefined {
  const { metadata, status } = cronJob
  const oldest = running.at(-1)
  const isBlocked = lastEvent === 'JobAlreadyActive' || lastEvent === 'MissSchedule'
  if (oldest === undefined || (running.length < PILE && !isBlocked)) return undefined
  const since = oldest.metadata.creationTimestamp
  if (Date.parse(status.lastSuccessfulTime ?? '') >= Date.parse(since)) return undefined
  return findingOf(
    isBlocked ? 'CronJobBlocked' : 'CronRunsPileUp',
    isBlocked
      ? `The Job ${oldest.metadata.name} has been running since ${since}, and concurrencyPolicy Forbid skips new runs until it finishes.`
      : `The runs of the CronJob ${metadata.name} do not finish, and pile up: ${running.length} Jobs are running, the oldest since ${since}.`,
    {
      remedy: `Read the log to find out what the program waits for. If a run needs longer than the schedule's interval, set activeDeadlineSeconds in the Job template instead.`,
      look: on(oldest, 'logs'),
    },
  )
}

/** A Job that fails deletes the pods that still run, and with them the only word on the cause. */
function withLastPod(job: Job, own: TracedFinding, evidence: DiagnosisClusterView): TracedFinding {
  const [name] = eventsOf(evidence, job).flatMap(({ message = '' }) => {
    return /Created pod: (\S+)$/.exec(message)?.[1] ?? []
  })
  const last = name ? deletedPodFinding({ ...job.metadata, name }, evidence) : undefined
  if (last?.lead === undefined) return own
  const cause = own.code === 'JobFailed' ? last.message : `${own.message} ${last.message}`
  return { ...own, message: cause, lead: last.lead, quote: last.quote }
}

function suspension(object: Job | CronJob): TracedFinding {
  return findingOf('Suspended', `The ${object.kind} ${object.metadata.name} is suspended.`, {
    fix: fixOf('unsuspend', patch(object, { spec: { suspend: false } })),
  })
}
