// Why an object whose deletion has begun is still there.
import type { CustomResourceDefinition } from '../../../api/generated/apiextensions.ts'
import {
  Event,
  Namespace,
  Node,
  PersistentVolumeClaim,
  Pod,
  type PersistentVolume,
} from '../../../api/generated/core.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { isDeleting, keyOf, type KubeObject } from '../../../api/objects/resource.ts'
import { claimNamesOf } from '../../../api/objects/volumes.ts'
import { kubectl, noting, on } from '../commands.ts'
import { firstOf, type DiagnosisClusterView } from '../evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  nameOf,
  ofNode,
  someOf,
  via,
  worstOf,
  type TracedFinding,
} from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { outageOf } from './node.ts'

/** Owners may refer to each other in a circle, so a search remembers what it has passed. */
interface StuckDeletionSearchState {
  readonly evidence: DiagnosisClusterView
  readonly passed: readonly string[]
}

/** The finalizers of Kubernetes' own controllers, each with what it waits for. */
const FINALIZERS = new Map<
  string,
  (object: KubeObject, search: StuckDeletionSearchState) => TracedFinding | undefined
>([
  ['kubernetes.io/pvc-protection', claimInUse],
  ['kubernetes.io/pv-protection', volumeInUse],
  ['foregroundDeletion', dependents],
  ['customresourcecleanup.apiextensions.k8s.io', instances],
])

/** What the deletion of an object of any kind waits for. */
export function deletionFinding(object: KubeObject, evidence: DiagnosisClusterView): TracedFinding {
  return follow(object, { evidence, passed: [] })
}

function follow(object: KubeObject, { evidence, passed }: StuckDeletionSearchState): TracedFinding {
  const { uid, name, finalizers = [], deletionTimestamp: since } = object.metadata
  const search = { evidence, passed: [...passed, uid] }
  const isCore = (kind: string): boolean => object.apiVersion === 'v1' && object.kind === kind
  const checks = [
    () => (isCore(Pod.kind) ? stopping(object as Pod, evidence) : undefined),
    () => (isCore(Namespace.kind) ? contents(object as Namespace, search) : undefined),
    ...finalizers.map((one) => () => (FINALIZERS.get(one) ?? heldBy(one))(object, search)),
  ]
  const finding: TracedFinding =
    worstOf(checks, (check) => evidence.ifReadable(check)) ??
    findingOf(IN_PROGRESS, `The deletion of ${name} is under way.`, {
      look: on(object, 'describe'),
    })
  return via(`${nameOf(object)} is being deleted`, { ...finding, since })
}

/** The first of some objects whose own deletion hangs. */
function remaining(
  objects: readonly KubeObject[],
  search: StuckDeletionSearchState,
): TracedFinding | undefined {
  const hanging = objects.filter((one) => {
    return isDeleting(one) && !search.passed.includes(one.metadata.uid)
  })
  return worstOf(hanging, (one) => follow(one, search))
}

function heldBy(finalizer: string): (object: KubeObject) => TracedFinding {
  return (object) => {
    const { managedFields = [] } = object.metadata
    const field = JSON.stringify(`v:${JSON.stringify(finalizer)}`)
    const owner = managedFields.find(({ fieldsV1 }) => JSON.stringify(fieldsV1)?.includes(field))

    return findingOf(
      'FinalizerRemains',
      `No controller has removed the finalizer ${finalizer} from ${nameOf(object)}.`,
      { chain: owner && [`the field manager "${owner.manager}" added the finalizer`] },
    )
  }
}

function stopping(pod: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const { nodeName: name } = pod.spec
  const { deletionGracePeriodSeconds: seconds, deletionTimestamp = '' } = pod.metadata
  // The node sets the period to 0 when the containers have ended.
  if (name === undefined || !seconds) return undefined
  const node = evidence.ifReadable(() => evidence.get(Node, { name }))
  const outage = node && outageOf(node)
  if (outage !== undefined) {
    const link = 'only the node can confirm that the pod has stopped'
    const remedy = `Start the node again. If its machine is off for good, delete the pod with --force; while the machine runs, that may leave two copies of the pod.`
    return via(link, { ...outage, remedy })
  }
  if (evidence.now < Date.parse(deletionTimestamp)) {
    const message = `The pod's containers are stopping, with a grace period of ${seconds} s.`
    return findingOf(IN_PROGRESS, message)
  }
  const message = `The node ${name} has not stopped the pod within its grace period.`
  return findingOf('PodNotStopped', message, { subject: ofNode(name), look: on(pod, 'describe') })
}

