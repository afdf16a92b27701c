import type { JsonObject } from '../../../proto/index.ts'
import {
  applyConfig,
  recordUpdate,
  equalIgnoringTimestamps,
  type FieldManager,
} from '../merge/apply/apply.ts'
import { conflictCauses, conflictText } from '../merge/apply/conflicts.ts'
import { rootTopology } from '../merge/apply/topology.ts'
import { repeatedItems } from '../merge/apply/repeated-items.ts'
import {
  contentFinalizersOf,
  finalizersOf,
  metadataOf,
  uidOf,
  withMetadata,
} from '../../api/metadata.ts'
import {
  draftForCreate,
  finishCreate,
  applicablePart,
  prepareForCreate,
  prepareForUpdate,
  type CreateInfo,
} from '../registry/prepare.ts'
import { validate } from '../validation/validate.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { convertObject } from '../../api/convert.ts'
import type { CustomKind } from '../crd/custom-kinds.ts'
import { defaultProblems } from '../crd/default-rules.ts'
import { customProblems } from '../crd/validate-custom.ts'
import type { Kind } from '../../api/kinds.ts'
import type { ObjectAccess } from '../storage/object-store.ts'
import { textToStore, type StoredObject } from '../storage/stored-object.ts'
import type { Allocator } from '../allocation/allocator.ts'
import { ApiError, alreadyExists, conflict, invalid, notFound, OUTDATED } from '../api-error.ts'
import { textIn } from '../../api/json.ts'

/** The object that a write addresses, and how it is written. */
export interface WriteTarget {
  readonly kind: Kind
  readonly storedAs: Kind
  readonly path: string
  readonly name: string
  readonly subresource: string
  readonly writer: FieldManager
  readonly isDryRun: boolean
  readonly allocator?: Allocator | undefined
  /** The namespace and CRD as admission saw them. A create requires them to be unchanged. */
  readonly within?: readonly StoredObject[] | undefined
  /** Sleeps a random time below `msMax`. Without it, conflicts are retried at once. */
  readonly pause?: (msMax: number) => Promise<void>
}

/** The result of admitting a create, with the namespace and CRD that were checked. */
export interface Admitted extends CreateInfo {
  readonly within: readonly StoredObject[]
}

/** The result of a write. */
export interface Written {
  readonly object: JsonObject
  /** The replaced version; undefined for a create. */
  readonly before: JsonObject | undefined
}

/** Pod subresources that may change otherwise immutable fields. */
const POD_SUBRESOURCES = new Set(['binding', 'ephemeralcontainers', 'resize'])

/** The attempts on a contended object, which add up to about Kubernetes' one-minute timeout. */
const ATTEMPTS_MAX = 60
/** The backoff between attempts starts here and doubles up to the maximum. */
const PAUSE_MS = 10
const PAUSE_MS_MAX = 2000

/**
 * Creates an object. `admit` is called again if the namespace or CRD changes before the write
 * commits. Throws `ApiError`.
 */
export async function createObject(
  store: ObjectAccess,
  target: WriteTarget,
  given: JsonObject,
  admit: (object: JsonObject) => Promise<Admitted>,
): Promise<Written> {
  const { kind, name, writer } = target
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const admitted = await admit(given)
    const draft = draftForCreate(kind, given, admitted)
    const noted = recordUpdate(kind.schema(), emptyObject(kind), draft, writer)
    const place = { ...target, within: admitted.within }
    const result = await put(
      store,
      place,
      undefined,
      undefined,
      finishCreate(kind, noted, admitted),
    )
    if (result.type === 'done') return { object: result.object, before: undefined }
    if (result.stored !== undefined) throw alreadyExists(kind, name)
  }
  throw conflict(kind, name, OUTDATED)
}

/** Computes the next version from the live object. It is called again after a conflict. */
export type NextVersion = (live: JsonObject) => JsonObject

