import { sleep } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { finalizersOf, metadataOf, nameOf, uidOf } from '../api/metadata.ts'
import { ApiRefusal } from '../client/api-client.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { discoverResources, resourceUrl, type Resource } from '../client/discovery.ts'
import { WorkQueue } from '../client/work-queue.ts'
import { textIn } from '../api/json.ts'

/** A cached object with its resource. */
interface Known {
  readonly resource: Resource
  readonly object: JsonObject
}

interface Owner {
  readonly uid: string
  readonly isBlocking: boolean
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
}

/** `waits`: the owner is being deleted in the foreground, and waits for its dependents. */
type OwnerState = 'stays' | 'gone' | 'waits'

/** The resources whose objects add or remove other resources. */
const RESOURCE_SOURCES = [
  '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
  '/apis/apiregistration.k8s.io/v1/apiservices',
]
/** How long an unresponsive extension API server may delay collection. */
const SYNC_MS = 30_000

/** Deletes objects whose owners are all gone, and implements foreground and orphan deletion. */
export class GarbageCollector {
  readonly #world: InformerWorld
  readonly #known = new Map<string, Known>()
  /** The uids of dependents, by the owner's uid. */
  readonly #owned = new Map<string, Set<string>>()
  readonly #queue: WorkQueue
  readonly #followed = new Map<string, AbortController>()
  #resources: readonly Resource[] = []
  /**
   * Work waits for the caches. Otherwise an owner could be released before its dependents are seen.
   */
  #synced: Promise<unknown> = new Promise(() => {})

  constructor(world: InformerWorld) {
    this.#world = world
    this.#queue = new WorkQueue((uid) => this.#reconcile(uid), world)
  }

