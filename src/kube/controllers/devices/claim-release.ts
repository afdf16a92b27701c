import { Pod } from '../../api/generated/core.ts'
import type { ResourceClaim, ResourceClaimConsumerReference } from '../../api/generated/resource.ts'
import { CLAIM_FINALIZER, EXTENDED_CLAIM, POD_CLAIM_NAME } from '../../api/objects/devices.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { isDeleting, keysOf } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import { RESOURCE_CLAIMS } from '../../client/cache/devices.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { finalizerPatch, hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'
import { remove, task } from '../../client/runner/writes.ts'
import { CLAIM_CONTROLLER } from './pod-claims.ts'

/** Claims by the uid of their owner and of each user. */
export const CLAIMS_BY_POD: InformerIndex<ResourceClaim> = {
  resource: RESOURCE_CLAIMS,
  termsOf: (claim) =>
    [...(claim.status.reservedFor ?? []), controllerOf(claim) ?? []].flat().map(({ uid }) => uid),
}

/** Takes pods that have ended off a claim. Without users it loses its devices and its finalizer. */
export const claimRelease: Controller = defineController({
  ...CLAIM_CONTROLLER,
  for: RESOURCE_CLAIMS,
  watches: [
    watch(Pod, (now, before, view) => {
      const pods = [now, before].flatMap((pod) => pod ?? [])
      const isGoing =
        now === undefined || isDone(now) || now.metadata.uid !== (before ?? now).metadata.uid
      return isGoing
        ? pods.flatMap(({ metadata }) => keysOf(view.find(CLAIMS_BY_POD, metadata.uid)))
        : []
    }),
  ],
  plan(claim, context) {
    const { namespace } = claim.metadata
    const { reservedFor: users = [], allocation } = claim.status
    const suspects = users.filter((user) =>
      hasLeft(user, context.get(Pod, { namespace, name: user.name })),
    )
    const isHeld = hasFinalizer(claim, CLAIM_FINALIZER)
    const isAbandoned = isHeld && isDeleting(claim) && users.length === 0
    if (suspects.length > 0 || (isAbandoned && allocation !== undefined)) {
      return { writes: [task('release the claim', (client) => release(client, claim, suspects))] }
    }
    if (isAbandoned) return { writes: [removeFinalizer(RESOURCE_CLAIMS, claim, CLAIM_FINALIZER)] }
    const isSpent = users.length === 0 && !isDeleting(claim) && isOfEndedPod(claim, context)
    return isSpent ? { writes: [remove(RESOURCE_CLAIMS, claim)] } : {}
  },
})

/** The cache may not have a new pod yet, and its devices must not go to another. So it is read. */
async function release(
  client: KubeClient,
  claim: ResourceClaim,
  suspects: readonly ResourceClaimConsumerReference[],
): Promise<void> {
  const gone = new Set<string>()
  for (const user of suspects) {
    const pod = await client.get(Pod, { namespace: claim.metadata.namespace, name: user.name })
    if (hasLeft(user, pod)) gone.add(user.uid)
  }
  const reservedFor = (claim.status.reservedFor ?? []).filter(({ uid }) => !gone.has(uid))
  if (gone.size === 0 && reservedFor.length > 0) return
  // An allocation without the finalizer is not the scheduler's, and stays.
  const isFreed = reservedFor.length === 0 && hasFinalizer(claim, CLAIM_FINALIZER)
  const status = isFreed ? {} : { ...claim.status, reservedFor }
  const stored = await client.update(RESOURCE_CLAIMS, { ...claim, status }, 'status')
  if (!isFreed) return
  await client.patch(RESOURCE_CLAIMS, claim.metadata, {
    metadata: finalizerPatch(stored, 'remove', CLAIM_FINALIZER),
  })
}

function hasLeft(
  { apiGroup, resource, uid }: ResourceClaimConsumerReference,
  pod: Pod | undefined,
): boolean {
  return !apiGroup && resource === 'pods' && (pod?.metadata.uid !== uid || isDone(pod))
}

function isDone(pod: Pod): boolean {
  return isTerminal(pod) || (isDeleting(pod) && pod.spec.nodeName === undefined)
}

/** The garbage collector would delete such a claim only with the pod, which a Job keeps. */
function isOfEndedPod(claim: ResourceClaim, view: InformerCacheReader): boolean {
  const { namespace, annotations = {} } = claim.metadata
  const owner = controllerOf(claim)
  if (owner?.kind !== 'Pod' || !(POD_CLAIM_NAME in annotations || EXTENDED_CLAIM in annotations))
    return false
  const pod = view.get(Pod, { namespace, name: owner.name })
  return pod?.metadata.uid === owner.uid && isDone(pod)
}
