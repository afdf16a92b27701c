import type { LabelSelector } from '../../api/generated/meta.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import {
  keyOf,
  splitKey,
  type Draft,
  type KubeObject,
  type ObjectName,
  type Resource,
} from '../../api/objects/resource.ts'
import { hasSameLabels, selectorMatches } from '../../api/objects/selectors.ts'
import { byController, controllerTerm } from '../cache/indexes.ts'
import type { KubeComponentDeps } from '../cache/informers.ts'
import type { InformerCacheReader } from '../cache/view.ts'
import type { KubeEventDraft } from '../event-recorder.ts'
import type { Write } from './writes.ts'

/**
 * A controller is a pure function from what is observed to what shall be done, and a declaration of
 * which changes matter. It is told which object to look at, never what changed: events may be
 * merged or missed, so a plan must be right for the current state alone. The runner does all I/O,
 * and plans a key again only when the caches show the writes of its last plan.
 */
export interface Controller {
  /** Upstream's name, which `--controllers` takes: `replicaset-controller`. */
  readonly name: string
  /** The source of its Events, where upstream's differs from `name`. */
  readonly component?: string | undefined
  /** The resource whose objects the keys name. A singleton has none. */
  readonly for?: Resource | undefined
  /** Every resource that `plan` reads, with the keys that a change wakes. */
  readonly watches: readonly ControllerWatch[]
  /** How many keys are reconciled at once; 8 by default. */
  readonly concurrency?: number | undefined
  /** The least time between two plans of one key, so that a burst of changes is planned once. */
  readonly minIntervalMs?: number | undefined
  readonly source?: DynamicWatchSource<unknown> | undefined
  readonly plan: (key: string, context: ReconcileContext<unknown>) => ReconcilePlan<unknown>
}

/**
 * Observes resources that are known only at run time, and wakes keys. It is called once, and plans
 * get its result as `observed`. The runner does not wait until it shows a plan's writes.
 */
export type DynamicWatchSource<Observed> = (
  deps: KubeComponentDeps,
  wake: (key: string) => void,
) => Observed

/** All that a plan may depend on. */
export interface ReconcileContext<Memory = never> extends InformerCacheReader {
  /** Unix milliseconds. */
  readonly now: number
  /** Milliseconds for countdowns, which a clock that is set must not end. By default `now`. */
  readonly monotonic?: number
  /** The write of this key's last plan that the API server refused, other than by a conflict. */
  readonly refused: { readonly write: Write; readonly message: string } | undefined
  /** The first write of this key's last plan that failed for any reason, even a transient one. */
  readonly failed?: ReconcileContext['refused']
  /** The `memory` of this key's last plan. A restart loses it, so it must never be needed. */
  readonly memory: Memory | undefined
  /** The result of the controller's `source`. */
  readonly observed?: unknown
  /** The CA of the API server, as PEM, if the controller manager knows it. */
  readonly rootCa?: string | undefined
}

/** A context with the objects that the reconciled one controls. */
export interface ObjectContext<Memory = never> extends ReconcileContext<Memory> {
  readonly owned: <Type extends KubeObject>(resource: Resource<Type>) => readonly Type[]
}

/** What shall be done. An empty plan does nothing. */
export interface ReconcilePlan<Memory = never, Status = unknown> {
  /**
   * Steps in order; a failed one ends the list. The writes of an inner list are independent, and go
   * out in growing batches so that a refusal is not repeated a thousand times.
   */
  readonly writes?: readonly (Write | readonly Write[])[] | undefined
  /** The object's whole status. It is written last if it differs, even after a failed write. */
  readonly status?: Status | undefined
  readonly events?: readonly KubeEventDraft[] | undefined
  /** When to plan again if nothing changes, in Unix milliseconds. */
  readonly wakeAt?: number | undefined
  /** Raises the controller's `minIntervalMs` after this plan, whose writes are costly. */
  readonly minIntervalMs?: number | undefined
  readonly memory?: Memory | undefined
}

/** The plan for an object of a type, with that type's status. */
export type PlanFor<Type, Memory = never> = ReconcilePlan<
  Memory,
  Type extends { readonly status?: infer Status } ? Draft<Status> : never
>

/** A resource that a controller reads, and the keys that a change of its objects wakes. */
export interface ControllerWatch {
  readonly resource: Resource
  readonly keysOf: ReconcileKeyMapper<KubeObject>
}

type ReconcileKeyMapper<Type> = (
  now: Type | undefined,
  before: Type | undefined,
  view: InformerCacheReader,
) => Iterable<string>

