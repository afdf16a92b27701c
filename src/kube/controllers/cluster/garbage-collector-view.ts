import type { OwnerReference } from '../../api/generated/meta.ts'
import type { Resource } from '../../api/objects/resource.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import { hasStatus, type KubeClient } from '../../client/kube-client.ts'
import { ClusterObjectInventory } from './cluster-object-inventory.ts'
import { OwnerGraph, placeOf, type GarbageCollectorVertex } from './owner-graph.ts'

/** What the garbage collector observes: the owner graph, and live reads where that may be stale. */
export class GarbageCollectorView {
  readonly graph: OwnerGraph = new OwnerGraph()
  readonly inventory: ClusterObjectInventory
  readonly #client: KubeClient
  readonly #wake: (uids: readonly string[]) => void
  readonly #lookups = new Map<string, Promise<void>>()
  /** The scans that have not started yet, by namespace. */
  readonly #nextScans = new Map<string, Promise<readonly GarbageCollectorVertex[]>>()
  #lastScan: Promise<unknown> = Promise.resolve()

  constructor(deps: KubeComponentDeps, wake: (uid: string) => void) {
    const { graph } = this
    this.#client = deps.client
    this.#wake = (uids) => uids.forEach((uid) => wake(uid))
    this.inventory = ClusterObjectInventory.of(deps)
    this.inventory.listen({
      onChange: (resource, now, before) => {
        const old = before?.metadata.uid
        if (old !== undefined && old !== now?.metadata.uid) this.#wake(graph.delete(old))
        if (now !== undefined) this.#wake(graph.set(resource, now))
      },
      onForget: ({ metadata }) => this.#wake(graph.forget(metadata.uid)),
      onSynced: () => this.#wake(graph.candidates()),
    })
  }

  /** Asks for an owner that is not cached, and notes if it is missing. Callers share a request. */
  lookUp(resource: Resource, owner: OwnerReference, namespace: string | undefined): Promise<void> {
    const place = placeOf(owner, namespace)
    const ask = async (): Promise<void> => {
      try {
        const live = await this.#client.get(resource, { namespace, name: owner.name })
        if (live?.metadata.uid !== owner.uid) this.#wake(this.graph.noteMissing(owner, namespace))
      } finally {
        this.#lookups.delete(place)
      }
    }
    const lookup = this.#lookups.get(place) ?? ask()
    this.#lookups.set(place, lookup)
    return lookup
  }

  /**
   * Reads the objects that have owners, in a namespace or else everywhere. A scan in progress may
   * predate the call, so callers share the next one.
   */
  scan(namespace = ''): Promise<readonly GarbageCollectorVertex[]> {
    const waiting = this.#nextScans.get(namespace)
    if (waiting !== undefined) return waiting
    const scan = this.#lastScan.then(async () => {
      this.#nextScans.delete(namespace)
      const resources = this.inventory.available.filter((one) => one.isNamespaced || !namespace)
      return (await Promise.all(resources.map((one) => this.#owned(one, namespace)))).flat()
    })
    this.#nextScans.set(namespace, scan)
    this.#lastScan = scan.catch(() => undefined)
    return scan
  }

  async #owned(resource: Resource, namespace: string): Promise<readonly GarbageCollectorVertex[]> {
    const { items } = await this.#client.list(resource, { namespace }).catch((error: unknown) => {
      if (hasStatus(error, 404)) return { items: [] }
      throw error
    })
    return items
      .filter(({ metadata }) => metadata.ownerReferences !== undefined)
      .map((object) => ({ resource, object }))
  }
}
