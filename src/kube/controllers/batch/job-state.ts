import type { Job, JobCondition } from '../../api/generated/batch.ts'

/** The `Complete` or `Failed` condition of a Job that has finished. */
export function finalCondition({ status }: Job): JobCondition | undefined {
  return status.conditions?.find(
    (one) => one.status === 'True' && (one.type === 'Complete' || one.type === 'Failed'),
  )
}

/** Whether the Job is complete or has failed. */
export function isFinished(job: Job): boolean {
  return finalCondition(job) !== undefined
}

/** Whether `spec.managedBy` gives the Job to another controller. */
export function isManagedElsewhere({ spec }: Job): boolean {
  return spec.managedBy !== undefined && spec.managedBy !== 'kubernetes.io/job-controller'
}

/** Whether each pod of the Job has a completion index. */
export function isIndexed({ spec }: Job): boolean {
  return spec.completionMode === 'Indexed'
}

/** Whether a terminating pod is neither counted nor replaced until it has stopped. */
export function waitsForTermination({ spec }: Job): boolean {
  return spec.podReplacementPolicy === 'Failed' || spec.podFailurePolicy !== undefined
}
