import { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { CSIDriver, StorageClass } from '../../api/generated/storage.ts'
import { followsSource, sourceKindOf } from '../../api/objects/csi.ts'
import { keyOf, keysOf } from '../../api/objects/resource.ts'
import { classNameOf, PROVISIONER, SELECTED_NODE } from '../../api/objects/volumes.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import {
  defineController,
  watch,
  type ReconcileContext,
  type Controller,
  type ReconcilePlan,
} from '../../client/runner/controller.ts'
import { hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'
import { patch } from '../../client/runner/writes.ts'
import { begin, complete, isAbandoned, mayBeLeft } from './create-volume.ts'
import { clonedName } from './data-source.ts'
import { driverPlan, type CsiFailureEventText } from './driver-task.ts'
import { driverWatches, isManaged } from './drivers.ts'
import {
  CLONING,
  isProvisioning,
  PROVISIONING_NODE,
  volumeNameFor,
  withoutProvisioning,
} from './marks.ts'
import { checkOrder } from './new-volume.ts'
import { allowedNodes } from './topology.ts'

/** The memory counts the nodes that were chosen for a claim. */
type ProvisionerReconcilePlan = ReconcilePlan<number, never>

/** A node that is full is soon chosen again, and each round writes the claim three times. */
const ROUND_MS = 500
const ROUND_MS_MAX = 30_000
const CHOOSE_NODE = 'chooseNode'

/** The claims that need a volume, under `''` and under the key of the claim that they clone. */
const UNSETTLED: InformerIndex<PersistentVolumeClaim> = {
  resource: PersistentVolumeClaim,
  termsOf: (claim) =>
    isAbandoned(claim) && !isProvisioning(claim) ? [] : ['', ...sourceKeys(claim)],
}

/** Makes the volumes of claims. No call reaches a driver before the claim has a finalizer. */
export const provisioner: Controller = defineController<PersistentVolumeClaim, number>({
  name: 'csi-provisioner',
  for: PersistentVolumeClaim,
  concurrency: 16,
  watches: [
    watch(PersistentVolumeClaim, (now, before, view) => {
      const claim = now ?? before
      return claim
        ? [...sourceKeys(claim), ...keysOf(view.find(UNSETTLED, keyOf(claim.metadata)))]
        : []
    }),
    watch(PersistentVolume, (now) => {
      const { namespace, name } = now?.spec.claimRef ?? {}
      return name === undefined ? [] : [keyOf({ namespace, name })]
    }),
    watch(StorageClass, (_now, _before, view) => keysOf(view.find(UNSETTLED, ''))),
    ...driverWatches((view) => keysOf(view.find(UNSETTLED, ''))),
  ],
  plan(claim, context) {
    const clones = context.find(UNSETTLED, keyOf(claim.metadata))
    if (hasFinalizer(claim, CLONING) && !clones.some(isProvisioning)) {
      return { writes: [removeFinalizer(PersistentVolumeClaim, claim, CLONING)] }
    }
    if (context.get(PersistentVolume, { name: volumeNameFor(claim) }) !== undefined) {
      return isProvisioning(claim) ? letGo(claim) : {}
    }
    if (isProvisioning(claim)) return { ...planCompletion(claim, context), memory: context.memory }
    return isAbandoned(claim) ? {} : planBeginning(claim, context)
  },
})

function planBeginning(
  claim: PersistentVolumeClaim,
  context: ReconcileContext<number>,
): ProvisionerReconcilePlan {
  const { memory: attempt = 0, failed } = context
  const storageClass = managedClass(claim, context)
  if (storageClass === undefined || !isDue(claim, storageClass, context)) {
    return { memory: context.memory }
  }
  const plan = driverPlan(
    context,
    `choose a node for ${keyOf(claim.metadata)}`,
    wordsFor(claim),
    (client) => begin(client, { view: context, claim, storageClass }, attempt),
    CHOOSE_NODE,
  )
  const restMs = Math.min(ROUND_MS * attempt, ROUND_MS_MAX)
  // Waiting for a source or a node is no round, and ends as soon as that is there.
  const isWaiting = failed?.write.verb === 'task' && failed.write.code === CHOOSE_NODE
  return isWaiting
    ? { ...plan, memory: attempt }
    : { ...plan, memory: attempt + 1, minIntervalMs: restMs }
}

function planCompletion(
  claim: PersistentVolumeClaim,
  context: ReconcileContext<number>,
): ProvisionerReconcilePlan {
  const name = claim.metadata.annotations?.[PROVISIONING_NODE] ?? ''
  const storageClass = managedClass(claim, context)
  if (context.get(Node, { name }) === undefined || (!storageClass && isAbandoned(claim))) {
    const why = storageClass ? `the node ${name} is gone` : 'its class is gone'
    return { ...letGo(claim), events: [mayBeLeft(claim, why)] }
  }
  if (storageClass === undefined) return {}
  const node = allowedNodes(context, storageClass).find(({ metadata }) => metadata.name === name)
  return driverPlan(
    context,
    `provision ${keyOf(claim.metadata)}`,
    wordsFor(claim),
    async (client, report) => {
      if (node === undefined)
        throw new Error(`the node ${name} lacks the driver in an allowed topology`)
      // A user can set the marks, and so skip the first step.
      checkOrder({ claim, storageClass })
      await complete(client, { view: context, claim, storageClass, node }, report)
    },
  )
}

/** The binder hands a claim over when no existing volume serves it, and its node is chosen. */
function isDue(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  view: InformerCacheReader,
): boolean {
  const { annotations } = claim.metadata
  const { provisioner: name, volumeBindingMode } = storageClass
  if (sourceKindOf(claim) === 'populator') return false
  if (followsSource(claim, view.get(CSIDriver, { name }))) return true
  const hasNode = volumeBindingMode === 'Immediate' || annotations?.[SELECTED_NODE] !== undefined
  return annotations?.[PROVISIONER] === name && hasNode
}

function managedClass(
  claim: PersistentVolumeClaim,
  view: InformerCacheReader,
): StorageClass | undefined {
  const storageClass = view.get(StorageClass, { name: classNameOf(claim) ?? '' })
  return storageClass && isManaged(view, storageClass.provisioner) ? storageClass : undefined
}

function letGo(claim: PersistentVolumeClaim): ProvisionerReconcilePlan {
  return { writes: [patch(PersistentVolumeClaim, claim, withoutProvisioning(claim))] }
}

function wordsFor(claim: PersistentVolumeClaim): CsiFailureEventText {
  const prefix = `failed to provision volume with StorageClass "${classNameOf(claim)}": `
  return { reason: 'ProvisioningFailed', prefix }
}

function sourceKeys(claim: PersistentVolumeClaim): readonly string[] {
  const name = clonedName(claim)
  return name === undefined ? [] : [keyOf({ namespace: claim.metadata.namespace, name })]
}
