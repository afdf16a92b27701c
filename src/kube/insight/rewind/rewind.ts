import { createHash } from 'node:crypto'
import { errorText, UsageError, type Clock, type PastTimeSelector } from '../../../base/index.ts'
import { Lease } from '../../api/generated/coordination.ts'
import { Pod } from '../../api/generated/core.ts'
import { MARK_NAMESPACE, mergePatch, ObjectVersionReader } from '../../api/history/index.ts'
import type { RevisionTimeMark, ObjectHistorySource } from '../../api/history/index.ts'
import { isDeleting, type KubeObject } from '../../api/objects/resource.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import type { UserNamedObject } from '../../client/target.ts'
import { ApiHistorySource, ignoring } from './api-history-source.ts'
import { decide, isRewindable, volumeNameOf } from './decide.ts'
import { manifestOf, typeOf } from './declared.ts'
import { definitionNotes, goneKindNotes } from './definitions.ts'
import { isGone, makerOf, ownerLabel } from './dependents.ts'
import { gatherNamespace, gatherObject, gatherOwners, gatherStorage } from './gather.ts'
import type { RewindSources } from './gather.ts'
import { helmNotes } from './helm.ts'
import { writesTo } from './history.ts'
import { revisionOf, RewindError, tooEarly } from './moment.ts'
import {
  changeIn,
  type RewindObjectChange,
  type RewindReport,
  type RewindResult,
} from './report.ts'
import { changedKeys, stalePodNotes } from './stale-pods.ts'
import {
  labelOf,
  leave,
  type RewindDecision,
  type RewindNote,
  type PastAndLiveObject,
  type RewindWrite,
} from './step.ts'
import { assertInStore, isInStore } from './stores.ts'
import { fingerprintOf, RewindStepWriter } from './rewind-step-writer.ts'
import { exactText } from '../../api/numbers/exact-json.ts'

/** The time of a revision is right to this much, by the clock of any machine. */
const MARK_ERROR_MS = 1000

/** The note of a rewind that touches claims. */
export const FILES_STAY = 'the files in volumes stay as they are now'

/** What to put back, and from where. */
export interface RewindRequest {
  readonly client: KubeClient
  readonly clock: Clock
  readonly target: UserNamedObject
  /** By default just before the target's last change or deletion, or the end of the backup. */
  readonly when?: PastTimeSelector | undefined
  /** By default the past is the history of the cluster's store. */
  readonly backup?: ObjectHistorySource | undefined
  /** The caller restores the files of the volumes too. */
  readonly restoresFiles?: boolean | undefined
  /** The target is a copy of the backup's namespace. */
  readonly isCopy?: boolean | undefined
  /** Flags such as `--context NAME`, which each proposed kubectl gets. */
  readonly kubectlFlags?: readonly string[] | undefined
}

/** A rewind that is decided, but not written. */
export interface PreparedRewind {
  readonly report: RewindReport
  /** These hold the values of Secrets. */
  readonly steps: readonly RewindWrite[]
}

/** Follows the writes of a rewind. After an abort, no further object is written. */
export interface RewindControl {
  readonly signal?: AbortSignal
  readonly onProgress?: (changes: readonly RewindObjectChange[], total: number) => void
}

/** Finds the writes that put the target back, and has the API check them by dry runs. */
export async function prepareRewind(order: RewindRequest): Promise<PreparedRewind> {
  const { client, clock, target, backup } = order
  const live = await ApiHistorySource.open(client)
  const past = backup ?? live
  const latest = () => latestRevision(live, target)
  if (!isNamespace(target)) await assertInStore(client, latest, target.resource, target)
  const revision = await beforeDeletion(past, target, await chooseRevision(order, past, live))
  // The wrong backup must not read as an order to delete the target.
  if ((await backup?.list(target.resource, target, revision))?.items.length === 0) {
    const text = `the backup has no ${labelOf(target)} at revision ${revision}`
    throw new RewindError('notFound', text)
  }
  const { steps, notes: decided } = await decideAt({ client, past, latest }, order, revision)
  const trial = new RewindStepWriter(client, clock, true)
  // Nothing can be tried in a namespace that does not exist yet.
  const isNew = steps.some((step) => isNamespace(step) && step.live === undefined)
  const changes: RewindObjectChange[] = []
  for (const step of steps) {
    changes.push(isNew && step.namespace ? changeIn(step) : await attempt(trial, step))
  }
  const mark = (await hasTimes(order, live)) ? await past.mark(revision) : undefined
  const isUndo = order.when === undefined && backup === undefined
  const time =
    mark && new Date(isUndo ? await endOf(past, revision, mark) : mark.time).toISOString()
  const notes = [
    ...decided,
    ...(isNamespace(target)
      ? await goneKindNotes({ client, past }, target.name, revision)
      : definitionNotes(steps)),
    ...(await podNotes(order, steps, mark?.time)),
  ]
  const isVain = isNew || changes.every(({ error }) => error !== undefined)
  const refusal = isVain ? changes[0]?.error : undefined
  const isHomeless = refusal === `namespaces "${target.namespace}" not found`
  const obstacle = isHomeless ? `${refusal}; rewind namespace/${target.namespace} instead` : refusal
  const report = { target: labelOf(target), revision, time, changes, notes, obstacle }
  return { steps, report: { ...report, digest: digestOf(steps) } }
}

