import type { Clock, Random } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { textIn } from '../../api/json.ts'
import type { ApiKind } from '../../api/kinds.ts'
import { metadataOf } from '../../api/metadata.ts'
import { forbidden, type ApiError } from '../api-error.ts'
import type { ApiUser } from '../authn/user.ts'
import type { Authorizer } from '../authz/action.ts'
import type { Dialer } from '../connect/dialer.ts'
import type { WebhookClient } from '../connect/webhook-client.ts'
import type { RequestDeadline } from '../flow/request-deadline.ts'
import type { ServedKindTable } from '../served-kind-table.ts'
import type { RequestWarningsAndAudit } from '../request-warnings-and-audit.ts'
import type { ApiStorageBackend } from '../storage/object-storage.ts'
import type { AttachedTxnUpdates, ConditionalWriteResult } from '../storage/etcd-object-store.ts'

/** What a write does, in the words of an AdmissionReview. */
export type AdmissionOperation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'

/** The client's request that a write is part of. */
export interface AdmissionClientRequest {
  readonly deadline: RequestDeadline
  readonly query: URLSearchParams
  /** The name in the URL; empty for a collection. */
  readonly target: { readonly name: string }
}

/** A write, as admission plugins see it. */
export interface AdmissionAttributes {
  readonly operation: AdmissionOperation
  /** The resource in the URL. The objects of a subresource may have another kind. */
  readonly kind: ApiKind
  readonly subresource: string
  readonly namespace: string
  /** Empty in `mutate` if the name comes from `generateName`. */
  readonly name: string
  /** Empty for a delete. */
  readonly object: JsonObject
  /** Undefined for a create. */
  readonly oldObject: JsonObject | undefined
  readonly user: ApiUser
  readonly notes: RequestWarningsAndAudit
  readonly origin?: AdmissionClientRequest | undefined
  /** For a delete: the fields of its DeleteOptions. */
  readonly deleteOptions?: (() => JsonObject) | undefined
  readonly isDryRun: boolean
}

/** The state of an object that contains others: a namespace or a CRD. */
export type NamespaceOrCrdState = 'missing' | 'active' | 'terminating'

/** What an API server shares with its admission plugins. */
export interface AdmissionPluginDeps {
  /** The storage of all resources that `--etcd-servers-overrides` does not name. */
  readonly main: ApiStorageBackend
  /** The storage paths of the resources that it names. */
  readonly otherHomes: ReadonlySet<string>
  readonly clock: Clock
  readonly random: Random
  /** Every connection into the cluster is made by this. */
  readonly dial: Dialer
  readonly authorize: Authorizer
  readonly kinds: ServedKindTable
  readonly webhooks: WebhookClient
}

/** Tries once to store the admitted object, in one transaction with the attachment. */
export type WriteAdmittedObject = (
  attachment?: AttachedTxnUpdates,
) => Promise<ConditionalWriteResult>

/** Stores an admitted object by one or more calls of `store`. May reject with `ApiError`. */
export type AdmissionWriteHook = (store: WriteAdmittedObject) => Promise<ConditionalWriteResult>

/** Reads other objects by storage path, such as `serviceaccounts/default/builder`. */
export interface AdmissionObjectReader {
  readonly services: AdmissionPluginDeps
  /** Reads the cache, and the store only on a miss. */
  get(path: string): Promise<JsonObject | undefined>
  /** The cached objects below a prefix. */
  list(prefix: string): readonly JsonObject[]
  /** Reports an object's state. If that is active, the write commits only while it is unchanged. */
  guard(path: string): Promise<NamespaceOrCrdState>
  /** Lets the last plugin take part in the commit. A dry run never calls the hook. */
  storeThrough(hook: AdmissionWriteHook): void
}

/** The part of a dynamic plugin in a second round of mutating admission. */
export interface AdmissionReinvocation {
  /** Whether there must be one. If not, it takes place only if another plugin needs it. */
  readonly isNeeded: boolean
  readonly run: (object: JsonObject) => Promise<JsonObject>
}

/**
 * One step of the admission chain. Both methods refuse a write by rejecting with `ApiError`, and
 * are called again if the write loses its compare-and-swap.
 */
export interface AdmissionPlugin {
  /** The name that kube-apiserver gives the plugin. */
  readonly name: string
  /** The storage prefixes that it reads. Writes to them are answered once the cache has them. */
  readonly reads?: readonly string[]
  /** Whether objects of the API configure it. Only such plugins see connections and reviews. */
  readonly isDynamic?: boolean
  /** Whether it may call another server about a write of this kind. */
  callsOut?(kind: ApiKind, lookup: AdmissionObjectReader): boolean
  /** Whether the plugin takes part in a write. */
  handles(attributes: AdmissionAttributes): boolean
  /**
   * Runs before validation. Resolves with a changed copy, or with the same object. A dynamic
   * plugin takes part in a second round only through `again`.
   */
  mutate?(
    attributes: AdmissionAttributes,
    lookup: AdmissionObjectReader,
    again: (round: AdmissionReinvocation) => void,
  ): Promise<JsonObject>
  /** Runs after validation, on the object as it will be stored. */
  validate?(attributes: AdmissionAttributes, lookup: AdmissionObjectReader): Promise<void>
}

/** Whether a write is one of `operations` on the main resource `group/plural`, such as `/pods`. */
export function isWriteOf(
  { kind, subresource, operation }: AdmissionAttributes,
  resource: string,
  ...operations: readonly AdmissionOperation[]
): boolean {
  if (subresource !== '' || !operations.includes(operation)) return false
  const { group, plural } = kind
  return resource.length === group.length + 1 + plural.length && `${group}/${plural}` === resource
}

/** The 403 with which a plugin refuses a write. */
export function refusal(
  { kind, name, object }: AdmissionAttributes,
  why: string,
  causes: readonly JsonObject[] = [],
): ApiError {
  return forbidden(kind, name || textIn(metadataOf(object), 'generateName'), why, causes)
}
