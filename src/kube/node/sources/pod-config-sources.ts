import { sleep } from '../../../base/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import {
  keyOf,
  type KubeObject,
  type ObjectName,
  type Resource,
} from '../../api/objects/resource.ts'
import { Informer } from '../../client/cache/informer.ts'
import { selectionByName, type KubeListSelection } from '../../client/kube-client.ts'
import type { KubeClientDeps } from '../../client/deps.ts'

/** How long a read waits for the first list of an object. */
const SYNC_MS = 10_000

interface PodConfigSourceWatch {
  readonly informer: Informer<KubeObject>
  readonly podUids: Set<string>
  readonly ending: AbortController
  isSynced: boolean
  /** Whether a read has given up waiting, so that its pod must hear of the first list. */
  isOverdue: boolean
}

/**
 * The ConfigMaps, Secrets and ClusterTrustBundles that the pods of a node read. A watch lasts until
 * its last pod is released, so a container restarts also while the API server is unreachable.
 */
export class PodConfigSources {
  readonly #deps: KubeClientDeps
  readonly #sources = new Map<string, PodConfigSourceWatch>()
  readonly #subscribers = new Set<(podUid: string) => void>()

  constructor(deps: KubeClientDeps) {
    this.#deps = deps
    deps.signal.addEventListener('abort', () => {
      for (const { ending } of this.#sources.values()) ending.abort()
    })
  }

  /** An object of the pod's namespace, if it exists. Rejects if the API server has not said yet. */
  async get<Type extends KubeObject>(
    resource: Resource<Type>,
    { metadata: { namespace, uid } }: Pod,
    name: string,
  ): Promise<Type | undefined> {
    const key = keyOf({ namespace, name })
    const { cache } = await this.#synced(resource, uid, { namespace, name })
    return cache.get(key) as Type | undefined
  }

  /** All objects of a kind without namespaces. Rejects if the API server has not said yet. */
  async list<Type extends KubeObject>(
    resource: Resource<Type>,
    pod: Pod,
  ): Promise<readonly Type[]> {
    const { cache } = await this.#synced(resource, pod.metadata.uid)
    return cache.list() as readonly Type[]
  }

  /** Reports each pod that has asked for an object that appears, changes or vanishes. */
  subscribe(onChange: (podUid: string) => void): () => void {
    this.#subscribers.add(onChange)
    return () => void this.#subscribers.delete(onChange)
  }

  /** Reports a pod whose input has changed elsewhere, such as its certificate. */
  announce(podUid: string): void {
    for (const onChange of this.#subscribers) onChange(podUid)
  }

  /** Ends the watches that only this pod needs. */
  release(podUid: string): void {
    for (const [id, { podUids, ending }] of this.#sources) {
      if (!podUids.delete(podUid) || podUids.size > 0) continue
      this.#sources.delete(id)
      ending.abort()
    }
  }

  /** The informer of one object, or of all, once it has listed. */
  async #synced(
    resource: Resource,
    podUid: string,
    only?: ObjectName,
  ): Promise<Informer<KubeObject>> {
    const id = `${resource.plural}/${only ? keyOf(only) : ''}`
    const source = this.#sources.getOrInsertComputed(id, () =>
      this.#watch(resource, only ? selectionByName(only) : {}),
    )
    source.podUids.add(podUid)
    if (!source.isSynced) await this.#waitForList(source)
    if (source.isSynced) return source.informer
    source.isOverdue = true
    const kind = resource.kind.toLowerCase()
    const about = only ? ` for "${only.name}"` : ''
    throw new Error(`failed to sync ${kind} cache: the API server has not answered${about}`)
  }

  #watch(resource: Resource, selection: KubeListSelection): PodConfigSourceWatch {
    this.#deps.signal.throwIfAborted()
    const ending = new AbortController()
    const deps = { ...this.#deps, signal: ending.signal }
    const informer = new Informer(resource, deps, selection)
    const podUids = new Set<string>()
    const source: PodConfigSourceWatch = {
      informer,
      podUids,
      ending,
      isSynced: false,
      isOverdue: false,
    }
    informer.subscribe(() => source.isSynced && this.#announce(source))
    void informer.synced.then(() => {
      source.isSynced = !ending.signal.aborted
      if (source.isSynced && source.isOverdue) this.#announce(source)
    })
    return source
  }

  async #waitForList({ informer }: PodConfigSourceWatch): Promise<void> {
    const waiting = new AbortController()
    await Promise.race([informer.synced, sleep(this.#deps.clock, SYNC_MS, waiting.signal)])
    waiting.abort()
  }

  #announce({ podUids }: PodConfigSourceWatch): void {
    for (const podUid of podUids) this.announce(podUid)
  }
}
