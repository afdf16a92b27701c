import { CronJob, Job } from '../../../kube/api/generated/batch.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { isTrue } from '../../../kube/api/objects/conditions.ts'
import { isActive, isTerminal } from '../../../kube/api/objects/pods.ts'
import { isDeleting } from '../../../kube/api/objects/resource.ts'
import { isLiving, type KubeInvariantCheck } from './check.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'

/** A Job's counters never fall, and never exceed the pods and indexes that really finished. */
export function* judgeJobCounts(
  { before, now }: ObjectTransition<Job>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  if (before === undefined || now === undefined || isDeleting(now)) return
  const { succeeded, failed } = countsOf(now)
  const earlier = countsOf(before)
  if (succeeded === earlier.succeeded && failed === earlier.failed) return
  const pods = history.everOwned(Pod, now)
  const objects = [now, ...pods.map(({ object }) => object)]
  const check = (holds: boolean, what: string): KubeInvariantCheck => {
    const text = `a Job counts ${succeeded} succeeded and ${failed} failed, but ${what}`
    return { rule: 'jobCount', holds, text, objects }
  }
  const good = pods.map(({ object }) => object).filter(({ status }) => status.phase === 'Succeeded')
  // A pod that is being deleted, or whose Job fails, may count as failed however it ends.
  const isFailing = isTrue(now.status.conditions, 'FailureTarget')
  const ended = pods.filter((pod) => isFailing || isTerminal(pod.object) || !isLiving(pod))
  const successes = new Set(good.map((pod) => indexOf(pod) ?? pod.metadata.uid))
  yield check(succeeded <= successes.size, `only ${successes.size} succeeded`)
  yield check(succeeded + failed <= ended.length, `only ${ended.length} pods ended`)
  yield check(succeeded >= earlier.succeeded && failed >= earlier.failed, 'it counted more before')
  if (now.spec.completionMode !== 'Indexed') return
  const indexes = completedIndexes(now)
  const areTrue = indexes.length === succeeded && indexes.every((index) => successes.has(index))
  yield check(areTrue, `lists the indexes ${indexes.join()}, of ${[...successes].join()}`)
}

/** A Job runs no more pods than its parallelism, and an index only once at a time. */
export function* judgeJobPods(
  { before, now }: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const job = before === undefined && now && history.ownerOf(Job, now)
  if (!job) return
  const active = history.owned(Pod, job.object).filter(isActive)
  const objects = [job.object, ...active]
  const check = (holds: boolean, text: string): KubeInvariantCheck => ({
    rule: 'jobRun',
    holds,
    text,
    objects,
  })
  const most = Math.max(...job.versions.map(({ object }) => object.spec.parallelism ?? 1))
  yield check(active.length <= most, `a Job of parallelism ${most} runs ${active.length} pods`)
  yield check(!isFinished(job.object), 'a finished Job created a pod')
  const index = indexOf(now)
  if (index === undefined) return
  const isOnly = active.filter((pod) => indexOf(pod) === index).length === 1
  const isOpen = !completedIndexes(job.object).includes(index)
  yield check(isOnly && isOpen, `a Job started index ${index}, which is running or complete`)
}

/** A CronJob starts one Job per scheduled time, and under `Forbid` none beside a running one. */
export function* judgeSchedule(
  { before, now }: ObjectTransition<Job>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const cronJob = before === undefined && now && history.ownerOf(CronJob, now)?.object
  if (!cronJob) return
  const jobs = history.everOwned(Job, cronJob)
  const objects = [cronJob, ...jobs.map(({ object }) => object)]
  const runs = jobs.filter(({ object }) => object.metadata.name === now.metadata.name)
  const twice = `a CronJob started ${now.metadata.name} twice`
  yield { rule: 'jobRun', holds: runs.length === 1, text: twice, objects }
  if (cronJob.spec.concurrencyPolicy === 'Allow') return
  const running = jobs.filter((job) => isLiving(job) && !isFinished(job.object))
  const text = 'a CronJob that allows no concurrent runs has two running Jobs'
  yield { rule: 'jobRun', holds: running.length === 1, text, objects }
}

/** Whether the Job has completed or failed. */
export function isFinished({ status }: Job): boolean {
  return isTrue(status.conditions, 'Complete') || isTrue(status.conditions, 'Failed')
}

/** The completion index of an Indexed Job's pod. */
export function indexOf({ metadata }: Pod): string | undefined {
  return metadata.annotations?.['batch.kubernetes.io/job-completion-index']
}

/** The counters, with the pods that are on their way into them. */
function countsOf({ status }: Job): { readonly succeeded: number; readonly failed: number } {
  const { succeeded = 0, failed = 0, uncountedTerminatedPods: uncounted } = status
  return {
    succeeded: succeeded + (uncounted?.succeeded?.length ?? 0),
    failed: failed + (uncounted?.failed?.length ?? 0),
  }
}

/** Expands a list such as `0,2-4`. */
function completedIndexes({ status }: Job): readonly string[] {
  const intervals = status.completedIndexes?.match(/[\d-]+/g) ?? []
  return intervals.flatMap((interval) => {
    const [first = 0, last = first] = interval.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, at) => String(first + at))
  })
}
