import type { JsonObject } from '../../../proto/index.ts'
import type { ApiKind } from '../../api/kinds.ts'
import type {
  AdmissionPlugin,
  AdmissionPluginDeps,
  AdmissionAttributes,
  AdmissionObjectReader,
  AdmissionClientRequest,
} from '../admission/plugin.ts'
import type { UniqueValueAllocator } from '../allocation/allocator.ts'
import type { ApiErrorCause } from '../api-error.ts'
import type { ApiUser } from '../authn/user.ts'
import type { ConvertStoredObjects } from '../crd/crd-converting-object-store.ts'
import type { FieldManager } from '../merge/apply/apply.ts'
import type { RequestWarningsAndAudit } from '../request-warnings-and-audit.ts'
import type { ApiStorageBackend } from '../storage/object-storage.ts'
import type { StoredObject } from '../storage/stored-object.ts'

/** What a write works with: the storage of its resource, and shared services. */
export interface ApiWriteContext extends ApiStorageBackend, AdmissionPluginDeps {
  /** Set for a custom resource with a conversion webhook. */
  readonly convert?: ConvertStoredObjects | undefined
}

/** Rejects with `ApiError` if the user may not store `object`. `live` is undefined for a create. */
export type WriteAuthzCheck = (object: JsonObject, live: JsonObject | undefined) => Promise<void>

/** The object that a write addresses, and how it is written. */
export interface ApiWriteTarget {
  readonly kind: ApiKind
  /** The rules of `kind`. */
  readonly rules: KindWriteStrategy
  readonly storedAs: ApiKind
  readonly path: string
  readonly namespace: string
  readonly name: string
  /** Whether the server made the name from `generateName`. */
  readonly isNameGenerated?: boolean
  readonly subresource: string
  readonly user: ApiUser
  readonly notes: RequestWarningsAndAudit
  readonly origin?: AdmissionClientRequest | undefined
  readonly writer: FieldManager
  readonly isDryRun: boolean
  /** The authorization that depends on the object. It runs between mutation and validation. */
  readonly checkRights?: WriteAuthzCheck | undefined
  /** The admission chain; empty for a write that the server makes as part of another. */
  readonly plugins: readonly AdmissionPlugin[]
  readonly allocator?: UniqueValueAllocator | undefined
}

/** What one verb contributes to the write path. */
export interface ProposedObjectChange {
  /**
   * The version that the first attempt builds on. `cache` saves a read, but may be stale, so it
   * suits only a `propose` without side effects.
   */
  readonly startsFrom: 'nothing' | 'cache' | 'store'
  /** A deletion sees the object in its stored version, and skips defaults and validation. */
  readonly isDeletion?: boolean
  /** The fields of a deletion's DeleteOptions, for admission. */
  readonly deleteOptions?: () => JsonObject
  /**
   * Computes the next version, with defaults and `managedFields`; undefined removes the object.
   * It is called again after a conflict. Throws `ApiError`.
   */
  propose(live: JsonObject | undefined): JsonObject | undefined | Promise<JsonObject | undefined>
}

/** The result of a write. */
export interface ObjectWriteResult {
  /** The new version, or the last one of an object that is gone. */
  readonly object: JsonObject
  /** The replaced version; undefined for a create. */
  readonly before: JsonObject | undefined
  readonly isGone: boolean
  /** The JSON of `object`, if the write stored exactly that. */
  readonly stored?: StoredObject
}

/** The write path, for the server's own writes that follow a client's. */
export interface InternalObjectWriter {
  /** Addresses a built-in object, to write it without admission. */
  target(path: string, object: JsonObject, subresource: string): ApiWriteTarget
  /** The rule `afterWrite` does not follow these writes. */
  write(target: ApiWriteTarget, change: ProposedObjectChange): Promise<ObjectWriteResult>
}

/**
 * All in which the writes of one kind differ from those of another, in the order of the write path.
 * That path calls these hooks, and never asks for a kind's name. `kind-rules/` has the records.
 */
export interface KindWriteStrategy {
  /** A replace of a missing object creates it. */
  readonly createsOnUpdate?: true
  /** A replace must state a `resourceVersion`. */
  readonly requiresVersion?: true
  /** An update may change the status through the server, so its writer does not come to own it. */
  readonly serverUpdatesStatus?: true
  /** Sets the times that the server keeps in an object. Runs after mutating admission. */
  readonly stampTimes?: (
    target: ApiWriteTarget,
    next: JsonObject,
    live: JsonObject | undefined,
  ) => JsonObject
  /** Validation that needs the user or other objects. */
  readonly contextProblems?: (
    attributes: AdmissionAttributes,
    lookup: AdmissionObjectReader,
  ) => readonly ApiErrorCause[] | Promise<readonly ApiErrorCause[]>
  /** Validation that runs only if all other has passed. */
  readonly lastProblems?: (
    next: JsonObject,
    live: JsonObject | undefined,
  ) => readonly ApiErrorCause[]
  /** The warnings for a valid object. */
  readonly warnings?: (next: JsonObject, live: JsonObject | undefined) => readonly string[]

  /** A delete without a propagation policy orphans the dependents. */
  readonly orphansByDefault?: true
  /** The garbage collector ignores the kind, and would never remove a finalizer of its own. */
  readonly ignoresPropagation?: true
  /** Replaces the marking of an object at its first delete. The finalizers are already set. */
  readonly markFirstDeletion?: (live: JsonObject, time: string) => JsonObject
  /** The grace period of a delete. Such an object is marked even if it is removed at once. */
  readonly graceSeconds?: (live: JsonObject, requested: number | undefined) => number
  /** Whether anything but `metadata.finalizers` delays the object's removal. */
  readonly delaysRemoval?: (object: JsonObject) => boolean
  /** Completes an object that was marked for deletion. */
  readonly completeMark?: (marked: JsonObject) => JsonObject

  /** Runs after a write that is no dry run, before its request is answered. */
  readonly afterWrite?: (
    context: ApiWriteContext,
    server: InternalObjectWriter,
    target: ApiWriteTarget,
    written: ObjectWriteResult,
  ) => Promise<void>
}
