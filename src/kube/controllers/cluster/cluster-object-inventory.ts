import { errorText, type Timer } from '../../../base/index.ts'
import { groupVersion } from '../../api/kinds.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import type { SharedInformers, KubeComponentDeps } from '../../client/cache/informers.ts'
import {
  startMetadataInformer,
  type StoppableInformer,
} from '../../client/cache/metadata-informer.ts'
import {
  discoverResources,
  groupResource,
  type ApiDiscoveryResult,
} from '../../client/discovery.ts'
import { WorkQueue, type WorkQueueResult } from '../../client/runner/work-queue.ts'

/** Is told what an {@link ClusterObjectInventory} sees. */
export interface ObjectInventoryListener {
  onChange(resource: Resource, now: KubeObject | undefined, before: KubeObject | undefined): void
  /** The object is no longer followed, because its resource is not. It may still exist. */
  onForget?(object: KubeObject): void
  /** The set of resources changed, and their caches have loaded. */
  onSynced(): void
}

interface InventoriedResource extends StoppableInformer {
  readonly resource: Resource
}

/** Events are many, expire by themselves and own nothing. */
const IGNORED = new Set(['events.', 'events.events.k8s.io'])
/** The resources whose objects add or remove other resources. */
const SOURCES = new Set([
  'customresourcedefinitions.apiextensions.k8s.io',
  'apiservices.apiregistration.k8s.io',
])
/** How long an unresponsive extension API server may delay the others. */
const SYNC_MS = 30_000
/** kube-apiserver's discovery lags behind a change of a CRD, so it is read a second time. */
const DISCOVERY_LAG_MS = 2000

const shared = new WeakMap<SharedInformers, ClusterObjectInventory>()

/**
 * The objects of every resource. It uses the shared informers of the kinds that other controllers
 * cache anyway, and watches only the metadata of the rest.
 */
export class ClusterObjectInventory {
  readonly #deps: KubeComponentDeps
  readonly #followed = new Map<string, InventoriedResource>()
  readonly #listeners: ObjectInventoryListener[] = []
  readonly #discovery: WorkQueue
  #unavailable: readonly string[] = []
  #hasChanged = false
  #isDiscovered = false
  #loading = 0

  /** The inventory of a process. The first call starts it. */
  static of(deps: KubeComponentDeps): ClusterObjectInventory {
    return shared.getOrInsertComputed(deps.informers, () => new ClusterObjectInventory(deps))
  }

  private constructor(deps: KubeComponentDeps) {
    this.#deps = deps
    this.#discovery = new WorkQueue(() => this.#discover(), deps)
    this.#discovery.add('')
    this.#discovery.run(deps.signal)
  }

  /** Whether the caches of all known resources have loaded. */
  get isSynced(): boolean {
    return this.#isDiscovered && this.#loading === 0
  }

  /** The group versions whose server did not answer the last discovery. */
  get unavailable(): readonly string[] {
    return this.#unavailable
  }

  /** The followed resources whose server answered the last discovery. */
  get available(): readonly Resource[] {
    return [...this.#followed.values()]
      .map(({ resource }) => resource)
      .filter(({ apiVersion }) => !this.#unavailable.includes(apiVersion))
  }

  /** The resource of a kind, in whichever version is followed. */
  resourceOf(apiVersion: string, kind: string): Resource | undefined {
    const { group } = groupVersion(apiVersion)
    for (const { resource } of this.#followed.values()) {
      if (resource.kind === kind && groupVersion(resource.apiVersion).group === group)
        return resource
    }
    return undefined
  }

  /** A resource and its informer, by a name such as `secrets` or `deployments.apps`. */
  named(name: string): Omit<InventoriedResource, 'stop'> | undefined {
    return this.#followed.get(name.includes('.') ? name : `${name}.`)
  }

  /** The objects in a namespace, for each resource that has some. */
  contentsOf(namespace: string): ReadonlyMap<Resource, readonly KubeObject[]> {
    const contents = new Map<Resource, readonly KubeObject[]>()
    for (const { resource, informer } of this.#followed.values()) {
      const objects = resource.isNamespaced ? informer.cache.list(namespace) : []
      if (objects.length > 0) contents.set(resource, objects)
    }
    return contents
  }

  /** Reports each cached object as new, and then each change. */
  listen(listener: ObjectInventoryListener): void {
    this.#listeners.push(listener)
    for (const { resource, informer } of this.#followed.values()) {
      for (const object of informer.cache.list()) listener.onChange(resource, object, undefined)
    }
  }

  async #discover(): Promise<WorkQueueResult> {
    const againInMs = this.#hasChanged ? DISCOVERY_LAG_MS : undefined
    this.#hasChanged = false
    try {
      const discovered = await discoverResources(this.#deps.client.api)
      this.#follow(discovered)
      return { hasFailed: discovered.unavailable.length > 0, againInMs }
    } catch (error) {
      this.#deps.log.debug('discovery failed; retrying', { error: errorText(error) })
      return { hasFailed: true }
    }
  }

  #follow({ resources, unavailable }: ApiDiscoveryResult): void {
    const wanted = new Map(resources.map((resource) => [groupResource(resource), resource]))
    for (const name of IGNORED) wanted.delete(name)
    const isRecovered = this.#unavailable.some((version) => !unavailable.includes(version))
    this.#unavailable = unavailable
    for (const [name, { resource, informer, stop }] of this.#followed) {
      const isServed = wanted.get(name)?.apiVersion === resource.apiVersion
      if (isServed || unavailable.includes(resource.apiVersion)) continue
      stop()
      this.#followed.delete(name)
      for (const object of informer.cache.list()) {
        for (const listener of this.#listeners) listener.onForget?.(object)
      }
    }
    const added = [...wanted]
      .filter(([name]) => !this.#followed.has(name))
      .map(([name, resource]) => this.#start(name, resource))
    this.#isDiscovered = true
    if (added.length > 0 || isRecovered) void this.#awaitCaches(added)
  }

  #start(name: string, resource: Resource): Promise<void> {
    const running = this.#deps.informers.running(resource)
    const own = running === undefined ? startMetadataInformer(resource, this.#deps) : undefined
    const informer = own?.informer ?? this.#deps.informers.of(resource)
    const unsubscribe = informer.subscribe((now, before) => {
      if (SOURCES.has(name)) {
        this.#hasChanged = true
        this.#discovery.add('')
      }
      for (const listener of this.#listeners) listener.onChange(resource, now, before)
    })
    const stop = (): void => {
      unsubscribe()
      own?.stop()
    }
    this.#followed.set(name, { resource, informer, stop })
    return informer.synced
  }

  async #awaitCaches(synced: readonly Promise<void>[]): Promise<void> {
    let timer: Timer | undefined
    const late = new Promise<void>((resolve) => {
      timer = this.#deps.clock.after(SYNC_MS, resolve)
    })
    this.#loading++
    await Promise.race([Promise.all(synced), late])
    timer?.cancel()
    if (--this.#loading === 0) for (const listener of this.#listeners) listener.onSynced()
  }
}