function claimInUse(
  { metadata }: KubeObject,
  search: StuckDeletionSearchState,
): TracedFinding | undefined {
  const users = search.evidence
    .list(Pod, metadata.namespace)
    .filter((pod) => pod.spec.nodeName !== undefined && claimNamesOf(pod).includes(metadata.name))
  const names = users.filter((pod) => !isDeleting(pod)).map((pod) => pod.metadata.name)
  if (names.length === 0) return remaining(users, search)
  return findingOf(
    'ClaimInUse',
    `The pod ${someOf(names)} still uses the claim ${metadata.name}.`,
    {
      fix: fixOf(
        'deleteClaimUsers',
        noting(
          kubectl(metadata.namespace, 'delete', 'pod', ...names),
          `The deletion of the claim then completes. That deletes its data, unless the volume's reclaim policy is Retain.`,
        ),
      ),
    },
  )
}

function volumeInUse(
  volume: KubeObject,
  search: StuckDeletionSearchState,
): TracedFinding | undefined {
  const { claimRef, persistentVolumeReclaimPolicy: policy } = (volume as PersistentVolume).spec
  const { namespace, name = '', uid } = claimRef ?? {}
  const claim = search.evidence.get(PersistentVolumeClaim, { namespace, name })
  if (claim === undefined || claim.metadata.uid !== uid) return undefined
  if (isDeleting(claim)) return remaining([claim], search)
  const message = `The volume is still bound to the claim ${keyOf(claim.metadata)}.`
  const fate = policy === 'Retain' ? 'keep' : 'delete'
  return findingOf('VolumeInUse', message, {
    chain: [`its reclaim policy is ${policy}, so the deletion of the claim would ${fate} the data`],
    look: on(claim, 'describe'),
  })
}

function dependents(
  { metadata }: KubeObject,
  search: StuckDeletionSearchState,
): TracedFinding | undefined {
  const blocks = (object: KubeObject): boolean =>
    object.metadata.ownerReferences?.some((one) => {
      return one.uid === metadata.uid && one.blockOwnerDeletion
    }) === true
  return amongAllKinds(metadata.namespace, blocks, search)
}

function instances(
  object: KubeObject,
  search: StuckDeletionSearchState,
): TracedFinding | undefined {
  const { group, names, scope, versions } = (object as CustomResourceDefinition).spec
  const apiVersion = `${group}/${versions.find(({ served }) => served)?.name}`
  const { kind, plural } = names
  const resource = { apiVersion, kind, plural, isNamespaced: scope === 'Namespaced' }
  return remaining(search.evidence.list(resource), search)
}

function contents(
  namespace: Namespace,
  search: StuckDeletionSearchState,
): TracedFinding | undefined {
  const { evidence } = search
  return firstOf<TracedFinding>(evidence, [
    () => amongAllKinds(namespace.metadata.name, () => true, search),
    () => {
      const [version] = evidence.discover().unavailable
      if (version === undefined) return undefined
      return findingOf(
        'ApiUnavailable',
        `The API ${version} does not answer, so its objects cannot be deleted.`,
      )
    },
    () => {
      const foreign = namespace.spec.finalizers?.find((one) => one !== 'kubernetes')
      const message = `No controller has removed the finalizer ${foreign} from the namespace's spec.`
      return foreign === undefined ? undefined : findingOf('FinalizerRemains', message)
    },
    () => {
      const failure = conditionOf(namespace.status.conditions, 'NamespaceDeletionContentFailure')
      if (failure?.status !== 'True') return undefined
      return findingOf('ContentRemains', `The namespace cannot be emptied: ${failure.message}`)
    },
  ])
}

/** Searches the objects of a namespace, or of the whole cluster, kind by kind. */
function amongAllKinds(
  namespace: string | undefined,
  matters: (object: KubeObject) => boolean,
  search: StuckDeletionSearchState,
): TracedFinding | undefined {
  const { evidence } = search
  const resources = evidence
    .discover()
    .resources.filter(({ isNamespaced }) => isNamespaced || namespace === undefined)
    .filter(({ kind }) => kind !== Event.kind)
  return worstOf(resources, (resource) =>
    evidence.ifReadable(() =>
      remaining(evidence.list(resource, namespace).filter(matters), search),
    ),
  )
}