/**
 * Writes a rewind that was shown. It is decided again, and nothing is written unless the result is
 * the same. After that a write that fails does not stop the others.
 */
export async function performRewind(
  order: Omit<RewindRequest, 'when'>,
  { revision, digest }: Pick<RewindReport, 'revision' | 'digest'>,
  control: RewindControl = {},
): Promise<RewindResult> {
  const { client, target, backup } = order
  const live = await ApiHistorySource.open(client)
  const latest = () => latestRevision(live, target)
  const undoRevision = await latest()
  const { steps } = await decideAt({ client, past: backup ?? live, latest }, order, revision)
  if (digestOf(steps) !== digest) {
    const text = `${labelOf(target)} has changed since the diff was made; nothing was written`
    throw new RewindError('changed', text)
  }
  const written = await writeSteps(order, steps, control)
  const changes = await linkOwners(order, steps.slice(0, written.length), written)
  return { changes, undoRevision }
}

/** A step fails if its object has changed since the decision, which does not stop the others. */
export async function writeSteps(
  { client, clock }: Pick<RewindRequest, 'client' | 'clock'>,
  steps: readonly RewindWrite[],
  { signal, onProgress }: RewindControl = {},
): Promise<readonly RewindObjectChange[]> {
  const writer = new RewindStepWriter(client, clock)
  const changes: RewindObjectChange[] = []
  for (const step of steps) {
    onProgress?.(changes, steps.length)
    if (signal?.aborted) break
    changes.push(await attempt(writer, step))
  }
  return changes
}

/**
 * Gives the objects of these steps their owners back, after all objects are written. Resolves with
 * the changes of those writes, and with each failure among them.
 */
export async function linkOwners(
  { client, clock }: Pick<RewindRequest, 'client' | 'clock'>,
  steps: readonly RewindWrite[],
  written: readonly RewindObjectChange[],
): Promise<readonly RewindObjectChange[]> {
  const writer = new RewindStepWriter(client, clock)
  const changes = [...written]
  for (const step of steps.filter(({ owners }) => owners?.length)) {
    const change = changes.find(({ object }) => object === labelOf(step))
    if (change?.error !== undefined) continue
    await writer.link(step).catch((cause: unknown) => {
      const failed = { ...(change ?? changeIn(step)), remark: undefined, error: errorText(cause) }
      changes[change ? changes.indexOf(change) : changes.length] = failed
    })
  }
  return changes
}

async function podNotes(
  { client, kubectlFlags }: RewindRequest,
  steps: readonly RewindWrite[],
  time = 0,
): Promise<readonly RewindNote[]> {
  const namespace = steps.find((step) => changedKeys(step).length > 0)?.namespace
  if (namespace === undefined) return []
  const pods = await client.list(Pod, { namespace }).catch(ignoring(403))
  if (pods !== undefined) return stalePodNotes(steps, pods.items, time, kubectlFlags)
  return [{ type: 'left', text: 'the environment of running pods, which you may not list' }]
}

async function attempt(writer: RewindStepWriter, step: RewindWrite): Promise<RewindObjectChange> {
  try {
    const remark = await writer.write(step)
    return { ...changeIn(step), ...(remark !== undefined && { remark }) }
  } catch (error) {
    return { ...changeIn(step), error: errorText(error) }
  }
}

async function chooseRevision(
  order: RewindRequest,
  past: ObjectHistorySource,
  live: ApiHistorySource,
): Promise<number> {
  const { clock, target, when, backup } = order
  if (when !== undefined) {
    if (when.type !== 'revision' && !(await hasTimes(order, live))) {
      const why = 'times are estimated from the Leases, which are kept in another store'
      throw new RewindError('noTimes', `${why}; name a revision instead`)
    }
    // The cluster's clock has dated the history, and this machine's may differ.
    const now = (await live.mark())?.time ?? clock.wallTime()
    const later = when.type === 'time' ? Math.max(now, clock.wallTime()) : now
    return revisionOf(past, when, { latest: await latestRevision(past, target), now: later })
  }
  if (backup !== undefined) return latestRevision(past, target)
  for await (const write of writesTo(past, target.resource, target)) {
    if (write.type === 'deleted') return write.revision - 1
    if (isNamespace(target))
      throw new UsageError(
        `${labelOf(target)} still exists; pass --to with the time or revision to rewind it to`,
      )
    if (write.type === 'oldest') throw await tooEarly(past)
    if (write.type === 'created') {
      throw new RewindError('notFound', `${labelOf(target)} has not changed since its creation`)
    }
    if (!write.isRoutine) return write.revision - 1
  }
  const where = target.namespace === undefined ? '' : ` in the namespace ${target.namespace}`
  throw new RewindError('notFound', `no version of ${labelOf(target)} was found${where}; try --to`)
}