  /** Resolves when the signal aborts. */
  async run(): Promise<void> {
    const discovery = new WorkQueue(() => this.#discover(), this.#world)
    discovery.add('')
    const onChange = (): void => discovery.add('')
    const informers = RESOURCE_SOURCES.map((path) => {
      return new Informer(path, onChange, this.#world, { metadataOnly: true }).run()
    })
    await Promise.all(informers)
  }

  async #discover(): Promise<void> {
    const { signal, clock, api } = this.#world
    const { resources, unavailable } = await discoverResources(api)
    const kept = this.#resources.filter(({ apiVersion }) => unavailable.includes(apiVersion))
    this.#resources = [...resources, ...kept]
    const urls = new Set(this.#resources.map((resource) => resourceUrl(resource)))
    for (const [url, following] of this.#followed) {
      if (urls.has(url)) continue
      following.abort()
      this.#followed.delete(url)
    }
    const begun = this.#followed.size === 0 ? [] : [this.#synced]
    for (const resource of this.#resources) {
      const url = resourceUrl(resource)
      if (this.#followed.has(url)) continue
      const following = new AbortController()
      this.#followed.set(url, following)
      const informer = new Informer(
        url,
        (now, before) => this.#note(resource, now, before),
        { ...this.#world, signal: AbortSignal.any([signal, following.signal]) },
        { metadataOnly: true },
      )
      void informer.run()
      begun.push(informer.synced)
    }
    const late = sleep(clock, SYNC_MS, signal).catch(() => undefined)
    this.#synced = Promise.race([Promise.all(begun), late])
  }

  #note(resource: Resource, now: JsonObject | undefined, before: JsonObject | undefined): void {
    const uid = uidOf(now ?? before ?? {})
    for (const owner of ownersOf(before)) this.#disown(owner.uid, uid)
    for (const owner of ownersOf(now)) {
      const owned = this.#owned.get(owner.uid) ?? new Set()
      this.#owned.set(owner.uid, owned.add(uid))
    }
    if (now === undefined) this.#known.delete(uid)
    else this.#known.set(uid, { resource, object: now })
    if (now === undefined || isTerminating(now))
      for (const one of this.#ownedBy(uid)) this.#queue.add(one)
    // Its owners may be waiting for its deletion.
    for (const owner of [...ownersOf(now), ...ownersOf(before)]) this.#queue.add(owner.uid)
    if (now !== undefined) this.#queue.add(uid)
  }

  #disown(owner: string, uid: string): void {
    const owned = this.#owned.get(owner)
    owned?.delete(uid)
    if (owned?.size === 0) this.#owned.delete(owner)
  }

  #ownedBy(uid: string): readonly string[] {
    return [...(this.#owned.get(uid) ?? [])]
  }

  async #reconcile(uid: string): Promise<void> {
    await this.#synced
    if (this.#world.signal.aborted) return
    const known = this.#known.get(uid)
    if (known === undefined) return
    const { object, resource } = known
    const finalizers = finalizersOf(object)
    if (isTerminating(object)) {
      if (finalizers.includes('orphan')) return this.#orphan(uid, known)
      if (finalizers.includes('foregroundDeletion')) return this.#endForeground(uid, known)
      return
    }
    const owners = ownersOf(object)
    if (owners.length === 0) return
    const states = await Promise.all(owners.map((owner) => this.#stateOf(known, owner)))
    if (states.includes('stays')) {
      const left = referencesOf(object).filter((_, at) => states[at] === 'stays')
      if (left.length < owners.length) await this.#setOwners(resource, object, left)
      return
    }
    // Foreground deletion cascades to a dependent that has dependents itself.
    const passesOn = states.includes('waits') && this.#ownedBy(uid).length > 0
    const policy = passesOn ? 'Foreground' : 'Background'
    await this.#delete(known, finalizers.includes('orphan') ? 'Orphan' : policy)
  }

  /** An owner that is not cached may just be new, so the API is asked before it counts as gone. */
  async #stateOf({ object }: Known, owner: Owner): Promise<OwnerState> {
    const known = this.#known.get(owner.uid)?.object
    if (known !== undefined) {
      const waits = isTerminating(known) && finalizersOf(known).includes('foregroundDeletion')
      return waits ? 'waits' : 'stays'
    }
    const { apiVersion, kind, name, uid } = owner
    const group = (version: string): string => version.split('/').slice(0, -1).join()
    const resource = this.#resources.find((one) => {
      return one.kind === kind && group(one.apiVersion) === group(apiVersion)
    })
    if (resource === undefined) return 'stays'
    const namespace = resource.isNamespaced ? textIn(metadataOf(object), 'namespace') : ''
    // A cluster-scoped object cannot name the namespace of a namespaced owner.
    if (resource.isNamespaced && namespace === '') return 'stays'
    try {
      const found = await this.#world.api.call('GET', resourceUrl(resource, namespace, name))
      return uidOf(found) === uid ? 'stays' : 'gone'
    } catch (error) {
      if (error instanceof ApiRefusal && error.code === 'NotFound') return 'gone'
      throw error
    }
  }

  async #delete({ resource, object }: Known, propagationPolicy: string): Promise<void> {
    const { resourceVersion = '' } = metadataOf(object)
    // The preconditions fail if the object was adopted or orphaned meanwhile.
    const preconditions = { uid: uidOf(object), resourceVersion }
    const options = { kind: 'DeleteOptions', apiVersion: 'v1', propagationPolicy, preconditions }
    await this.#ignoringGone(this.#world.api.call('DELETE', urlOf(resource, object), options))
  }

  async #endForeground(uid: string, known: Known): Promise<void> {
    const blocking = this.#ownedBy(uid).filter((one) => {
      const { object } = this.#known.get(one) ?? {}
      return ownersOf(object).some((owner) => owner.uid === uid && owner.isBlocking)
    })
    if (blocking.length > 0) for (const one of blocking) this.#queue.add(one)
    else await this.#dropFinalizer(known, 'foregroundDeletion')
  }

  async #orphan(uid: string, known: Known): Promise<void> {
    for (const one of this.#ownedBy(uid)) {
      const { resource, object } = this.#known.get(one) ?? known
      const left = referencesOf(object).filter((reference) => reference['uid'] !== uid)
      await this.#setOwners(resource, object, left)
    }
    await this.#dropFinalizer(known, 'orphan')
  }

  #setOwners(resource: Resource, object: JsonObject, left: readonly JsonObject[]): Promise<void> {
    const { resourceVersion = '' } = metadataOf(object)
    const ownerReferences = left.length === 0 ? null : left
    // The resourceVersion guards against an owner that was added meanwhile.
    return this.#patch(resource, object, { metadata: { resourceVersion, ownerReferences } })
  }

  #dropFinalizer({ resource, object }: Known, finalizer: string): Promise<void> {
    const left = finalizersOf(object).filter((one) => one !== finalizer)
    const { resourceVersion = '' } = metadataOf(object)
    const metadata = { resourceVersion, finalizers: left.length === 0 ? null : left }
    return this.#patch(resource, object, { metadata })
  }

  #patch(resource: Resource, object: JsonObject, patch: JsonObject): Promise<void> {
    const { api } = this.#world
    return this.#ignoringGone(api.call('PATCH', urlOf(resource, object), patch, 'merge-patch+json'))
  }

  async #ignoringGone(call: Promise<unknown>): Promise<void> {
    await call.catch((error: unknown) => {
      if (!(error instanceof ApiRefusal) || error.code !== 'NotFound') throw error
    })
  }
}

function urlOf(resource: Resource, object: JsonObject): string {
  return resourceUrl(resource, textIn(metadataOf(object), 'namespace'), nameOf(object))
}

function isTerminating(object: JsonObject): boolean {
  return metadataOf(object)['deletionTimestamp'] !== undefined
}

function referencesOf(object: JsonObject | undefined): readonly JsonObject[] {
  const references = object === undefined ? undefined : metadataOf(object)['ownerReferences']
  return Array.isArray(references) ? (references as readonly JsonObject[]) : []
}

function ownersOf(object: JsonObject | undefined): readonly Owner[] {
  return referencesOf(object).map((reference) => ({
    uid: textIn(reference, 'uid'),
    isBlocking: reference['blockOwnerDeletion'] === true,
    apiVersion: textIn(reference, 'apiVersion'),
    kind: textIn(reference, 'kind'),
    name: textIn(reference, 'name'),
  }))
}