/** Declares a resource that a plan reads. Without `keysOf`, its changes wake nothing. */
export function watch<Type extends KubeObject>(
  resource: Resource<Type>,
  keysOf: ReconcileKeyMapper<Type> = () => [],
): ControllerWatch {
  return { resource, keysOf: keysOf as ReconcileKeyMapper<KubeObject> }
}

type ControllerSettings = Pick<Controller, 'name' | 'component' | 'concurrency' | 'minIntervalMs'>

/** The declaration of a controller that reconciles each object of one resource. */
export interface ObjectController<
  Type extends KubeObject,
  Memory,
  Observed = unknown,
> extends ControllerSettings {
  readonly for: Resource<Type>
  /** Which changes of the object itself wake it; all by default. A deletion always does. */
  readonly wakesOn?: (now: Type, before: Type | undefined, view: InformerCacheReader) => boolean
  /** Resources whose objects wake their controlling owner. */
  readonly owns?: readonly Resource[]
  /** The selector by which the object adopts orphans of `owns`, which then wake it too. */
  readonly adoptsBy?: (object: Type) => LabelSelector | null | undefined
  readonly watches?: readonly ControllerWatch[]
  readonly source?: DynamicWatchSource<Observed>
  readonly plan: (
    object: Type,
    context: ObjectContext<Memory> & { readonly observed: Observed },
  ) => PlanFor<Type, Memory>
  /** Plans for a key whose object does not exist. By default nothing is done. */
  readonly planAbsent?: (
    at: ObjectName,
    context: ReconcileContext<Memory>,
  ) => ReconcilePlan<Memory, never>
}

/** Defines a controller that reconciles each object of one resource. */
export function defineController<Type extends KubeObject, Memory = never, Observed = unknown>(
  declared: ObjectController<Type, Memory, Observed>,
): Controller {
  const { wakesOn = () => true, owns = [], watches = [], plan, planAbsent } = declared
  const self = watch(declared.for, (now, before, view) => {
    const object = now ?? before
    const wakes = object !== undefined && (now === undefined || wakesOn(now, before, view))
    return wakes ? [keyOf(object.metadata)] : []
  })
  return {
    ...declared,
    watches: [self, ...owns.map((owned) => watch(owned, ownerKeys(declared))), ...watches],
    plan: (key, untyped) => {
      const context = untyped as ReconcileContext<Memory>
      const at = splitKey(key)
      const object = context.get(declared.for, at)
      if (object === undefined) return planAbsent?.(at, context) ?? {}
      const term = controllerTerm(at.namespace, object.metadata.uid)
      const owned: ObjectContext['owned'] = (one) => context.find(byController(one), term)
      return plan(
        object,
        Object.assign(context as typeof context & { observed: Observed }, { owned }),
      )
    },
  }
}

/** The one key of a singleton. */
export const SINGLETON_KEY = 'cluster'

/** Defines a controller with one key, for decisions that depend on all objects at once. */
export function defineSingleton<Memory = never>(
  declared: ControllerSettings & {
    /** Each returns `[SINGLETON_KEY]` for a change that matters. */
    readonly watches: readonly ControllerWatch[]
    readonly plan: (context: ReconcileContext<Memory>) => ReconcilePlan<Memory, never>
  },
): Controller {
  return { ...declared, plan: (_, context) => declared.plan(context as ReconcileContext<Memory>) }
}

function ownerKeys<Type extends KubeObject>({
  for: owners,
  adoptsBy,
}: Pick<ObjectController<Type, never>, 'for' | 'adoptsBy'>): ReconcileKeyMapper<KubeObject> {
  return (now, before, view) => {
    const keys: string[] = []
    for (const object of [now, before]) {
      const owner = object && controllerOf(object)
      if (owner?.kind !== owners.kind) continue
      const namespace = owners.isNamespaced ? object?.metadata.namespace : undefined
      keys.push(keyOf({ namespace, name: owner.name }))
    }
    if (adoptsBy === undefined || now === undefined || controllerOf(now) !== undefined) return keys
    const { namespace, labels } = now.metadata
    const wasOrphan = before !== undefined && controllerOf(before) === undefined
    if (wasOrphan && hasSameLabels(now, before)) return keys
    for (const owner of view.list(owners, namespace)) {
      if (selectorMatches(adoptsBy(owner), labels)) keys.push(keyOf(owner.metadata))
    }
    return keys
  }
}
