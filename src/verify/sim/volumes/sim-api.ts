// A compare-and-swap store of objects, and the network over which agents reach it and each other.
import { chance, InvariantError, sleep } from '../../../base/index.ts'
import type { KubeObject, Resource } from '../../../kube/api/objects/resource.ts'
import { timeText } from '../../../kube/api/times.ts'
import { mergePatch } from '../../../kube/apiserver/merge/patch/merge-patch.ts'
import { ApiRefusal } from '../../../kube/client/api-client.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import type { JsonValue } from '../../../proto/index.ts'
import type { SimHost } from '../host.ts'
import type { SimWorld } from '../sim-world.ts'
import { RESTORE_BUMP } from '../../../base/backups/restore-bump.ts'

/** The name of the volume, and of its claim, its placement and its pod. */
export const AT = { namespace: 'default', name: 'data' } as const
/** The API server's name in the network. */
export const API = 'api'
/** Longer than a lease, so that a write can arrive after its sender has given it up. */
export const LATE_MS_MAX = 20_000
const API_TIMEOUT_MS = 10_000

/** A fault of the messages that it matches. An unsteady link delays some and loses some. */
export interface VolumeSimMessageFault {
  readonly type: 'cut' | 'unsteady'
  readonly matches: (from: string, to: string) => boolean
}

/** The objects of a store, and its revision. */
export interface SimStoreBackup {
  readonly objects: readonly KubeObject[]
  readonly revision: number
}

/** Carries requests and their answers, each as one message. */
export class VolumeSimNetwork {
  readonly #world: SimWorld
  readonly #faults = new Set<VolumeSimMessageFault>()
  #apiServers = 0

  constructor(world: SimWorld) {
    this.#world = world
  }

  /** The fault lasts until the returned function is called. */
  disturb(
    type: VolumeSimMessageFault['type'],
    matches: VolumeSimMessageFault['matches'],
  ): () => void {
    const fault = { type, matches }
    this.#faults.add(fault)
    return () => this.#faults.delete(fault)
  }

  /** The time at the API server. */
  wallTime(): number {
    return this.#world.clock.wallTime()
  }

  /** The API server ends, and with it all requests and answers that are under way. */
  replaceApi(): void {
    this.#apiServers += 1
  }

  has(type: VolumeSimMessageFault['type'], from: string, to: string): boolean {
    for (const fault of this.#faults)
      if (fault.type === type && fault.matches(from, to)) return true
    return false
  }

  /** `serve` may run after the timeout, and after the death of the caller. */
  call<Answer>(
    { name, clock }: SimHost,
    to: string,
    serve: () => Answer | Promise<Answer>,
    timeoutMs: number = API_TIMEOUT_MS,
  ): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const timer = clock.after(timeoutMs, () => reject(new Error(`${to} does not answer`)))
      this.#carry(name, to, () => {
        const outcome = Promise.resolve().then(serve)
        const receive = (): void => {
          timer.cancel()
          resolve(outcome)
        }
        const answer = (): void => this.#carry(to, name, () => clock.defer(receive))
        outcome.then(answer, answer)
      })
    })
  }

  #carry(from: string, to: string, onArrival: () => void): void {
    const { clock, random } = this.#world
    const isUnsteady = this.has('unsteady', from, to)
    if (this.has('cut', from, to) || (isUnsteady && chance(random, 0.1))) return
    const server = this.#apiServers
    clock.after(isUnsteady ? LATE_MS_MAX * random.next() ** 4 : 1 + random.below(10), () => {
      if (server === this.#apiServers || (from !== API && to !== API)) onArrival()
    })
  }
}

/** Its methods act at once. A process calls them through {@link VolumeSimNetwork}. */
export class VolumeSimKubeApi {
  /** The present state. Each write makes a new view, so an old one is a stale cache. */
  view: InformerCacheReader = viewWith([])
  readonly #links: VolumeSimNetwork
  readonly #onChange: (before: InformerCacheReader) => void
  #objects: readonly KubeObject[] = []
  #version = 0
  #changed = Promise.withResolvers<void>()

