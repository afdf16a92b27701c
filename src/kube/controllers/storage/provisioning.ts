import { PersistentVolumeClaim } from '../../api/generated/core.ts'
import { StorageClass } from '../../api/generated/storage.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { keyOf } from '../../api/objects/resource.ts'
import {
  annotated,
  classNameOf,
  defaultClassName,
  PROVISIONER,
  SELECTED_NODE,
} from '../../api/objects/volumes.ts'
import { PODS_BY_CLAIM } from '../../client/cache/indexes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { ReconcilePlan } from '../../client/runner/controller.ts'
import { update } from '../../client/runner/writes.ts'

const BETA_PROVISIONER = 'volume.beta.kubernetes.io/storage-provisioner'

/** Whether the claim's class delays binding until a pod's node is known. */
export function waitsForConsumer(claim: PersistentVolumeClaim, view: InformerCacheReader): boolean {
  const storageClass = view.get(StorageClass, { name: classNameOf(claim) ?? '' })
  return storageClass?.volumeBindingMode === 'WaitForFirstConsumer'
}

/** For a claim that no volume serves: gives it the default class, or hands it to a provisioner. */
export function planWithoutVolume(
  claim: PersistentVolumeClaim,
  view: InformerCacheReader,
): ReconcilePlan<never, never> {
  const className = classNameOf(claim)
  const storageClassName =
    className === undefined ? defaultClassName(view.list(StorageClass)) : undefined
  if (storageClassName !== undefined) {
    return {
      writes: [
        update(PersistentVolumeClaim, { ...claim, spec: { ...claim.spec, storageClassName } }),
      ],
    }
  }
  if (!className) {
    const message = 'no persistent volumes available for this claim and no storage class is set'
    return { events: [normal('FailedBinding', message)] }
  }
  if (waitsForConsumer(claim, view) && claim.metadata.annotations?.[SELECTED_NODE] === undefined) {
    return { events: [waitingNotice(claim, view)] }
  }
  const provisioner = view.get(StorageClass, { name: className })?.provisioner
  if (provisioner === undefined)
    return failure(`storageclass.storage.k8s.io "${className}" not found`)
  // These names are those of the plugins that are built into kube-controller-manager.
  if (provisioner.startsWith('kubernetes.io/'))
    return failure(`no volume plugin matched name: ${provisioner}`)
  if (claim.metadata.annotations?.[PROVISIONER] !== provisioner) {
    const marked = annotated(claim, { [PROVISIONER]: provisioner, [BETA_PROVISIONER]: provisioner })
    return { writes: [update(PersistentVolumeClaim, marked)] }
  }
  const message =
    `Waiting for a volume to be created either by the external provisioner '${provisioner}' ` +
    'or manually by the system administrator. If volume creation is delayed, ' +
    'please verify that the provisioner is running and correctly registered.'
  return { events: [normal('ExternalProvisioning', message)] }
}

function failure(message: string): ReconcilePlan<never, never> {
  return { events: [warning('ProvisioningFailed', message)] }
}

function waitingNotice(
  { metadata }: PersistentVolumeClaim,
  view: InformerCacheReader,
): KubeEventDraft {
  const names = view
    .find(PODS_BY_CLAIM, keyOf(metadata))
    .filter((pod) => pod.spec.nodeName === undefined && !isTerminal(pod))
    .map((pod) => pod.metadata.name)
  if (names.length === 0) {
    return normal('WaitForFirstConsumer', 'waiting for first consumer to be created before binding')
  }
  const noun = names.length === 1 ? 'pod' : 'pods'
  return normal('WaitForPodScheduled', `waiting for ${noun} ${names.join()} to be scheduled`)
}