/**
 * Updates an object, retrying on conflicts. An update that changes nothing is not written, so it
 * keeps its resourceVersion and causes no watch event. Throws `ApiError`.
 */
export async function changeObject(
  store: ObjectAccess,
  target: WriteTarget,
  seen: StoredObject | undefined,
  next: NextVersion,
): Promise<Written> {
  const { kind, name, subresource, writer } = target
  let stored = seen ?? (await store.read(target.path))
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (stored === undefined) throw notFound(kind, name)
    const live = convertObject(stored.read(), kind)
    const given = next(live)
    checkIdentity(kind, name, live, given)
    const made = prepareForUpdate(kind, live, given, subresource)
    const noted = recordUpdate(kind.schema(), live, made, writer)
    const result = await put(store, target, stored, live, noted)
    if (result.type === 'done') return { object: result.object, before: live }
    stored = await nextSeen(store, target, attempt, result.stored)
  }
  throw conflict(kind, name, OUTDATED)
}

/** Server-side apply. Creates a missing object as `createObject` does. Throws `ApiError`. */
export async function applyObject(
  store: ObjectAccess,
  target: WriteTarget,
  config: JsonObject,
  force: boolean,
  admit: (object: JsonObject) => Promise<Admitted>,
): Promise<Written> {
  const { kind, name, subresource, writer } = target
  const type = kind.schema()
  const applicable = applicablePart(kind, config, subresource)
  const repeated = repeatedItems(rootTopology(type), applicable)
  if (repeated.length > 0) throw duplicateEntries(kind, config, repeated)
  let stored = await store.read(target.path)
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const isNew = stored === undefined
    if (isNew && subresource !== '') throw notFound(kind, name)
    const live = stored === undefined ? emptyObject(kind) : convertObject(stored.read(), kind)
    checkIdentity(kind, name, live, config)
    const result = applyConfig(type, live, applicable, writer, { force, isNew })
    if (result.type === 'conflicts') {
      const causes = conflictCauses(result.conflicts).map((cause) => ({ ...cause }))
      throw new ApiError('Conflict', conflictText(result.conflicts), { causes })
    }
    const { managedFields } = metadataOf(result.object)
    const admitted = isNew ? await admit(result.object) : undefined
    const made = admitted
      ? prepareForCreate(kind, result.object, admitted)
      : prepareForUpdate(kind, live, result.object, subresource)
    const noted = withMetadata(made, { managedFields })
    const before = isNew ? undefined : live
    const place = { ...target, within: admitted?.within }
    const written = await put(store, place, stored, before, noted)
    if (written.type === 'done') return { object: written.object, before }
    stored = await nextSeen(store, target, attempt, written.stored)
  }
  throw conflict(kind, name, OUTDATED)
}

/**
 * The version for the next attempt. Later attempts back off, since only one concurrent retry wins.
 */
async function nextSeen(
  store: ObjectAccess,
  { path, pause }: WriteTarget,
  attempt: number,
  met: StoredObject | undefined,
): Promise<StoredObject | undefined> {
  if (attempt === 0 || pause === undefined) return met
  await pause(Math.min(PAUSE_MS * 2 ** (attempt - 1), PAUSE_MS_MAX))
  return store.read(path)
}

function duplicateEntries(
  { kind, apiVersion }: Kind,
  config: JsonObject,
  what: readonly string[],
): ApiError {
  const metadata = metadataOf(config)
  const place = `${textIn(metadata, 'namespace')}/${textIn(metadata, 'name')}`
  const about = `${place}; ${apiVersion}, Kind=${kind}`
  const why = what.length === 1 ? what[0] : ['errors:', ...what].join('\n  ')
  return new ApiError('BadRequest', `failed to create typed patch object (${about}): ${why}`)
}

type Replaced =
  | { readonly type: 'done'; readonly object: JsonObject }
  | { readonly type: 'changed'; readonly stored: StoredObject | undefined }

