import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { keyOf, type KubeObject, type Resource } from '../../../kube/api/objects/resource.ts'

/** One write of the store. `at` is when it was observed, in Unix milliseconds. */
export interface ObservedObjectWrite {
  readonly revision: number
  readonly at: number
  /** The key below the root, such as `pods/default/web-0`. */
  readonly path: string
  /** Undefined for a deletion. */
  readonly object: KubeObject | undefined
}

/** One stored state of an object. */
export interface ObservedObjectVersion<Type> {
  readonly object: Type
  readonly revision: number
  readonly at: number
}

/** Everything that the store has held under one uid. */
export interface ObjectLifetime<Type extends KubeObject = KubeObject> {
  /** The last stored state. */
  readonly object: Type
  readonly versions: readonly ObservedObjectVersion<Type>[]
  /** When it left the store. */
  readonly goneAt: number | undefined
}

/** A change of one object: `before` is undefined if it is new, `now` if it is gone. */
export interface ObjectTransition<Type extends KubeObject = KubeObject> {
  readonly lifetime: ObjectLifetime<Type>
  readonly before: Type | undefined
  readonly now: Type | undefined
}

interface MutableObjectLifetime {
  object: KubeObject
  readonly versions: ObservedObjectVersion<KubeObject>[]
  goneAt: number | undefined
}

/** Every version of every object, so that a rule can ask what a stale cache may have shown. */
export class KubeObjectHistory {
  readonly #byPath = new Map<string, MutableObjectLifetime>()
  readonly #byUid = new Map<string, MutableObjectLifetime>()
  readonly #byKind = new Map<string, MutableObjectLifetime[]>()

  /** Adds the next change. Undefined for the deletion of an unknown key. */
  add({ revision, at, path, object }: ObservedObjectWrite): ObjectTransition | undefined {
    const known = this.#byPath.get(path)
    const before = known?.object
    if (object === undefined) {
      if (known === undefined) return undefined
      this.#byPath.delete(path)
      known.goneAt = at
      return { lifetime: known, before, now: undefined }
    }
    const lifetime = known ?? this.#begin(path, object)
    lifetime.object = object
    lifetime.versions.push({ object, revision, at })
    return { lifetime, before, now: object }
  }

  /** All objects of a resource that ever existed, oldest first. */
  ever<Type extends KubeObject>({ kind }: Resource<Type>): readonly ObjectLifetime<Type>[] {
    const found: readonly ObjectLifetime[] = this.#byKind.get(kind) ?? []
    return found as readonly ObjectLifetime<Type>[]
  }

  /** The objects of a resource that exist now. */
  list<Type extends KubeObject>(resource: Resource<Type>): readonly Type[] {
    return this.ever(resource)
      .filter(exists)
      .map(({ object }) => object)
  }

  /** The objects of all resources that exist now. */
  all(): readonly KubeObject[] {
    return [...this.#byPath.values()].map(({ object }) => object)
  }

  /** The objects that ever had this key, oldest first. */
  named<Type extends KubeObject>(
    resource: Resource<Type>,
    key: string,
  ): readonly ObjectLifetime<Type>[] {
    return this.ever(resource).filter(({ object }) => keyOf(object.metadata) === key)
  }

  withUid(uid: string): ObjectLifetime | undefined {
    return this.#byUid.get(uid)
  }

  /** The controller of an object, if it is of this resource. It may be gone. */
  ownerOf<Type extends KubeObject>(
    { kind }: Resource<Type>,
    object: KubeObject,
  ): ObjectLifetime<Type> | undefined {
    const owner = this.withUid(controllerOf(object)?.uid ?? '')
    return owner?.object.kind === kind ? (owner as ObjectLifetime<Type>) : undefined
  }

  /** The objects whose last state names this controller, including those that are gone. */
  everOwned<Type extends KubeObject>(
    resource: Resource<Type>,
    { metadata }: KubeObject,
  ): readonly ObjectLifetime<Type>[] {
    return this.ever(resource).filter(({ object }) => controllerOf(object)?.uid === metadata.uid)
  }

  /** The objects that an owner controls now. */
  owned<Type extends KubeObject>(resource: Resource<Type>, owner: KubeObject): readonly Type[] {
    return this.everOwned(resource, owner)
      .filter(exists)
      .map(({ object }) => object)
  }

  #begin(path: string, object: KubeObject): MutableObjectLifetime {
    const entry: MutableObjectLifetime = { object, versions: [], goneAt: undefined }
    this.#byPath.set(path, entry)
    this.#byUid.set(object.metadata.uid, entry)
    this.#byKind.set(object.kind, [...(this.#byKind.get(object.kind) ?? []), entry])
    return entry
  }
}

/** Whether the object is still in the store. */
export function exists({ goneAt }: ObjectLifetime): boolean {
  return goneAt === undefined
}

/** The last state that was stored up to a revision. */
export function stateAt<Type extends KubeObject>(
  { versions }: ObjectLifetime<Type>,
  revision: number,
): Type | undefined {
  return versions.findLast((version) => version.revision <= revision)?.object
}