/** Whether times can be told. The Leases of another store would give a revision a wrong one. */
async function hasTimes(
  { client, target, backup }: RewindRequest,
  live: ApiHistorySource,
): Promise<boolean> {
  if (backup !== undefined || live.isKeelson) return true
  const latest = () => latestRevision(live, target)
  const scope = { namespace: MARK_NAMESPACE }
  return (await isInStore(client, latest, Lease, scope).catch(ignoring(403))) ?? true
}

/** The time just before the next write. On a quiet cluster, a revision's own is minutes earlier. */
async function endOf(
  past: ObjectHistorySource,
  revision: number,
  own: RevisionTimeMark,
): Promise<number> {
  const next = await past.mark(revision + 1)
  return Math.max(own.time, (next?.time ?? 0) - MARK_ERROR_MS)
}

/** The user of a namespace may be unable to list the namespace itself. */
async function latestRevision(past: ObjectHistorySource, target: UserNamedObject): Promise<number> {
  const mark = past instanceof ApiHistorySource && past.isKeelson ? await past.mark() : undefined
  return mark?.revision ?? (await past.list(target.resource, target))?.revision ?? 0
}

/** A namespace is emptied while it is deleted, so a point in that time means the one before. */
async function beforeDeletion(
  past: ObjectHistorySource,
  target: UserNamedObject,
  revision: number,
): Promise<number> {
  const list = await past.list(target.resource, target, revision).catch(ignoring(403))
  if (!list?.items.some(isDeleting)) return revision
  for await (const version of new ObjectVersionReader(target.resource, target).walk(
    past,
    revision,
  )) {
    const before = version.before as KubeObject | undefined
    if (before !== undefined && !isDeleting(before)) return version.revision - 1
  }
  throw await tooEarly(past)
}

async function decideAt(
  sources: RewindSources,
  { target, restoresFiles, isCopy }: RewindRequest,
  revision: number,
): Promise<RewindDecision> {
  const gather = isNamespace(target) ? gatherNamespace : gatherObject
  const { pairs, unread, gaps } = await gather(sources, target, revision)
  checkTarget(target, pairs, unread.size > 0)
  const storage = await gatherStorage(sources.client, pairs)
  const owners = await gatherOwners(sources.client, pairs)
  const { steps, notes } = decide(pairs, storage, { owners, restoresFiles, isCopy })
  const more = [...unread].map(([why, plurals]): RewindNote => {
    return {
      type: 'left',
      text: `${plurals.join(', ')}: ${why}`,
      ...(gaps?.has(why) && { isGap: true }),
    }
  })
  const keepsVolume = ({ past }: PastAndLiveObject): boolean => volumeNameOf(past) !== undefined
  if (steps.length > 0 && pairs.some(keepsVolume)) {
    more.push({ type: 'left', text: FILES_STAY })
  }
  // The deletion of a namespace would take along whatever stays, or was not read.
  const own = steps.find((step) => isNamespace(step) && step.wanted === undefined)
  const kept = own && [...notes, ...more].length > 0 ? own : undefined
  const why = kept && leave({ ...kept, past: undefined }, 'did not exist then, but stays').notes
  return {
    steps: steps.filter((step) => step !== kept),
    notes: [...notes, ...more, ...(why ?? []), ...helmNotes(steps, isNamespace(target))],
  }
}

function checkTarget(
  target: UserNamedObject,
  pairs: readonly PastAndLiveObject[],
  isPartial: boolean,
): void {
  const label = labelOf(target)
  const own = pairs.find((pair) => labelOf(pair) === label)
  const { past, live } = own ?? {}
  const known = [past, live].filter((object) => object !== undefined)
  if (known.length === 0) {
    if (isPartial) return
    throw new RewindError('notFound', `${label} did not exist then, and does not exist now`)
  }
  if (live !== undefined && isDeleting(live)) {
    throw new RewindError('deleting', `${label} is still being deleted; rewind it when it is gone`)
  }
  if (isNamespace(target) || known.some(isRewindable)) return
  if (own && past && isGone(own) && makerOf(past) === 'none') return
  const [owner] = known.flatMap(({ metadata }) => metadata.ownerReferences ?? [])
  const maker = owner && `belongs to ${ownerLabel(owner)}; rewind that owner instead`
  throw new RewindError(
    'notDeclared',
    `${label} ${maker ?? 'is created by a controller, and cannot be rewound'}`,
  )
}

/** Whether a target stands for all that is in it. */
export function isNamespace({ resource }: Pick<UserNamedObject, 'resource'>): boolean {
  return typeOf(resource) === 'v1 Namespace'
}

function digestOf(steps: readonly RewindWrite[]): string {
  const writes = steps.map((step) => {
    const { live, wanted } = step
    const write = live && wanted ? mergePatch(manifestOf(live), wanted) : wanted
    return [labelOf(step), write, fingerprintOf(live)]
  })
  return createHash('sha256').update(exactText(writes)).digest('hex')
}
