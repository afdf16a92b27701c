import { setTimeout as wait } from 'node:timers/promises'
import type { Test } from 'tap'
import {
  Event,
  Namespace,
  Node,
  Pod,
  ServiceAccount,
  type PodSpec,
  type PodTemplateSpec,
} from '../../../src/kube/api/generated/core.ts'
import { isTrue } from '../../../src/kube/api/objects/conditions.ts'
import { isActive, isReady } from '../../../src/kube/api/objects/pods.ts'
import {
  compareText,
  type Draft,
  type KubeObject,
  type Resource,
} from '../../../src/kube/api/objects/resource.ts'
import type { KubeWorld } from '../../../src/kube/client/cache/informers.ts'
import {
  hasStatus,
  type DeleteOptions,
  type KubeClient,
} from '../../../src/kube/client/kube-client.ts'

const TIMEOUT_MS = 120_000
/** How long nothing must happen where a scenario says that nothing does. */
const QUIET_MS = 2500

/** One behaviour of a cluster, checked through the public API alone. */
export interface Scenario {
  readonly title: string
  readonly run: (box: Sandbox, t: Test) => Promise<void>
}

/** Starts simulated nodes, and returns a function that cuts them off. */
export type AddNodes = (names: readonly string[], labels: Record<string, string>) => () => void

/** Instructions for the simulated runtime, without their prefix: `{ 'exit-code': '1' }`. */
function simulated(behaviour: Record<string, string>): Record<string, string> {
  const entries = Object.entries(behaviour)
  return Object.fromEntries(entries.map(([key, value]) => [`simulated.keelson.io/${key}`, value]))
}

export function namesOf(objects: readonly KubeObject[]): readonly string[] {
  return objects.map(({ metadata }) => metadata.name).toSorted(compareText)
}

/** A scenario's share of a cluster: a namespace, and a pool of nodes that its pods select. */
export class Sandbox {
  readonly namespace: string
  readonly client: KubeClient
  readonly #t: Test
  readonly #world: KubeWorld
  readonly #addNodes: AddNodes
  #pool = 'shared'
  #nodes = 0

  constructor(t: Test, namespace: string, world: KubeWorld, addNodes: AddNodes) {
    this.#t = t
    this.namespace = namespace
    this.client = world.client
    this.#world = world
    this.#addNodes = addNodes
  }

  async open(): Promise<void> {
    await this.create(Namespace, { metadata: { name: this.namespace } })
    await this.until('the namespace has its service account', () =>
      this.get(ServiceAccount, 'default'),
    )
  }

  /** Adds nodes that only this scenario uses, and waits until they take pods. */
  async ownNodes(count: number, labels: Record<string, string> = {}) {
    this.#pool = this.namespace
    const names = Array.from({ length: count }, () => `${this.namespace}-${++this.#nodes}`)
    const cutOff = this.#addNodes(names, { pool: this.#pool, ...labels })
    await this.until('the nodes are ready', () => {
      return names.every((name) => {
        const node = this.get(Node, name)
        return (
          node !== undefined &&
          node.spec.taints === undefined &&
          isTrue(node.status.conditions, 'Ready')
        )
      })
    })
    return { names, cutOff }
  }

