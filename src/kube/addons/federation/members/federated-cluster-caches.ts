import { Namespace } from '../../../api/generated/core.ts'
import {
  isDeleting,
  splitKey,
  type KubeObject,
  type Resource,
} from '../../../api/objects/resource.ts'
import { Informer } from '../../../client/cache/informer.ts'
import type { KubeClientDeps } from '../../../client/deps.ts'
import type { MemberClusterWrites } from '../plan/changes.ts'
import { HUB_LABEL, ownerOf, type HubAndClusterName } from '../plan/copies.ts'
import { entryOf } from '../plan/inventory.ts'
import type { LiveFederatedCopy, ObservedFederatedCopies } from '../plan/observation.ts'
import { writeChanges } from './write.ts'

/** Is told the key of a Placement whose copies have changed, or nothing if any may have. */
export type FederatedCopyChangeCallback = (placement?: string) => void

/** The hub's caches of one member, which last while the member answers without a break. */
export class FederatedClusterCaches {
  /** Resolves when the namespaces are listed, without which nothing can be planned. */
  readonly usable: Promise<unknown>
  isUsable = false
  /** Resolves when all kinds are listed too. */
  readonly synced: Promise<unknown>
  readonly #deps: KubeClientDeps
  readonly #onChange: FederatedCopyChangeCallback
  readonly #namespaces: Informer<Namespace>
  readonly #informers = new Map<Resource, Informer<KubeObject>>()
  readonly #unlisted: Set<Resource>
  readonly #owners: (object: KubeObject) => readonly string[]
  /** Fingerprints by uid. */
  readonly #written = new Map<string, string>()
  readonly #refusals = new Map<string, string>()

  /** Watches the member until the signal aborts. */
  constructor(
    deps: KubeClientDeps,
    site: HubAndClusterName,
    kinds: readonly Resource[],
    onChange: FederatedCopyChangeCallback,
  ) {
    this.#deps = deps
    this.#onChange = onChange
    this.#owners = (object) => [ownerOf(object, site) ?? []].flat()
    this.#unlisted = new Set(kinds)
    this.#namespaces = new Informer(Namespace, deps)
    this.#namespaces.subscribe(() => onChange())
    this.usable = this.#namespaces.synced.then(() => (this.isUsable = true))
    const lists = kinds.map((kind) => this.#watch(kind, `${HUB_LABEL}=${site.hub}`))
    this.synced = Promise.all([this.usable, ...lists])
  }

  /** What the member has of a Placement. */
  observe(placement: string): Omit<ObservedFederatedCopies, 'health'> {
    return {
      copies: this.#copies(({ cache }) => cache.find(this.#owners, placement)),
      namespace: this.#namespaces.cache.get(splitKey(placement).namespace ?? ''),
      unlisted: [...this.#unlisted],
      refusal: this.#refusals.get(placement),
    }
  }

  /** The keys of the Placements that have copies here which are not yet being deleted. */
  placements(): ReadonlySet<string> {
    const copies = this.#copies(({ cache }) => cache.list().filter((one) => !isDeleting(one)))
    return new Set(copies.flatMap(({ object }) => this.#owners(object)))
  }

  /** The entries of an inventory that would cover those copies. */
  entries(): ReadonlySet<string> {
    const copies = this.#copies(({ cache }) => cache.list().filter((one) => !isDeleting(one)))
    return new Set(
      copies.flatMap((one) => this.#owners(one.object).map((key) => entryOf(key, one))),
    )
  }

  /** Writes changes, and keeps the first refusal for the next plan. Rejects if any write failed. */
  async apply(placement: string, changes: MemberClusterWrites): Promise<void> {
    const failures = await writeChanges(this.#deps.client, changes, this.#written)
    const refusal = failures.find(({ isTransient }) => !isTransient)?.message
    if (refusal !== this.#refusals.get(placement)) this.#onChange(placement)
    if (refusal === undefined) this.#refusals.delete(placement)
    else this.#refusals.set(placement, refusal)
    if (failures[0] !== undefined) throw new Error(failures[0].message)
  }

  async #watch(kind: Resource, labelSelector: string): Promise<void> {
    const informer = new Informer(kind, this.#deps, { labelSelector })
    this.#informers.set(kind, informer)
    informer.subscribe((now, before) => {
      if (now === undefined) this.#written.delete(before?.metadata.uid ?? '')
      const owners = [now, before].flatMap((object) => (object ? this.#owners(object) : []))
      for (const owner of owners) this.#onChange(owner)
    })
    await informer.synced
    this.#unlisted.delete(kind)
    this.#onChange()
  }

  #copies(
    select: (informer: Informer<KubeObject>) => readonly KubeObject[],
  ): readonly LiveFederatedCopy[] {
    return [...this.#informers].flatMap(([resource, informer]) =>
      select(informer).map((object) => {
        return { resource, object, written: this.#written.get(object.metadata.uid) }
      }),
    )
  }
}
