import type { JsonObject } from '../../../proto/index.ts'
import {
  contentFinalizersOf,
  finalizersOf,
  isNamespace,
  metadataOf,
  uidOf,
  withMetadata,
} from '../../api/metadata.ts'
import type { Kind } from '../../api/kinds.ts'
import type { ObjectAccess } from '../storage/object-store.ts'
import { textToStore } from '../storage/stored-object.ts'
import { conflict, notFound, OUTDATED } from '../api-error.ts'
import { isObject, textIn, textOf } from '../../api/json.ts'
import type { WriteTarget } from './write-object.ts'

/** The parsed options of a delete. */
export interface DeleteOptions {
  readonly graceSeconds: number | undefined
  readonly propagation: 'Background' | 'Foreground' | 'Orphan' | undefined
  readonly uid: string
  readonly resourceVersion: string
  readonly isDryRun: boolean
  /** Returns the RFC 3339 timestamp that many seconds from now. */
  readonly timeIn: (seconds: number) => string
}

/** The object to delete. */
export type DeleteTarget = Pick<WriteTarget, 'kind' | 'path' | 'name' | 'allocator'>

/** The result of a delete. `isGone` is false if the object was only marked for deletion. */
export interface Deleted {
  readonly object: JsonObject
  readonly isGone: boolean
}

const ATTEMPTS_MAX = 30
const WAITS_FOR = { Foreground: 'foregroundDeletion', Orphan: 'orphan' } as const

/**
 * Deletes an object, or sets its `deletionTimestamp` if a finalizer or a pod's grace period delays
 * that. `admit` is called for each version that it tries to delete. Throws `ApiError`.
 */
export async function deleteObject(
  store: ObjectAccess,
  { kind, path, name, allocator }: DeleteTarget,
  options: DeleteOptions,
  admit?: (live: JsonObject) => Promise<void>,
): Promise<Deleted> {
  let stored = await store.read(path)
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (stored === undefined) throw notFound(kind, name)
    const live = stored.read()
    checkPreconditions(kind, name, live, options)
    await admit?.(live)
    const marked = markDeleted(kind, live, options)
    const isGone = marked === undefined
    if (options.isDryRun) return { object: marked ?? live, isGone }
    if (marked === live) return { object: live, isGone }
    const result = isGone
      ? await store.remove(path, stored)
      : await store.write(path, stored, textToStore(marked))
    if (result.type === 'done') {
      if (isGone) await allocator?.release(live, undefined)
      return { object: result.stored.read(), isGone }
    }
    stored = result.stored
  }
  throw conflict(kind, name, OUTDATED)
}

/** The object marked for deletion; undefined if it can be removed at once. */
function markDeleted(
  kind: Kind,
  live: JsonObject,
  { graceSeconds, propagation, timeIn }: DeleteOptions,
): JsonObject | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds: given, generation } = metadataOf(live)
  const finalizers = new Set(finalizersOf(live))
  if (propagation !== undefined) {
    for (const [policy, finalizer] of Object.entries(WAITS_FOR)) {
      if (policy === propagation) finalizers.add(finalizer)
      else finalizers.delete(finalizer)
    }
  }
  const grace = graceOf(kind, live, graceSeconds)
  const isHeld = finalizers.size > 0 || contentFinalizersOf(live).length > 0
  if (!isHeld && grace === 0) return undefined
  const isShorter = grace < Number(given ?? Infinity)
  if (deletionTimestamp !== undefined && !isShorter && propagation === undefined) return live
  // Starting a deletion raises the generation.
  const isCounted = deletionTimestamp === undefined && Number(generation ?? 0) > 0
  const marked = withMetadata(live, {
    generation: isCounted ? Number(generation) + 1 : generation,
    deletionTimestamp: isShorter ? timeIn(grace) : (deletionTimestamp ?? timeIn(grace)),
    deletionGracePeriodSeconds: isShorter ? grace : (given ?? grace),
    finalizers: finalizers.size === 0 ? undefined : [...finalizers],
  })
  return isNamespace(live) ? { ...marked, status: { phase: 'Terminating' } } : marked
}

/** Only an unfinished pod on a node gets a grace period: no kubelet would finalize any other. */
function graceOf(kind: Kind, live: JsonObject, asked: number | undefined): number {
  const { spec, status } = live
  const isPod = kind.apiVersion === 'v1' && kind.kind === 'Pod'
  if (!isPod || !isObject(spec) || textIn(spec, 'nodeName') === '') return 0
  const phase = isObject(status) ? textIn(status, 'phase') : ''
  if (phase === 'Succeeded' || phase === 'Failed') return 0
  return asked ?? Number(spec['terminationGracePeriodSeconds'] ?? 30)
}

function checkPreconditions(
  kind: Kind,
  name: string,
  live: JsonObject,
  { uid, resourceVersion }: DeleteOptions,
): void {
  if (uid !== '' && uid !== uidOf(live)) {
    const why = `the UID in the precondition (${uid}) does not match the UID in record (${uidOf(live)}). The object might have been deleted and then recreated`
    throw conflict(kind, name, why)
  }
  const current = textOf(metadataOf(live)['resourceVersion'])
  if (resourceVersion === '' || resourceVersion === current) return
  const why = `the ResourceVersion in the precondition (${resourceVersion}) does not match the ResourceVersion in record (${current}). The object might have been modified`
  throw conflict(kind, name, why)
}