  constructor(links: VolumeSimNetwork, onChange: (before: InformerCacheReader) => void) {
    this.#links = links
    this.#onChange = onChange
  }

  /** Creates an object that has no resourceVersion, and replaces one that has the present one. */
  put<Type extends KubeObject>(resource: Resource<Type>, draft: unknown): Type {
    // As on the wire, undefined fields vanish.
    const object = JSON.parse(JSON.stringify(draft)) as Type
    const old = this.view.get(resource, object.metadata)
    if (old?.metadata.resourceVersion !== object.metadata.resourceVersion) {
      throw new ApiRefusal('Conflict', 'the object has been modified', 409)
    }
    const resourceVersion = String(++this.#version)
    const uid = old?.metadata.uid ?? `u${resourceVersion}`
    const creationTimestamp = old?.metadata.creationTimestamp ?? timeText(this.#links.wallTime())
    const metadata = { ...object.metadata, uid, resourceVersion, creationTimestamp }
    const stored = { ...object, kind: resource.kind, metadata }
    this.#commit([...this.#objects.filter((one) => one !== old), stored])
    return stored
  }

  patch(resource: Resource, name: string, changes: object): void {
    const old = this.view.get(resource, { name }) as JsonValue | undefined
    this.put(resource, mergePatch(old, changes as JsonValue))
  }

  /**
   * Like {@link patch}, but as the API does it: the object must exist, with any uid that is named.
   */
  amend<Type extends KubeObject>(resource: Resource<Type>, name: string, changes: object): Type {
    const old = this.view.get(resource, { name })
    if (old === undefined) throw new ApiRefusal('NotFound', `there is no ${name}`, 404)
    const { uid = old.metadata.uid } = (changes as Partial<KubeObject>).metadata ?? {}
    if (uid !== old.metadata.uid) throw new ApiRefusal('Conflict', `${name} was replaced`, 409)
    return this.put(resource, mergePatch(old as unknown as JsonValue, changes as JsonValue))
  }

  remove({ metadata: { uid } }: KubeObject): void {
    this.#commit(this.#objects.filter(({ metadata }) => metadata.uid !== uid))
  }

  backUp(): SimStoreBackup {
    return { objects: this.#objects, revision: this.#version }
  }

  /** `others` stands for the writes to all other objects, which differ after each restore. */
  restore({ objects, revision }: SimStoreBackup, others: number): void {
    this.#links.replaceApi()
    this.#version = revision + RESTORE_BUMP + others
    this.#commit(objects)
  }

  /** Replaces all objects, and leaves their versions. No process may run meanwhile. */
  rewrite(objects: readonly KubeObject[]): void {
    this.#links.replaceApi()
    this.#commit(objects)
  }

  /** Shows `see` each new state, as late as the link makes it, and again if it rejects or waits. */
  async watch(
    host: SimHost,
    see: (view: InformerCacheReader) => void | Promise<void>,
    isWaiting = (): boolean => false,
  ): Promise<never> {
    for (let seen: InformerCacheReader | undefined; ;) {
      if (seen === this.view) await (isWaiting() ? sleep(host.clock, 500) : this.#changed.promise)
      await sleep(host.clock, host.random.below(chance(host.random, 0.05) ? 2000 : 50))
      try {
        const view = await this.#links.call(host, API, () => this.view)
        await see(view)
        seen = view
      } catch (error) {
        // Only a request may fail. This would be a bug of the watcher.
        if (error instanceof TypeError || error instanceof InvariantError) throw error
      }
    }
  }

  #commit(objects: readonly KubeObject[]): void {
    const before = this.view
    this.#objects = objects
    this.view = viewWith(objects)
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
    this.#onChange(before)
  }
}

function viewWith(objects: readonly KubeObject[]): InformerCacheReader {
  const list = <Type extends KubeObject>({ kind }: Resource<Type>): readonly Type[] =>
    objects.filter((one) => one.kind === kind) as Type[]
  return {
    list,
    get: (resource, { name }) => list(resource).find(({ metadata }) => metadata.name === name),
    find: ({ resource, termsOf }, term) =>
      list(resource).filter((one) => termsOf(one).includes(term)),
  }
}
