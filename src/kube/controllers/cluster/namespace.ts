import { Namespace } from '../../api/generated/core.ts'
import { withCondition } from '../../api/objects/conditions.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import { defineController, type Controller } from '../../client/runner/controller.ts'
import { task } from '../../client/runner/writes.ts'
import { emptyNamespace, isOursToEmpty, isPods } from './empty-namespace.ts'
import { ClusterObjectInventory } from './cluster-object-inventory.ts'
import { deletionConditions } from './namespace-conditions.ts'

/** No event reports the end of an object that the inventory does not follow, such as an Event. */
const UNFOLLOWED_MS = 30_000

/** Deletes the contents of a terminating namespace, pods first, and then removes its finalizer. */
export const namespaceController: Controller = defineController<
  Namespace,
  never,
  ClusterObjectInventory
>({
  name: 'namespace-controller',
  for: Namespace,
  // A status with a new failure must not cut the back-off short.
  wakesOn: (now, before) => isDeleting(now) && !isSame(deletionOf(now), deletionOf(before)),
  minIntervalMs: 100,
  source: watchContents,
  plan(namespace, { observed: inventory, now, failed }) {
    if (!isOursToEmpty(namespace)) return {}
    const { name } = namespace.metadata
    const contents = inventory.contentsOf(name)
    const pods = [...contents].find(([resource]) => isPods(resource))?.[1]
    const blocking = pods ?? [...contents.values()].flat()
    const isWaiting = blocking.length > 0 && blocking.every(isDeleting)
    const { unavailable } = inventory
    const hasFailed = failed?.write.verb === 'task'
    const failure = hasFailed && !isWaiting && unavailable.length === 0 ? failed.message : undefined
    let { conditions } = namespace.status
    for (const one of deletionConditions({ contents, unavailable, failure })) {
      conditions = withCondition(conditions, one, now)
    }
    const status = { ...namespace.status, conditions }
    if (isWaiting) return { status }
    const empty = task(`empty the namespace ${name}`, (client) => emptyNamespace(client, namespace))
    // A namespace that goes at once needs no conditions.
    const isShown = namespace.status.conditions !== undefined
    const isStuck = hasFailed || unavailable.length > 0
    return {
      writes: [empty],
      status: isStuck || isShown ? status : undefined,
      wakeAt: now + UNFOLLOWED_MS,
    }
  },
})

function deletionOf(namespace: Namespace | undefined): unknown {
  return namespace && [namespace.metadata.uid, isDeleting(namespace), namespace.spec]
}

function watchContents(
  deps: KubeComponentDeps,
  wake: (name: string) => void,
): ClusterObjectInventory {
  const { cache } = deps.informers.of(Namespace)
  const wakeIfDeleting = (namespace: Namespace | undefined): void => {
    if (namespace !== undefined && isDeleting(namespace)) wake(namespace.metadata.name)
  }
  const inventory = ClusterObjectInventory.of(deps)
  inventory.listen({
    onChange: (_, now, before) =>
      wakeIfDeleting(cache.get((now ?? before)?.metadata.namespace ?? '')),
    onSynced: () => cache.list().forEach(wakeIfDeleting),
  })
  return inventory
}
