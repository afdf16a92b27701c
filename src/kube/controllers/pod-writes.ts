import { Pod } from '../api/generated/core.ts'
import type { Draft } from '../api/objects/resource.ts'
import { normal, warning } from '../client/event-recorder.ts'
import { create, remove, type Write } from '../client/runner/writes.ts'

/** The most pods that one plan creates or deletes, so that it soon looks at its object again. */
export const POD_WRITES_MAX = 500

/** Creates a pod, with upstream's Events. */
export function createPod(pod: Draft<Pod>): Write {
  return create(Pod, pod, {
    onSuccess: (name) => normal('SuccessfulCreate', `Created pod: ${name}`),
    onFailure: (message) => warning('FailedCreate', `Error creating: ${message}`),
  })
}

/** Deletes a pod, with upstream's Events. */
export function deletePod(pod: Pod): Write {
  return remove(Pod, pod, {
    onSuccess: (name) => normal('SuccessfulDelete', `Deleted pod: ${name}`),
    onFailure: (message) => warning('FailedDelete', `Error deleting: ${message}`),
  })
}
