import { Job } from '../../api/generated/batch.ts'
import { Pod } from '../../api/generated/core.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isActive } from '../../api/objects/pods.ts'
import { keyOf, type ObjectName } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { patch, type Write } from '../../client/runner/writes.ts'
import { claim, type AdoptionResult } from '../claim.ts'
import { confirm } from '../confirm.ts'

/**
 * Keeps a pod until its Job has counted it. Counting takes three writes, each safe to repeat: the
 * pod's uid enters `uncountedTerminatedPods`, the finalizer is removed, and the uid leaves the
 * list as a counter rises.
 */
export const TRACKING_FINALIZER = 'batch.kubernetes.io/job-tracking'

const CONTROLLER_UID = 'batch.kubernetes.io/controller-uid'
const STRATEGIC = { type: 'strategic-merge' } as const
const TRACKED_PODS: InformerIndex<Pod> = { resource: Pod, termsOf: trackerKeys }

/** Whether the pod has the tracking finalizer. */
export function isTracked({ metadata }: Pod): boolean {
  return metadata.finalizers?.includes(TRACKING_FINALIZER) === true
}

/** The key that answers for a pod's finalizer: its Job's, or the empty name's for an orphan. */
export function trackerKeys(pod: Pod | undefined): readonly string[] {
  if (pod === undefined || !isTracked(pod)) return []
  const { apiVersion, kind, name } = controllerOf(pod) ?? { ...Job, name: '' }
  const { namespace } = pod.metadata
  return apiVersion === Job.apiVersion && kind === Job.kind ? [keyOf({ namespace, name })] : []
}

/** Adds the finalizer, unless the pod changed since it was cached. */
export function track(pod: Pod): Write {
  return patch(Pod, pod, { metadata: trackingChange(pod) }, STRATEGIC)
}

/** Removes the finalizer of a pod whose outcome is recorded or no longer matters. */
export function untrack(pod: Pod, resourceVersion?: string): Write {
  const metadata = { resourceVersion, '$deleteFromPrimitiveList/finalizers': [TRACKING_FINALIZER] }
  return patch(Pod, pod, { metadata }, STRATEGIC)
}

/** Removes the finalizer unless the pod changed, as by finishing or by being adopted. */
export function untrackUnchanged(pod: Pod): Write {
  return untrack(pod, pod.metadata.resourceVersion)
}

/** Adopts and releases pods. An adoption adds the finalizer in the same write. */
export function claimPods(job: Job, view: InformerCacheReader): AdoptionResult<Pod> {
  const claimant = { resource: Job, object: job, selector: job.spec.selector }
  const { owned, writes } = claim(Pod, claimant, view)
  const withFinalizer = (write: Write): Write => {
    if (write.verb !== 'patch' || controllerOf(write.object) !== undefined) return write
    const pod = write.object as Pod
    // The Job may have counted a finished pod of its own before the pod lost its owner.
    if (!isActive(pod) && pod.metadata.labels?.[CONTROLLER_UID] === job.metadata.uid) return write
    const { metadata } = write.patch as { readonly metadata: object }
    return { ...write, patch: { metadata: { ...metadata, ...trackingChange(pod) } } }
  }
  return { owned, writes: writes.map(withFinalizer) }
}

/** Removes the finalizer from the pods under a key whose Job is gone, or that have no owner. */
export function untrackOrphans(
  at: ObjectName,
  view: InformerCacheReader,
): readonly (Write | Write[])[] {
  const uid = view.get(Job, at)?.metadata.uid
  const tracked = view.find(TRACKED_PODS, keyOf(at))
  if (at.name === '') return [tracked.map(untrackUnchanged)]
  const orphans = tracked.filter((pod) => controllerOf(pod)?.uid !== uid)
  if (orphans.length === 0) return []
  const isGone = confirm('the Job is gone', async (client) => {
    const live = await client.get(Job, at)
    return orphans.every((pod) => controllerOf(pod)?.uid !== live?.metadata.uid)
  })
  return [isGone, orphans.map(untrackUnchanged)]
}

function trackingChange({ metadata }: Pod): object {
  return { resourceVersion: metadata.resourceVersion, finalizers: [TRACKING_FINALIZER] }
}
