import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { finalizersOf, metadataOf, uidOf, withMetadata } from '../../api/metadata.ts'
import { textOf } from '../../api/json.ts'
import { timeText } from '../../api/times.ts'
import { typeSchema } from '../../api/types.ts'
import { conflict, notFound } from '../api-error.ts'
import type { ProposedObjectChange, KindWriteStrategy, ApiWriteTarget } from './target.ts'

/** What becomes of the dependents of a deleted object. */
export type DeletePropagationPolicy = 'Background' | 'Foreground' | 'Orphan'

/** The parsed options of a delete. */
export interface ParsedDeleteOptions {
  readonly graceSeconds: number | undefined
  readonly propagation: DeletePropagationPolicy | undefined
  readonly uid: string
  readonly resourceVersion: string
  readonly isDryRun: boolean
}

/** The last instant that RFC 3339 can express. */
const TIME_MAX = Date.UTC(9999, 11, 31, 23, 59, 59)
const WAITS_FOR = { Foreground: 'foregroundDeletion', Orphan: 'orphan' } as const

/** Removes an object, or marks it if a finalizer or a grace period delays its removal. */
export function deletion(
  target: ApiWriteTarget,
  options: ParsedDeleteOptions,
): ProposedObjectChange {
  return {
    startsFrom: 'cache',
    isDeletion: true,
    deleteOptions: () => optionFields(options),
    propose: (live) => markDeleted(target, deletable(target, live, options), options),
  }
}

function optionFields(options: ParsedDeleteOptions): JsonObject {
  const { graceSeconds = null, propagation = null, uid, resourceVersion } = options
  const isConditional = uid !== '' || resourceVersion !== ''
  return canonicalObject(typeSchema('meta.v1.DeleteOptions'), {
    gracePeriodSeconds: graceSeconds,
    preconditions: isConditional
      ? { uid: uid || null, resourceVersion: resourceVersion || null }
      : null,
    propagationPolicy: propagation,
  })
}

/** The object marked for deletion; undefined if it can be removed at once. */
export function markDeleted(
  { kind, rules, writer }: ApiWriteTarget,
  live: JsonObject,
  { graceSeconds, propagation }: ParsedDeleteOptions,
): JsonObject | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds, generation } = metadataOf(live)
  const isFirst = deletionTimestamp === undefined
  const finalizers = finalizersFor(rules, live, propagation)
  if (isFirst && rules.markFirstDeletion !== undefined) {
    const marked = rules.markFirstDeletion(withMetadata(live, { finalizers }), writer.time)
    return canonicalObject(kind.schema(), marked, { known: live })
  }
  const earlier = isFirst ? 0 : Number(deletionGracePeriodSeconds ?? 0)
  const graceOf = (requested: number | undefined): number =>
    rules.graceSeconds?.(live, requested) ?? 0
  // A later delete can only shorten the grace period, which still counts from the first one.
  const grace = isFirst
    ? graceOf(graceSeconds)
    : Math.min(earlier, graceOf(graceSeconds ?? earlier))
  const isDelayed = rules.delaysRemoval?.(live) === true
  // A pod in its grace period and a namespace with contents keep the first delete's policy.
  if (!isFirst && (isDelayed || (grace > 0 && grace === earlier))) return live
  const isHeld = finalizers.length > 0 || isDelayed
  if (!isHeld && grace === 0 && rules.graceSeconds === undefined) return undefined
  const start = Date.parse(isFirst ? writer.time : textOf(deletionTimestamp)) - earlier * 1000
  const now = Date.parse(writer.time)
  // A shortened period that is over already ends now, and stays graceful for the node's sake.
  const isOver = grace < earlier && start + grace * 1000 < now
  const marked = withMetadata(live, {
    generation: isFirst && Number(generation ?? 0) > 0 ? Number(generation) + 1 : generation,
    deletionTimestamp: timeText(isOver ? now : Math.min(start + grace * 1000, TIME_MAX)),
    deletionGracePeriodSeconds: isOver ? Math.min(grace, 1) : grace,
    finalizers: finalizers.length === 0 ? undefined : finalizers,
  })
  return rules.completeMark?.(marked) ?? marked
}

/** The request's policy wins over one that a finalizer states, and that over the kind's default. */
function finalizersFor(
  rules: KindWriteStrategy,
  live: JsonObject,
  asked: DeletePropagationPolicy | undefined,
): readonly string[] {
  const own = finalizersOf(live)
  if (rules.ignoresPropagation === true) return own
  const policies: readonly string[] = Object.values(WAITS_FOR)
  const isStated = own.some((one) => policies.includes(one))
  const isMarked = metadataOf(live)['deletionTimestamp'] !== undefined
  const policy =
    asked ?? (rules.orphansByDefault === true && !isStated && !isMarked ? 'Orphan' : undefined)
  if (policy === undefined) return own
  const wanted = policy === 'Background' ? undefined : WAITS_FOR[policy]
  const kept = own.filter((one) => one === wanted || !policies.includes(one))
  return wanted === undefined || kept.includes(wanted) ? kept : [...kept, wanted]
}

/** Returns the object if it exists and meets the preconditions. Throws `ApiError`. */
export function deletable(
  { kind, name }: ApiWriteTarget,
  live: JsonObject | undefined,
  { uid, resourceVersion }: ParsedDeleteOptions,
): JsonObject {
  if (live === undefined) throw notFound(kind, name)
  // Kubernetes names the kind here, and the resource in other conflicts.
  const named = { ...kind, plural: kind.kind }
  if (uid !== '' && uid !== uidOf(live)) {
    const why = `the UID in the precondition (${uid}) does not match the UID in record (${uidOf(live)}). The object might have been deleted and then recreated`
    throw conflict(named, name, why)
  }
  const current = textOf(metadataOf(live)['resourceVersion'])
  if (resourceVersion === '' || resourceVersion === current) return live
  const why = `the ResourceVersion in the precondition (${resourceVersion}) does not match the ResourceVersion in record (${current}). The object might have been modified`
  throw conflict(named, name, why)
}
