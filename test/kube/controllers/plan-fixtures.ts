import { canonicalObject } from '../../../src/kube/api/canonical.ts'
import { withDefaults } from '../../../src/kube/api/defaults.ts'
import { kindSchema } from '../../../src/kube/api/kind-schema.ts'
import {
  keyOf,
  type Draft,
  type KubeObject,
  type Resource,
} from '../../../src/kube/api/objects/resource.ts'
import { timeText } from '../../../src/kube/api/times.ts'
import { InformerCache } from '../../../src/kube/client/cache/informer-cache.ts'
import { viewOf, type InformerCacheReader } from '../../../src/kube/client/cache/view.ts'
import type {
  ReconcileContext,
  Controller,
  ReconcilePlan,
} from '../../../src/kube/client/runner/controller.ts'
import { describeWrite } from '../../../src/kube/client/runner/reconcile-write-executor.ts'
import type { Write } from '../../../src/kube/client/runner/writes.ts'
import type { JsonObject } from '../../../src/proto/index.ts'

// Tests of controllers without a server: objects in, a plan out.

export const NOW = Date.parse('2026-01-01T12:00:00Z')

/** The timestamp this many seconds before {@link NOW}. */
export function ago(seconds: number): string {
  return timeText(NOW - seconds * 1000)
}

/** An object as a server returns it: with defaults, in `default`, an hour old, uid `NAME-uid`. */
export function stored<Type extends KubeObject>(
  { apiVersion, kind, isNamespaced }: Resource<Type>,
  draft: NoInfer<Draft<Type>>,
): Type {
  const { metadata } = draft as Draft<KubeObject>
  const type = kindSchema(apiVersion, kind)
  if (type === undefined) throw new Error(`${kind} is not a built-in kind`)
  const object = {
    apiVersion,
    kind,
    ...draft,
    metadata: {
      namespace: isNamespaced ? 'default' : undefined,
      uid: `${metadata?.name}-uid`,
      resourceVersion: '1',
      generation: 1,
      creationTimestamp: ago(3600),
      ...metadata,
    },
  }
  const json = JSON.parse(JSON.stringify(object)) as JsonObject
  return canonicalObject(type, withDefaults(type, json)) as unknown as Type
}

/** A view of these objects. With a controller, reading an undeclared resource throws. */
export function viewWith(
  objects: readonly KubeObject[],
  controller?: Controller,
): InformerCacheReader {
  return viewOf(<Type extends KubeObject>(resource: Resource<Type>) => {
    if (controller?.watches.every((one) => one.resource !== resource) === true) {
      throw new Error(`${controller.name} does not declare that it reads ${resource.plural}`)
    }
    const cache = new InformerCache<Type>()
    for (const object of objects) if (object.kind === resource.kind) cache.set(object as Type)
    return cache
  })
}

/** The plan for the first of the objects, or for `key`. */
export function planOf(
  controller: Controller,
  objects: readonly KubeObject[],
  options: Partial<
    Pick<ReconcileContext<unknown>, 'now' | 'monotonic' | 'memory' | 'refused' | 'failed'>
  > & {
    key?: string
  } = {},
): ReconcilePlan<unknown> {
  const { key = keyOf(objects[0]?.metadata ?? { name: '' }), now = NOW, memory } = options
  const { refused, failed, monotonic = now } = options
  const view = viewWith(objects, controller)
  return controller.plan(key, { ...view, now, monotonic, memory, refused, failed })
}

/** The writes of a plan, in order. */
export function writesOf({ writes = [] }: ReconcilePlan<unknown>): readonly Write[] {
  return writes.flat()
}

/** The writes in words: `delete pods default/a`, or `create pods default/` if unnamed. */
export function actionsOf(plan: ReconcilePlan<unknown>): readonly string[] {
  return writesOf(plan).map(describeWrite)
}

/** The keys that a change wakes. */
export function wokenBy(
  controller: Controller,
  now: KubeObject | undefined,
  before: KubeObject | undefined,
  objects: readonly KubeObject[] = [],
): readonly string[] {
  const view = viewWith(objects, controller)
  const watches = controller.watches.filter(
    ({ resource }) => resource.kind === (now ?? before)?.kind,
  )
  return [...new Set(watches.flatMap(({ keysOf }) => [...keysOf(now, before, view)]))]
}
