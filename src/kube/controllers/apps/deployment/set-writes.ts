import { ReplicaSet, type Deployment } from '../../../api/generated/apps.ts'
import { controllerReference } from '../../../api/objects/owners.ts'
import { isDeleting } from '../../../api/objects/resource.ts'
import { hasLabels } from '../../../api/objects/selectors.ts'
import { normal, warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import { create, remove, update, type Write } from '../../../client/runner/writes.ts'
import { TEMPLATE_HASH, templateHash } from '../template.ts'
import { currentAnnotations, revisionOf, sizeAnnotations } from './annotations.ts'
import { isEmpty, type DeploymentRollout, type ReplicaSetSizes } from './rollout.ts'

const NAME_LENGTH_MAX = 253

/** The name for a new set of the current template. */
export function newSetName({ metadata, spec, status }: Deployment): string {
  const suffix = `-${templateHash(spec.template, status.collisionCount)}`
  return metadata.name.slice(0, NAME_LENGTH_MAX - suffix.length) + suffix
}

/** The text of the Event and the condition for a refused {@link createSet}. */
export function creationFailure(name: string, message: string): string {
  return `Failed to create new replica set "${name}": ${message}`
}

/** Creates the set of the current template. */
export function createSet(rollout: DeploymentRollout, replicas: number): Write {
  const { deployment } = rollout
  const { template, selector, minReadySeconds } = deployment.spec
  const name = newSetName(deployment)
  const hash = { [TEMPLATE_HASH]: templateHash(template, deployment.status.collisionCount) }
  const labels = { ...template.metadata.labels, ...hash }
  const metadata = {
    namespace: deployment.metadata.namespace,
    name,
    labels,
    annotations: { ...currentAnnotations(rollout), ...sizeAnnotations(rollout) },
    ownerReferences: [controllerReference(deployment)],
  }
  const spec = {
    replicas,
    minReadySeconds,
    selector: { ...selector, matchLabels: { ...selector.matchLabels, ...hash } },
    template: { ...template, metadata: { ...template.metadata, labels } },
  }
  const onSuccess = scalingNotice(0, replicas)
  const onFailure = (message: string): KubeEventDraft =>
    warning('ReplicaSetCreateError', creationFailure(name, message))
  return create(ReplicaSet, { metadata, spec }, { onSuccess, onFailure })
}

/** Scales sets and keeps the current one in step with the Deployment. Sets shrink first. */
export function updateSets(rollout: DeploymentRollout, sizes: ReplicaSetSizes): readonly Write[] {
  const growthOf = (set: ReplicaSet): number =>
    (sizes.get(set) ?? set.spec.replicas) - set.spec.replicas
  return rollout.all
    .toSorted((a, b) => growthOf(a) - growthOf(b))
    .flatMap((set) => updateSet(rollout, set, sizes.get(set)))
}

/** Deletes the empty sets beyond `revisionHistoryLimit`, lowest revision first. */
export function pruneSets(
  { deployment, old }: DeploymentRollout,
  sizes: ReplicaSetSizes,
): readonly Write[] {
  const kept = old.filter((set) => !isDeleting(set))
  return kept
    .toSorted((a, b) => revisionOf(a) - revisionOf(b))
    .slice(0, Math.max(0, kept.length - deployment.spec.revisionHistoryLimit))
    .filter((set) => isEmpty(set) && !sizes.get(set))
    .map((set) => {
      const { resourceVersion } = set.metadata
      return remove(ReplicaSet, set, { preconditions: { resourceVersion } })
    })
}

function updateSet(
  rollout: DeploymentRollout,
  set: ReplicaSet,
  size: number | undefined,
): readonly Write[] {
  const isCurrent = set === rollout.current
  const replicas = size ?? set.spec.replicas
  const { minReadySeconds } = isCurrent ? rollout.deployment.spec : set.spec
  const wanted = {
    ...(isCurrent ? currentAnnotations(rollout) : {}),
    ...(size === undefined ? {} : sizeAnnotations(rollout)),
  }
  const isSameSpec = replicas === set.spec.replicas && minReadySeconds === set.spec.minReadySeconds
  if (isSameSpec && hasLabels(set.metadata.annotations, wanted)) return []
  const metadata = { ...set.metadata, annotations: { ...set.metadata.annotations, ...wanted } }
  const spec = { ...set.spec, replicas, minReadySeconds }
  const onSuccess = scalingNotice(set.spec.replicas, replicas)
  return [update(ReplicaSet, { ...set, metadata, spec }, { onSuccess })]
}

function scalingNotice(from: number, to: number): ((name: string) => KubeEventDraft) | undefined {
  if (from === to) return undefined
  const direction = to > from ? 'up' : 'down'
  return (name) =>
    normal('ScalingReplicaSet', `Scaled ${direction} replica set ${name} from ${from} to ${to}`)
}