/** Validates a version, allocates its IPs and ports, and writes it. */
async function put(
  store: ObjectAccess,
  target: WriteTarget,
  seen: StoredObject | undefined,
  live: JsonObject | undefined,
  next: JsonObject,
): Promise<Replaced> {
  const { kind, name, subresource, allocator, isDryRun } = target
  const planned = allocator?.plan(next, live) ?? next
  // These pod subresources bypass update validation.
  check(kind, name, planned, POD_SUBRESOURCES.has(subresource) ? undefined : live)
  if (allocator === undefined) return replace(store, target, seen, live, planned)
  const given = await allocator.allocate(planned, live, isDryRun)
  const object = canonicalObject(kind.schema(), given)
  // If the write throws, all claims are kept: a leaked claim is safer than a missing one.
  const result = await replace(store, target, seen, live, object)
  if (isDryRun) return result
  if (result.type === 'changed') await allocator.release(object, live)
  else await allocator.release(live, isFinalized(object) ? undefined : object)
  return result
}

async function replace(
  store: ObjectAccess,
  target: WriteTarget,
  seen: StoredObject | undefined,
  live: JsonObject | undefined,
  object: JsonObject,
): Promise<Replaced> {
  const { path, kind, isDryRun, within } = target
  if (live !== undefined && equalIgnoringTimestamps(live, object))
    return { type: 'done', object: live }
  if (isDryRun) {
    const stored = seen === undefined ? await store.read(path) : undefined
    return stored === undefined ? { type: 'done', object } : { type: 'changed', stored }
  }
  const isGone = seen !== undefined && isFinalized(object)
  const result = isGone
    ? await store.remove(path, seen)
    : await store.write(path, seen, textOf(target, object), within)
  if (result.type === 'changed') return result
  const written = isGone ? object : convertObject(result.stored.read(), kind)
  return { type: 'done', object: written }
}

/** Whether an object is marked for deletion and nothing delays its removal any longer. */
function isFinalized(object: JsonObject): boolean {
  return metadataOf(object)['deletionTimestamp'] !== undefined && isFree(object)
}

/** Whether an object has no finalizer, in metadata or a namespace's spec, and no grace period. */
function isFree(object: JsonObject): boolean {
  const grace = Number(metadataOf(object)['deletionGracePeriodSeconds'] ?? 0)
  const held = [...finalizersOf(object), ...contentFinalizersOf(object)]
  return held.length === 0 && grace === 0
}

function textOf({ storedAs }: WriteTarget, object: JsonObject): Buffer {
  return textToStore(convertObject(object, storedAs))
}

/**
 * Enforces the `resourceVersion` and `uid` preconditions. A new object has no version to compare.
 */
export function checkIdentity(kind: Kind, name: string, live: JsonObject, given: JsonObject): void {
  const version = textIn(metadataOf(given), 'resourceVersion')
  const now = textIn(metadataOf(live), 'resourceVersion')
  const isCurrent = version === '' || now === '' || version === now
  if (!isCurrent) throw conflict(kind, name, OUTDATED)
  const uid = uidOf(given)
  if (uid === '' || uid === uidOf(live)) return
  const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${uidOf(live)}`
  throw conflict(kind, name, why)
}

function check(kind: Kind, name: string, object: JsonObject, live: JsonObject | undefined): void {
  const own = 'openApi' in kind ? customProblems(kind as CustomKind, object, live) : []
  const causes = [...validate(kind, object, live), ...own]
  const isSoundDefinition = kind.group === 'apiextensions.k8s.io' && causes.length === 0
  if (isSoundDefinition) causes.push(...defaultProblems(object, live))
  if (causes.length > 0) throw invalid(kind, name, causes)
}

/** The canonical form of an object with no fields set. */
export function emptyObject({ schema, kind, apiVersion }: Kind): JsonObject {
  return canonicalObject(schema(), { kind, apiVersion })
}
