import { backoffMs, sleep } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { convertObject } from '../../api/convert.ts'
import { nameOf } from '../../api/metadata.ts'
import { CachedAdmissionObjectReader } from '../admission/cached-admission-object-reader.ts'
import { alreadyExists, ApiError, conflict, OUTDATED } from '../api-error.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import { admitDeletion, admitVersion } from './admit.ts'
import { commit, type WriteCommitResult } from './commit.ts'
import { serverTarget } from './server-target.ts'
import type {
  ProposedObjectChange,
  InternalObjectWriter,
  ApiWriteContext,
  ApiWriteTarget,
  ObjectWriteResult,
} from './target.ts'

/** The attempts on a contended object, which add up to about Kubernetes' one-minute timeout. */
const ATTEMPTS_MAX = 60
/** A pause is any time up to this back-off, since the writers are to get out of step. */
const PAUSE = { firstMs: 10, maxMs: 2000 }

/**
 * The path of every write: the verb proposes a defaulted version, admission mutates it, it is
 * validated and admitted, and a compare-and-swap stores it. After a conflict all of that runs again
 * on the newer version. Rejects with `ApiError`.
 */
export function write(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  change: ProposedObjectChange,
): Promise<ObjectWriteResult> {
  const writing = writeObject(context, target, change)
  const { afterWrite } = target.rules
  if (afterWrite === undefined || target.isDryRun) return writing
  return writing.then(async (written) => {
    const inMain = { ...context, ...context.main }
    await afterWrite(inMain, serverWriter(inMain), target, written)
    return written
  })
}

function serverWriter(context: ApiWriteContext): InternalObjectWriter {
  return {
    target: (path, object, subresource) =>
      serverTarget(path, object, subresource, context.clock, false),
    write: (target, change) => writeObject(context, target, change),
  }
}

async function writeObject(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  change: ProposedObjectChange,
): Promise<ObjectWriteResult> {
  const { store, clock, random } = context
  let result = await firstAttempt(context, target, change)
  for (let retry = 0; result.type === 'changed'; retry++) {
    if (retry === ATTEMPTS_MAX) throw conflict(target.kind, target.name, OUTDATED)
    let { stored } = result
    // Only one of several concurrent retries wins, so the later ones back off.
    if (retry > 0) {
      await sleep(clock, random.below(backoffMs(PAUSE, retry)))
      stored = await store.read(target.path)
    }
    result = await attempt(context, target, change, stored, true)
  }
  return result.written
}

/**
 * Tries the cached version if the change allows it. The compare-and-swap finds out if that was
 * stale. A refusal or a write that changes nothing has no such check, so a read confirms it.
 */
async function firstAttempt(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  change: ProposedObjectChange,
): Promise<WriteCommitResult> {
  const { store, registry, convert } = context
  const { path, isDryRun, allocator } = target
  if (change.startsFrom === 'nothing') return attempt(context, target, change, undefined, false)
  const isCacheUsable =
    change.startsFrom === 'cache' && !isDryRun && convert === undefined && allocator === undefined
  const cached =
    isCacheUsable && !callsOut(context, target) ? registry.index.get(path)?.stored : undefined
  if (cached === undefined) return attempt(context, target, change, await store.read(path), false)
  const result = await attempt(context, target, change, cached, false).catch((error: unknown) => {
    if (error instanceof ApiError) return error
    throw error
  })
  if (!(result instanceof ApiError) && result.type !== 'unchanged') return result
  const stored = await store.read(path)
  if (stored?.revision !== cached.revision) return { type: 'changed', stored }
  if (result instanceof ApiError) throw result
  return result
}

/** A read costs less than a second call of a webhook, after one with a stale object. */
function callsOut(context: ApiWriteContext, { plugins, kind }: ApiWriteTarget): boolean {
  const lookup = new CachedAdmissionObjectReader(context, false)
  return plugins.some((plugin) => plugin.callsOut?.(kind, lookup) === true)
}

async function attempt(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  change: ProposedObjectChange,
  seen: StoredObject | undefined,
  isRetry: boolean,
): Promise<WriteCommitResult> {
  const isDeletion = change.isDeletion === true
  const lookup = new CachedAdmissionObjectReader(context, isRetry)
  let live: JsonObject | undefined = seen?.read()
  if (live !== undefined && !isDeletion) live = convertObject(live, target.kind)
  let next = await change.propose(live)
  if (isDeletion) await admitDeletion(target, live, change, lookup)
  else if (next !== undefined) next = await admitVersion(target, live, next, lookup)
  // A transaction cannot compare keys in another store.
  const guarded = context.client === context.main.client ? lookup.guarded : []
  const step = { seen, live, next, guarded, storeHook: lookup.storeHook, isDeletion }
  const name = live === undefined && next !== undefined ? nameOf(next) : target.name
  if (name === target.name) return commit(context, target, step)
  // A mutating webhook has named the new object, which it may only do if the URL does not.
  if (change.startsFrom !== 'nothing') {
    const why = `does not match the name on the URL (${target.name})`
    throw new ApiError('BadRequest', `the name of the object (${name}) ${why}`)
  }
  const path = target.path.slice(0, target.path.length - target.name.length) + name
  const result = await commit(context, { ...target, name, path }, step)
  if (result.type !== 'changed' || result.stored === undefined) return result
  throw alreadyExists(target.kind, name)
}
