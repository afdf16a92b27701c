import type { StatefulSet } from '../../../api/generated/apps.ts'
import { Pod } from '../../../api/generated/core.ts'
import { isActive } from '../../../api/objects/pods.ts'
import { isDeleting } from '../../../api/objects/resource.ts'
import { hasLabels } from '../../../api/objects/selectors.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { normal, warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import type { ReconcilePlan } from '../../../client/runner/controller.ts'
import {
  create,
  patch,
  remove,
  type Write,
  type ReconcileWriteOptions,
} from '../../../client/runner/writes.ts'
import { claimsOf } from './claims.ts'
import { identityLabels, newMember, podName, type StatefulSetRevision } from './identity.ts'
import type { StatefulPodChanges, StatefulSetPod, StatefulSetWithPods } from './members.ts'

/**
 * The writes for a set's pods and claims. Claims go first in both directions: a pod is deleted only
 * when its claims have the right owner, and is created only when they exist.
 */
export function planMembers(
  { set, wanted, condemned }: StatefulSetWithPods,
  changes: StatefulPodChanges,
  versionFor: (ordinal: number) => StatefulSetRevision,
  view: InformerCacheReader,
): Required<Pick<ReconcilePlan, 'writes' | 'events'>> {
  const obstacles = changes.create.map((ordinal) => obstacleTo(set, ordinal, view))
  const creatable = changes.create.filter((_, at) => obstacles[at] === undefined)
  const pending = wanted.filter(({ pod }) => isActive(pod) && pod.status.phase === 'Pending')
  const starting = [...creatable, ...pending.map(({ ordinal }) => ordinal)]
  const staying = [...creatable, ...wanted.map(({ ordinal }) => ordinal)]
  const writes = [
    [
      ...staying.flatMap((ordinal) => claimsOf(set, ordinal, view).retain()),
      ...condemned.flatMap(({ ordinal, pod }) => claimsOf(set, ordinal, view).retain(pod)),
    ],
    changes.remove.map(({ ordinal, pod }) => remove(Pod, pod, reporting(set, ordinal, 'Delete'))),
    starting.flatMap((ordinal) => claimsOf(set, ordinal, view).create()),
    creatable.map((ordinal) =>
      create(Pod, newMember(set, ordinal, versionFor(ordinal)), reporting(set, ordinal, 'Create')),
    ),
    wanted
      .filter((member) => !changes.remove.includes(member))
      .flatMap((member) => restoreIdentity(set, member)),
  ]
  return { writes, events: obstacles.flatMap((events) => events ?? []) }
}

/** Why the pod cannot be created yet, if it cannot: the Events to report, perhaps none. */
function obstacleTo(
  set: StatefulSet,
  ordinal: number,
  view: InformerCacheReader,
): readonly KubeEventDraft[] | undefined {
  const name = podName(set, ordinal)
  const { onFailure } = reporting(set, ordinal, 'Create')
  const namesake = view.get(Pod, { namespace: set.metadata.namespace, name })
  if (namesake) return isDeleting(namesake) ? [] : [onFailure(`pods "${name}" already exists`)]
  const claim = claimsOf(set, ordinal, view).leaving()
  return claim && [onFailure(`pvc ${claim.metadata.name} is being deleted`)]
}

function restoreIdentity(set: StatefulSet, { ordinal, pod }: StatefulSetPod): readonly Write[] {
  const labels = identityLabels(set, ordinal)
  if (!isActive(pod) || hasLabels(pod.metadata.labels, labels)) return []
  return [patch(Pod, pod, { metadata: { labels } }, reporting(set, ordinal, 'Update'))]
}

function reporting(
  set: StatefulSet,
  ordinal: number,
  verb: 'Create' | 'Update' | 'Delete',
): ReconcileWriteOptions & { readonly onFailure: (message: string) => KubeEventDraft } {
  const what = `${verb.toLowerCase()} Pod ${podName(set, ordinal)} in StatefulSet ${set.metadata.name}`
  return {
    onSuccess: () => normal(`Successful${verb}`, `${what} successful`),
    onFailure: (message) => warning(`Failed${verb}`, `${what} failed error: ${message}`),
  }
}
