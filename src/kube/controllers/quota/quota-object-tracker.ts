import { PersistentVolumeClaim, Pod, ResourceQuota, Service } from '../../api/generated/core.ts'
import { keyOf, type KubeObject, type Resource } from '../../api/objects/resource.ts'
import { isSameList } from '../../api/quota/resource-list.ts'
import {
  namesLimiting,
  RESOURCE_CLAIMS,
  resourceLimitedBy,
  usageIn,
} from '../../api/quota/usage.ts'
import type { Informer } from '../../client/cache/informer.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import { groupResource } from '../../client/discovery.ts'
import { ClusterObjectInventory } from '../cluster/cluster-object-inventory.ts'

/** A resource that quotas count, and the informer of its objects. */
export interface QuotaTrackedResource {
  readonly resource: Resource
  readonly informer: Pick<Informer<KubeObject>, 'cache' | 'hasReached'>
}

/** The resources whose usage depends on more than metadata. */
const WHOLE: ReadonlyMap<string, Resource> = new Map<string, Resource>([
  ['pods', Pod],
  ['services', Service],
  ['persistentvolumeclaims', PersistentVolumeClaim],
  [
    RESOURCE_CLAIMS,
    {
      apiVersion: 'resource.k8s.io/v1',
      kind: 'ResourceClaim',
      plural: 'resourceclaims',
      isNamespaced: true,
    },
  ],
])

/** The resources that a quota limits, each once. */
export function limitedResources({ spec }: ResourceQuota): readonly string[] {
  return [...new Set(Object.keys(spec.hard ?? {}).flatMap((name) => resourceLimitedBy(name) ?? []))]
}

/** The objects that quotas count. It follows a resource only once some quota limits it. */
export class QuotaObjectTracker {
  readonly #deps: KubeComponentDeps
  readonly #wake: (key: string) => void
  readonly #quotas: Informer<ResourceQuota>
  readonly #whole = new Map<string, QuotaTrackedResource>()
  #inventory: ClusterObjectInventory | undefined

  constructor(deps: KubeComponentDeps, wake: (key: string) => void) {
    this.#deps = deps
    this.#wake = wake
    this.#quotas = deps.informers.of(ResourceQuota)
    this.#quotas.subscribe((quota) => {
      if (quota !== undefined) for (const name of limitedResources(quota)) this.#follow(name)
    })
  }

  /** Whether a resource that is not tracked may still turn out to be served. */
  get isDiscovering(): boolean {
    return this.#inventory?.isSynced === false
  }

  /** Undefined if no namespaced resource has this name, such as `deployments.apps`. */
  tracked(name: string): QuotaTrackedResource | undefined {
    const found = this.#whole.get(name) ?? this.#inventory?.named(name)
    return found?.resource.isNamespaced === true ? found : undefined
  }

  #follow(name: string): void {
    const resource = WHOLE.get(name)
    if (resource === undefined) return this.#followInventory()
    if (this.#whole.has(name)) return
    const informer = this.#deps.informers.of(resource)
    this.#whole.set(name, { resource, informer })
    informer.subscribe((now, before) => this.#onChange(name, now, before))
  }

  #followInventory(): void {
    if (this.#inventory !== undefined) return
    this.#inventory = ClusterObjectInventory.of(this.#deps)
    this.#inventory.listen({
      onChange: (resource, now, before) => {
        if (now !== undefined && before !== undefined) return
        const name = groupResource(resource).replace(/\.$/, '')
        if (!WHOLE.has(name)) this.#onChange(name, now, before)
      },
      onSynced: () => {
        for (const { metadata } of this.#quotas.cache.list()) this.#wake(keyOf(metadata))
      },
    })
  }

  #onChange(name: string, now: KubeObject | undefined, before: KubeObject | undefined): void {
    const namespace = (now ?? before)?.metadata.namespace ?? ''
    const time = this.#deps.clock.wallTime()
    for (const { metadata, spec } of this.#quotas.cache.list(namespace)) {
      if (namesLimiting(spec.hard, name).length === 0) continue
      // A deletion sets the time at which a pod stops counting, which only a plan can wait for.
      const isSame =
        now?.metadata.deletionTimestamp === undefined &&
        before?.metadata.deletionTimestamp === undefined &&
        isSameList(usageIn(spec, name, now, time), usageIn(spec, name, before, time))
      if (!isSame) this.#wake(keyOf(metadata))
    }
  }
}
