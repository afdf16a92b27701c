import { Job } from '../../api/generated/batch.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { defineController, type Controller } from '../../client/runner/controller.ts'
import { remove } from '../../client/runner/writes.ts'
import { finalCondition, isFinished } from './job-state.ts'

/** Deletes a Job and its pods `ttlSecondsAfterFinished` after the Job has finished. */
export const ttlAfterFinished: Controller = defineController({
  name: 'ttl-after-finished-controller',
  for: Job,
  wakesOn: isFinished,
  plan(job, { now }) {
    const seconds = job.spec.ttlSecondsAfterFinished
    const finishedAt = finalCondition(job)?.lastTransitionTime
    if (seconds === undefined || !finishedAt || isDeleting(job)) return {}
    const expiresAt = Date.parse(finishedAt) + seconds * 1000
    if (expiresAt > now) return { wakeAt: expiresAt }
    // The TTL may have been raised since the Job was cached.
    const preconditions = { resourceVersion: job.metadata.resourceVersion }
    return { writes: [remove(Job, job, { propagationPolicy: 'Foreground', preconditions })] }
  },
})
