import type { Draft, KubeObject, Resource } from '../../api/objects/resource.ts'
import type { KubeEventDraft } from '../event-recorder.ts'
import type { KubeDeleteOptions, KubeClient, PatchOptions } from '../kube-client.ts'

/** What any write may carry besides its request. */
export interface ReconcileWriteOptions {
  /** The Event for a stored write. `name` is that of the written object. */
  readonly onSuccess?: ((name: string) => KubeEventDraft) | undefined
  /** The Event for a refused write, other than by a conflict. */
  readonly onFailure?: ((message: string) => KubeEventDraft) | undefined
  /**
   * The runner first reads this object afresh, and writes only if it still exists and is not being
   * deleted. An adoption needs that, or the garbage collector would delete what was adopted.
   */
  readonly requires?: { readonly resource: Resource; readonly object: KubeObject } | undefined
}

/** A write of one object. Each is safe to repeat, since it carries a name and a precondition. */
export type ReconcileObjectWrite = ReconcileWriteOptions & { readonly resource: Resource } & (
    | { readonly verb: 'create'; readonly object: Draft<KubeObject> }
    | { readonly verb: 'update'; readonly object: KubeObject; readonly subresource?: string }
    | ({
        readonly verb: 'patch'
        readonly object: KubeObject
        readonly patch: object
      } & PatchOptions)
    | ({ readonly verb: 'delete'; readonly object: KubeObject } & KubeDeleteOptions)
  )

/** Work that cannot be planned from caches. It is retried with back-off if it rejects. */
export interface ControllerTask {
  readonly verb: 'task'
  readonly description: string
  /** Lets the next plan tell which of its tasks has failed. */
  readonly code?: string | undefined
  /** `report` records an Event. */
  readonly run: (client: KubeClient, report: (event: KubeEventDraft) => void) => Promise<void>
}

/** Something that a plan asks the runner to do. */
export type Write = ReconcileObjectWrite | ControllerTask

/** Creates an object. The runner makes a name from `generateName` if there is none. */
export function create<Type extends KubeObject>(
  resource: Resource<Type>,
  object: NoInfer<Draft<Type>>,
  options: ReconcileWriteOptions = {},
): ReconcileObjectWrite {
  return { ...options, verb: 'create', resource, object }
}

/** Replaces an object, or a subresource such as `status`, unless it changed since it was cached. */
export function update<Type extends KubeObject>(
  resource: Resource<Type>,
  object: NoInfer<Type>,
  options: ReconcileWriteOptions & { readonly subresource?: string } = {},
): ReconcileObjectWrite {
  return { ...options, verb: 'update', resource, object }
}

/** Patches an object, whatever changed since it was cached, unless another has taken its name. */
export function patch(
  resource: Resource,
  object: KubeObject,
  changes: { readonly metadata?: object; readonly [field: string]: unknown },
  options: ReconcileWriteOptions & PatchOptions = {},
): ReconcileObjectWrite {
  const metadata = { uid: object.metadata.uid, ...changes.metadata }
  return { ...options, verb: 'patch', resource, object, patch: { ...changes, metadata } }
}

/** Deletes an object, unless another has taken its name. One that is gone already is no failure. */
export function remove(
  resource: Resource,
  object: KubeObject,
  options: ReconcileWriteOptions & KubeDeleteOptions = {},
): ReconcileObjectWrite {
  const preconditions = { uid: object.metadata.uid, ...options.preconditions }
  return { ...options, verb: 'delete', resource, object, preconditions }
}

/** Wraps work that needs live reads, such as emptying a namespace. */
export function task(description: string, run: ControllerTask['run']): ControllerTask {
  return { verb: 'task', description, run }
}