  /** The template of pods with the label `app`, on this scenario's nodes. */
  template(
    app: string,
    spec: Draft<PodSpec> = {},
    behaviour: Record<string, string> = {},
  ): Draft<PodTemplateSpec> {
    const nodeSelector = { pool: this.#pool, ...spec.nodeSelector }
    const containers = spec.containers ?? [{ name: 'app', image: 'app:1' }]
    return {
      metadata: { labels: { app }, annotations: simulated(behaviour) },
      spec: { terminationGracePeriodSeconds: 5, ...spec, nodeSelector, containers },
    }
  }

  /** Creates a pod whose name is also its label `app`, unless `app` is given. */
  pod(name: string, spec: Draft<PodSpec> = {}, app = name): Promise<Pod> {
    const template = this.template(app, spec)
    return this.create(Pod, { ...template, metadata: { ...template.metadata, name } })
  }

  /** Writes return once the caches show them, so that a later wait does not see the old state. */
  async create<Type extends KubeObject>(
    resource: Resource<Type>,
    draft: NoInfer<Draft<Type>>,
  ): Promise<Type> {
    const { metadata } = draft as Draft<KubeObject>
    const namespace = resource.isNamespaced ? this.namespace : undefined
    const placed = { ...draft, metadata: { namespace, ...metadata } }
    return this.#seen(resource, await this.client.create(resource, placed))
  }

  async patch<Type extends KubeObject>(
    resource: Resource<Type>,
    name: string,
    patch: object,
    subresource?: string,
  ): Promise<Type> {
    const at = { namespace: this.namespace, name }
    return this.#seen(resource, await this.client.patch(resource, at, patch, { subresource }))
  }

  async delete(resource: Resource, name: string, options: DeleteOptions = {}): Promise<void> {
    await this.client.delete(resource, { namespace: this.namespace, name }, options)
  }

  /** Writes `/scale`, and returns the response. */
  scale(resource: Resource, name: string, replicas: number): Promise<KubeObject> {
    return this.patch(resource, name, { spec: { replicas } }, 'scale')
  }

  /** Replaces the image of a workload's one container, and the behaviour of its new pods. */
  setImage(
    resource: Resource,
    name: string,
    image: string,
    behaviour: Record<string, string | null> = {},
  ) {
    const metadata = { annotations: simulated(behaviour as Record<string, string>) }
    const template = { metadata, spec: { containers: [{ name: 'app', image }] } }
    return this.patch(resource, name, { spec: { template } })
  }

  /** Makes a running pod fail or pass its readiness check. */
  setReady(name: string, ready: boolean): Promise<Pod> {
    return this.patch(Pod, name, { metadata: { annotations: simulated({ ready: `${ready}` }) } })
  }

  /** False if a disruption budget refuses. */
  async evict(name: string): Promise<boolean> {
    const metadata = { namespace: this.namespace, name }
    try {
      await this.client.post(Pod, metadata, 'eviction', {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata,
      })
      return true
    } catch (error) {
      if (hasStatus(error, 429)) return false
      throw error
    }
  }

  get<Type extends KubeObject>(resource: Resource<Type>, name: string): Type | undefined {
    const key = resource.isNamespaced ? `${this.namespace}/${name}` : name
    return this.#world.informers.of(resource).cache.get(key)
  }

  list<Type extends KubeObject>(resource: Resource<Type>): readonly Type[] {
    return this.#world.informers.of(resource).cache.list(this.namespace)
  }

  /** The pods that are neither finished nor being deleted. */
  active(): readonly Pod[] {
    return this.list(Pod).filter(isActive)
  }

  ready(): readonly Pod[] {
    return this.active().filter(isReady)
  }

  /** Calls `look` after every change of a pod in the namespace. */
  onPods(look: (now: Pod | undefined, before: Pod | undefined) => void): void {
    const stop = this.#world.informers.of(Pod).subscribe((now, before) => {
      if ((now ?? before)?.metadata.namespace === this.namespace) look(now, before)
    })
    this.#t.teardown(stop)
  }

  /** An assertion that `read` becomes truthy. On a timeout it shows the namespace, and throws. */
  async until<Value>(what: string, read: () => Value): Promise<NonNullable<Exclude<Value, false>>> {
    for (const end = performance.now() + TIMEOUT_MS; performance.now() < end; await wait(50)) {
      const value = read()
      if (!value) continue
      this.#t.pass(what)
      return value as NonNullable<Exclude<Value, false>>
    }
    for (const { metadata, spec, status } of this.list(Pod)) {
      this.#t.comment(metadata.name, spec.nodeName, status.phase, metadata.deletionTimestamp)
    }
    for (const { involvedObject, reason, message } of this.list(Event)) {
      this.#t.comment(involvedObject.name, reason, message)
    }
    throw new Error(`timed out waiting until ${what}`)
  }

  /** An assertion that `holds` is true now and stays so for a while. */
  async stays(what: string, holds: () => boolean): Promise<void> {
    const end = performance.now() + QUIET_MS
    while (holds() && performance.now() < end) await wait(50)
    this.#t.ok(holds(), what)
  }

  /** Waits until exactly this many pods exist, all ready. */
  async running(count: number): Promise<readonly Pod[]> {
    await this.until(`${count} pods are ready`, () => {
      return this.list(Pod).length === count && this.ready().length === count
    })
    return this.ready()
  }

  event(reason: string, message: RegExp): Promise<Event> {
    return this.until(`an Event ${reason} says ${message.source}`, () => {
      return this.list(Event).find(
        (one) => one.reason === reason && message.test(one.message ?? ''),
      )
    })
  }

  async #seen<Type extends KubeObject>(resource: Resource<Type>, object: Type): Promise<Type> {
    await this.#world.informers.of(resource).reached(object.metadata.resourceVersion)
    return object
  }
}
