import type { OwnerReference } from '../../api/generated/meta.ts'
import { isDeleting, keyOf, type KubeObject } from '../../api/objects/resource.ts'
import type { Controller, ReconcilePlan } from '../../client/runner/controller.ts'
import { patch, remove, task, type Write } from '../../client/runner/writes.ts'
import { hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'
import type { OwnerGraph, GarbageCollectorVertex } from './owner-graph.ts'
import { GarbageCollectorView } from './garbage-collector-view.ts'

const FOREGROUND = 'foregroundDeletion'
const ORPHAN = 'orphan'
/** An owner that exists but is not cached may be deleted before any watch has reported it. */
const UNSEEN_OWNER_MS = 30_000

/**
 * Deletes objects whose owners are all gone, and carries out foreground and orphan deletion. Its
 * keys are uids. An owner counts as gone only if its deletion was seen or the API server says so,
 * and each write fails if the dependent changed since it was cached.
 */
export const garbageCollector: Controller = {
  name: 'garbage-collector-controller',
  concurrency: 32,
  watches: [],
  source: (deps, wake) => new GarbageCollectorView(deps, wake),
  plan(uid, { observed, now }) {
    const ownership = observed as GarbageCollectorView
    const vertex = ownership.graph.get(uid)
    if (vertex === undefined || !ownership.inventory.isSynced) return {}
    if (!isDeleting(vertex.object)) return planDependent(vertex, ownership, now)
    if (hasFinalizer(vertex.object, ORPHAN)) return planOrphaning(vertex, ownership)
    if (!hasFinalizer(vertex.object, FOREGROUND) || isBlocked(uid, ownership.graph)) return {}
    return { writes: [removeFinalizer(vertex.resource, vertex.object, FOREGROUND)] }
  },
}

function planDependent(
  vertex: GarbageCollectorVertex,
  ownership: GarbageCollectorView,
  now: number,
): ReconcilePlan {
  const { graph } = ownership
  const { namespace, ownerReferences: references = [] } = vertex.object.metadata
  const kept = references.filter((reference) => {
    const owner = graph.get(reference.uid)
    return owner === undefined ? !graph.isGone(reference, namespace) : !isWaiting(owner.object)
  })
  if (kept.length === 0) return references.length === 0 ? {} : planCollection(vertex, graph)
  if (kept.length < references.length) return { writes: [setOwners(vertex, kept)] }
  const lookups = kept
    .filter(({ uid }) => graph.get(uid) === undefined)
    .flatMap((reference) => lookUp(reference, namespace, ownership))
  return lookups.length === 0 ? {} : { writes: [lookups], wakeAt: now + UNSEEN_OWNER_MS }
}

/** An owner that cannot be looked up is taken to exist. */
function lookUp(
  reference: OwnerReference,
  namespace: string | undefined,
  ownership: GarbageCollectorView,
): readonly Write[] {
  const { apiVersion, kind, name } = reference
  const resource = ownership.inventory.resourceOf(apiVersion, kind)
  // A cluster-scoped object cannot name the namespace of a namespaced owner.
  if (resource === undefined || (resource.isNamespaced && namespace === undefined)) return []
  const ask = (): Promise<void> => ownership.lookUp(resource, reference, namespace)
  return [task(`look up the owner ${kind} ${name}`, ask)]
}

/** Deletes an object whose owners are all gone or waiting for it. */
function planCollection(vertex: GarbageCollectorVertex, graph: OwnerGraph): ReconcilePlan {
  const { resource, object } = vertex
  const { uid, resourceVersion, ownerReferences: references = [] } = object.metadata
  const dependents = [...graph.dependentsOf(uid)]
  const isAwaited = references.some((reference) => graph.get(reference.uid) !== undefined)
  const cascades = isAwaited && dependents.length > 0
  // A dependent that waits already may be an owner too, and then each would wait for the other.
  const mayBeRing = cascades && dependents.some((dependent) => isWaiting(dependent.object))
  if (mayBeRing && references.some(({ blockOwnerDeletion }) => blockOwnerDeletion === true)) {
    const unblocked = references.map((one) => ({ ...one, blockOwnerDeletion: false }))
    return { writes: [setOwners(vertex, unblocked)] }
  }
  const propagationPolicy = cascades ? 'Foreground' : statedPolicy(object)
  const preconditions = { resourceVersion }
  return { writes: [remove(resource, object, { propagationPolicy, preconditions })] }
}

function statedPolicy(object: KubeObject): 'Orphan' | 'Foreground' | 'Background' {
  if (hasFinalizer(object, ORPHAN)) return 'Orphan'
  return hasFinalizer(object, FOREGROUND) ? 'Foreground' : 'Background'
}

/**
 * Releases the dependents and then the owner. A dependent that the caches do not show yet would be
 * collected once its owner is gone, so a live scan looks for more.
 */
function planOrphaning(
  { resource, object }: GarbageCollectorVertex,
  ownership: GarbageCollectorView,
): ReconcilePlan {
  const { uid, namespace } = object.metadata
  const othersOf = ({ object: { metadata } }: GarbageCollectorVertex): readonly OwnerReference[] =>
    metadata.ownerReferences?.filter((reference) => reference.uid !== uid) ?? []
  const cached = [...ownership.graph.dependentsOf(uid)].map((one) => setOwners(one, othersOf(one)))
  const uncached = task(`orphan the dependents of ${keyOf(object.metadata)}`, async (client) => {
    for (const found of await ownership.scan(namespace)) {
      const { metadata } = found.object
      const ownerReferences = othersOf(found)
      if (ownerReferences.length === metadata.ownerReferences?.length) continue
      const { resourceVersion } = metadata
      await client.patch(found.resource, metadata, {
        metadata: { resourceVersion, ownerReferences },
      })
    }
  })
  return { writes: [cached, uncached, removeFinalizer(resource, object, ORPHAN)] }
}

function isBlocked(uid: string, graph: OwnerGraph): boolean {
  const blocks = (reference: OwnerReference): boolean =>
    reference.uid === uid && reference.blockOwnerDeletion === true
  for (const { object } of graph.dependentsOf(uid)) {
    if (object.metadata.ownerReferences?.some(blocks) === true) return true
  }
  return false
}

/** Whether an object is being deleted in the foreground, and so waits for its dependents. */
function isWaiting(object: KubeObject): boolean {
  return isDeleting(object) && hasFinalizer(object, FOREGROUND)
}

function setOwners(
  { resource, object }: GarbageCollectorVertex,
  references: readonly OwnerReference[],
): Write {
  const { resourceVersion } = object.metadata
  const ownerReferences = references.length === 0 ? null : references
  return patch(resource, object, { metadata: { resourceVersion, ownerReferences } })
}
