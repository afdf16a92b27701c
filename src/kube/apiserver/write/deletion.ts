import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import {
  contentFinalizersOf,
  finalizersOf,
  isNamespace,
  metadataOf,
  uidOf,
  withMetadata,
} from '../../api/metadata.ts'
import type { Kind } from '../../api/kinds.ts'
import { isObject, partOf, textIn, textOf } from '../../api/json.ts'
import { timeText } from '../../api/times.ts'
import { typeSchema } from '../../api/types.ts'
import { conflict, notFound } from '../api-error.ts'
import { terminating } from '../crd/definition-status.ts'
import type { Change, WriteTarget } from './target.ts'

/** What becomes of the dependents of a deleted object. */
export type Propagation = 'Background' | 'Foreground' | 'Orphan'

/** The parsed options of a delete. */
export interface DeleteOptions {
  readonly graceSeconds: number | undefined
  readonly propagation: Propagation | undefined
  readonly uid: string
  readonly resourceVersion: string
  readonly isDryRun: boolean
}

/** The last instant that RFC 3339 can express. */
const TIME_MAX = Date.UTC(9999, 11, 31, 23, 59, 59)
const WAITS_FOR = { Foreground: 'foregroundDeletion', Orphan: 'orphan' } as const

/** Kinds that orphan their pods by default, as they did before garbage collection existed. */
const ORPHANING = new Set(['batch/v1/Job', 'v1/ReplicationController'])

/** Whether a delete without a propagation policy orphans the dependents. */
export function orphansByDefault({ apiVersion, kind }: Kind): boolean {
  return ORPHANING.has(`${apiVersion}/${kind}`)
}

/** Removes an object, or marks it if a finalizer or a pod's grace period delays its removal. */
export function deletion(target: WriteTarget, options: DeleteOptions): Change {
  return {
    startsFrom: 'cache',
    isDeletion: true,
    deleteOptions: () => optionFields(options),
    propose: (live) => markDeleted(target, deletable(target, live, options), options),
  }
}

function optionFields(options: DeleteOptions): JsonObject {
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
  { kind, writer }: WriteTarget,
  live: JsonObject,
  { graceSeconds, propagation }: DeleteOptions,
): JsonObject | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds, generation } = metadataOf(live)
  const isFirst = deletionTimestamp === undefined
  const finalizers = finalizersFor(kind, live, propagation)
  if (isFirst && kind.group === 'apiextensions.k8s.io') {
    const marked = terminating(withMetadata(live, { finalizers }), writer.time)
    return canonicalObject(kind.schema(), marked, { known: live })
  }
  const earlier = isFirst ? 0 : Number(deletionGracePeriodSeconds ?? 0)
  // A later delete can only shorten the grace period, which still counts from the first one.
  const grace = isFirst
    ? graceOf(kind, live, graceSeconds)
    : Math.min(earlier, graceOf(kind, live, graceSeconds ?? earlier))
  const isHeld = finalizers.length > 0 || contentFinalizersOf(live).length > 0
  // A pod that is removed at once is still answered with its mark.
  if (!isHeld && grace === 0 && !isPod(kind)) return undefined
  const start = Date.parse(isFirst ? writer.time : textOf(deletionTimestamp)) - earlier * 1000
  const marked = withMetadata(live, {
    generation: isFirst && Number(generation ?? 0) > 0 ? Number(generation) + 1 : generation,
    deletionTimestamp: timeText(Math.min(start + grace * 1000, TIME_MAX)),
    deletionGracePeriodSeconds: isNamespace(live) ? undefined : grace,
    finalizers: finalizers.length === 0 ? undefined : finalizers,
  })
  if (!isNamespace(live)) return marked
  return { ...marked, status: { ...partOf(live, 'status'), phase: 'Terminating' } }
}

/** The request's policy wins over one that a finalizer states, and that over the kind's default. */
function finalizersFor(
  kind: Kind,
  live: JsonObject,
  asked: Propagation | undefined,
): readonly string[] {
  const own = finalizersOf(live)
  // The garbage collector ignores events, and would never remove its finalizer from one.
  if (kind.kind === 'Event' && !('definition' in kind)) return own
  const policies: readonly string[] = Object.values(WAITS_FOR)
  const isStated = own.some((one) => policies.includes(one))
  const isMarked = metadataOf(live)['deletionTimestamp'] !== undefined
  const policy = asked ?? (orphansByDefault(kind) && !isStated && !isMarked ? 'Orphan' : undefined)
  if (policy === undefined) return own
  const wanted = policy === 'Background' ? undefined : WAITS_FOR[policy]
  const kept = own.filter((one) => one === wanted || !policies.includes(one))
  return wanted === undefined || kept.includes(wanted) ? kept : [...kept, wanted]
}

/** Only an unfinished pod on a node gets a grace period: no kubelet would finalize any other. */
function graceOf(kind: Kind, live: JsonObject, asked: number | undefined): number {
  const { spec, status } = live
  if (!isPod(kind) || !isObject(spec) || textIn(spec, 'nodeName') === '') return 0
  const phase = isObject(status) ? textIn(status, 'phase') : ''
  if (phase === 'Succeeded' || phase === 'Failed') return 0
  const grace = asked ?? Number(spec['terminationGracePeriodSeconds'] ?? 30)
  return grace < 0 ? 1 : grace
}

function isPod({ apiVersion, kind }: Kind): boolean {
  return apiVersion === 'v1' && kind === 'Pod'
}

/** Returns the object if it exists and meets the preconditions. Throws `ApiError`. */
export function deletable(
  { kind, name }: WriteTarget,
  live: JsonObject | undefined,
  { uid, resourceVersion }: DeleteOptions,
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
