import { assert } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { convertObject, inVersionOf } from '../../api/convert.ts'
import { isSameJson } from '../../api/json.ts'
import { finalizersOf, metadataOf, withMetadata } from '../../api/metadata.ts'
import type { ApiKind } from '../../api/kinds.ts'
import type { AdmissionWriteHook } from '../admission/plugin.ts'
import { ApiError } from '../api-error.ts'
import { POLICY_HOMES } from '../authz/rbac-policy-cache.ts'
import { equalIgnoringTimestamps } from '../merge/apply/apply.ts'
import type { AttachedTxnUpdates, ConditionalWriteResult } from '../storage/etcd-object-store.ts'
import { textToWrite, type StoredObject } from '../storage/stored-object.ts'
import { needsRewrite } from '../storage/stored-value.ts'
import type {
  KindWriteStrategy,
  ApiWriteContext,
  ApiWriteTarget,
  ObjectWriteResult,
} from './target.ts'

/** How long a write that admission depends on waits for the cache. */
const CACHE_WAIT_MS = 1000

/** An admitted step from one version of an object to the next. */
export interface AdmittedWrite {
  readonly seen: StoredObject | undefined
  /** The object in `seen`. */
  readonly live: JsonObject | undefined
  /** Undefined removes the object. */
  readonly next: JsonObject | undefined
  /** Other objects that must be unchanged. */
  readonly guarded: readonly StoredObject[]
  readonly storeHook: AdmissionWriteHook | undefined
  /** Whether `live` and `next` are in the stored version. */
  readonly isDeletion: boolean
}

/** `unchanged`: there was nothing to write. `changed`: another write came first. */
export type WriteCommitResult =
  | { readonly type: 'done' | 'unchanged'; readonly written: ObjectWriteResult }
  | { readonly type: 'changed'; readonly stored: StoredObject | undefined }

/** Claims the IPs and ports that a step needs, stores it, and releases those that it frees. */
export async function commit(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  step: AdmittedWrite,
): Promise<WriteCommitResult> {
  const { kind, allocator, isDryRun } = target
  if (allocator === undefined) return swap(context, target, step)
  const { live } = step
  let { next } = step
  if (next !== undefined && !step.isDeletion) {
    next = canonicalObject(kind.schema(), await allocator.allocate(next, live, isDryRun))
  }
  const result = await swap(context, target, { ...step, next }).catch(async (error: unknown) => {
    // If the store fails, all claims are kept: a leaked claim is safer than a missing one.
    if (error instanceof ApiError && !isDryRun) await allocator.release(next, live)
    throw error
  })
  if (isDryRun) return result
  if (result.type === 'changed') await allocator.release(next, live)
  else await allocator.release(live, result.written.isGone ? undefined : next)
  return result
}

async function swap(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  step: AdmittedWrite,
): Promise<WriteCommitResult> {
  const { store } = context
  const { path, storedAs } = target
  const { seen, live, next, isDeletion } = step
  const isGone = next === undefined || isFinalized(target.rules, next)
  const done = (
    object: JsonObject | undefined,
    type: 'done' | 'unchanged' = 'done',
  ): WriteCommitResult => {
    assert(object !== undefined, 'a write has an old or a new version')
    return { type, written: { object, before: live, isGone } }
  }
  // Such an update keeps its resourceVersion and causes no watch event.
  if (!isGone && live !== undefined && equalIgnoringTimestamps(live, next)) {
    if (!needsRewrite(seen) && !isOutdated(step, storedAs)) return done(live, 'unchanged')
  }
  if (target.isDryRun) {
    const stored = seen === undefined ? await store.read(path) : undefined
    return stored === undefined ? done(next ?? live) : { type: 'changed', stored }
  }
  if (isGone) {
    assert(seen !== undefined, 'only a stored object is removed')
    const result = await store.remove(path, seen)
    if (result.type === 'changed') return result
    await showToAdmission(context, target, result.stored.revision)
    const resourceVersion = String(result.stored.revision)
    if (next === undefined) return done(result.stored.read())
    return done(isDeletion ? withMetadata(next, { resourceVersion }) : next)
  }
  const kept = isDeletion ? next : inVersionOf(storedAs, next)
  const result = await put(context, path, step, textToWrite(path, kept))
  if (result.type === 'changed') return result
  const { stored } = result
  await showToAdmission(context, target, stored.revision)
  // A conversion may lose fields, and the response must show what was stored.
  if (kept !== next || context.convert !== undefined) {
    return done(convertObject(stored.read(), target.kind))
  }
  const object = withMetadata(next, { resourceVersion: String(stored.revision) })
  return { type: 'done', written: { object, before: live, isGone, stored } }
}

/**
 * Whether a custom resource would now be stored in another version, or with other defaults.
 * Migrations write objects back unchanged, and then remove the old version from the CRD.
 */
function isOutdated({ seen, live, isDeletion }: AdmittedWrite, storedAs: ApiKind): boolean {
  if (isDeletion || live === undefined || !('definition' in storedAs)) return false
  return !isSameJson(inVersionOf(storedAs, live), seen?.read())
}

function put(
  context: ApiWriteContext,
  path: string,
  step: AdmittedWrite,
  text: Buffer,
): Promise<ConditionalWriteResult> {
  const { store, client, main } = context
  const { seen, guarded, storeHook } = step
  const together = (attachment?: AttachedTxnUpdates): Promise<ConditionalWriteResult> =>
    store.write(path, seen, text, guarded, attachment)
  // No transaction spans two stores, so the attached updates go first, as in kube-apiserver.
  const apart = async (attachment?: AttachedTxnUpdates): Promise<ConditionalWriteResult> => {
    const [first, ...updates] = attachment?.updates ?? []
    if (attachment === undefined || first === undefined) return together()
    const rest = { ...attachment, updates }
    const { type } = await main.store.write(first.seen.path, first.seen, first.text, [], rest)
    return type === 'done' ? together() : { type, stored: seen }
  }
  return storeHook?.(client === main.client ? together : apart) ?? together()
}

/** Waits for the cache, so that a LimitRange or a role applies to its writer's next request. */
function showToAdmission(
  { registry }: ApiWriteContext,
  { plugins, path }: ApiWriteTarget,
  revision: number,
): Promise<unknown> | undefined {
  const isBelow = (prefix: string): boolean => path.startsWith(prefix)
  const isRead = POLICY_HOMES.some(isBelow) || plugins.some(({ reads }) => reads?.some(isBelow))
  return isRead ? registry.reachedWithin(revision, CACHE_WAIT_MS) : undefined
}

/** Whether an object is marked for deletion and nothing delays its removal any longer. */
function isFinalized(rules: KindWriteStrategy, object: JsonObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = metadataOf(object)
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds !== 0) return false
  return finalizersOf(object).length === 0 && rules.delaysRemoval?.(object) !== true
}
