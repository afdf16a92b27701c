import type { StatefulSet } from '../../../api/generated/apps.ts'
import { PersistentVolumeClaim, Pod } from '../../../api/generated/core.ts'
import type { OwnerReference } from '../../../api/generated/meta.ts'
import { controllerReference } from '../../../api/objects/owners.ts'
import { isDeleting } from '../../../api/objects/resource.ts'
import { isSame } from '../../../api/objects/same.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { normal, warning } from '../../../client/event-recorder.ts'
import { create, update, type Write } from '../../../client/runner/writes.ts'
import { claimName, podName } from './identity.ts'

/** The claims of one ordinal. */
export interface StatefulPodPvcActions {
  /** Creates those that are missing. */
  readonly create: () => readonly Write[]
  /**
   * Applies the retention policy by owner references, which the garbage collector follows.
   * `condemned` is the ordinal's pod, if the set no longer wants it.
   */
  readonly retain: (condemned?: Pod) => readonly Write[]
  /** A claim that is going away. A new pod must wait for that, and then get a new claim. */
  readonly leaving: () => PersistentVolumeClaim | undefined
}

/** Looks up the claims of the pod with this ordinal. */
export function claimsOf(
  set: StatefulSet,
  ordinal: number,
  view: InformerCacheReader,
): StatefulPodPvcActions {
  const { namespace } = set.metadata
  const { whenScaled } = set.spec.persistentVolumeClaimRetentionPolicy ?? {}
  const slots = (set.spec.volumeClaimTemplates ?? []).map((template) => {
    const name = claimName(set, template.metadata.name, ordinal)
    return { template, name, claim: view.get(PersistentVolumeClaim, { namespace, name }) }
  })
  const existing = slots.flatMap(({ claim }) => claim ?? [])
  const isPod = ({ kind, name }: OwnerReference): boolean =>
    kind === Pod.kind && name === podName(set, ordinal)
  const isCollectable = ({ metadata }: PersistentVolumeClaim): boolean =>
    whenScaled === 'Delete' && metadata.ownerReferences?.some(isPod) === true
  return {
    create: () =>
      slots
        .filter(({ claim }) => claim === undefined)
        .map((slot) => createClaim(set, ordinal, slot)),
    retain: (condemned) => existing.flatMap((claim) => setOwners(set, claim, isPod, condemned)),
    leaving: () => existing.find((claim) => isDeleting(claim) || isCollectable(claim)),
  }
}

function ownersFor(set: StatefulSet, condemned?: Pod): readonly OwnerReference[] {
  const { whenScaled, whenDeleted } = set.spec.persistentVolumeClaimRetentionPolicy ?? {}
  if (condemned !== undefined && whenScaled === 'Delete') return [controllerReference(condemned)]
  return whenDeleted === 'Delete' ? [controllerReference(set)] : []
}

function setOwners(
  set: StatefulSet,
  claim: PersistentVolumeClaim,
  isPod: (owner: OwnerReference) => boolean,
  condemned: Pod | undefined,
): readonly Write[] {
  const { ownerReferences: owners = [] } = claim.metadata
  const others = owners.filter((owner) => owner.uid !== set.metadata.uid && !isPod(owner))
  // A claim that something else controls is not the set's to delete.
  const wanted = others.some(({ controller }) => controller) ? [] : ownersFor(set, condemned)
  const own = owners.filter((owner) => !others.includes(owner))
  if (isDeleting(claim) || isSame(own, wanted)) return []
  const metadata = { ...claim.metadata, ownerReferences: [...others, ...wanted] }
  return [update(PersistentVolumeClaim, { ...claim, metadata })]
}

function createClaim(
  set: StatefulSet,
  ordinal: number,
  { template, name }: { readonly template: PersistentVolumeClaim; readonly name: string },
): Write {
  const { labels, annotations, finalizers } = template.metadata
  const metadata = {
    namespace: set.metadata.namespace,
    name,
    labels: { ...labels, ...set.spec.selector.matchLabels },
    annotations,
    finalizers,
    ownerReferences: ownersFor(set),
  }
  const member = `Pod ${podName(set, ordinal)} in StatefulSet ${set.metadata.name}`
  return create(
    PersistentVolumeClaim,
    { metadata, spec: template.spec },
    {
      onSuccess: () => normal('SuccessfulCreate', `create Claim ${name} ${member} success`),
      onFailure: (message) =>
        warning('FailedCreate', `create Claim ${name} for ${member} failed error: ${message}`),
    },
  )
}
