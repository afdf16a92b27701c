// `rewind --with-data`: the files of replicated volumes go back to a snapshot, and the objects to
// the same moment. The user asks by an annotation of each claim, so the right to patch it suffices.
import { errorText, sleep } from '../../../base/index.ts'
import type { StatefulSet } from '../../api/generated/apps.ts'
import { PersistentVolumeClaim, Pod } from '../../api/generated/core.ts'
import { conditionOf } from '../../api/objects/conditions.ts'
import { CLAIM_CONDITIONS, historyOf, VOLUME_MARKS } from '../../api/objects/local-volumes.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isActive } from '../../api/objects/pods.ts'
import type { KubeObject } from '../../api/objects/resource.ts'
import { claimNamesOf } from '../../api/objects/volumes.ts'
import { timeText } from '../../api/times.ts'
import { evictPod } from '../../client/drain.ts'
import { ApiHistorySource, ignoring } from './api-history-source.ts'
import { typeOf } from './declared.ts'
import { writesTo } from './history.ts'
import { RewindError } from './moment.ts'
import { prepareRewind, type RewindRequest } from './rewind.ts'
import { belongsTo } from './volumes.ts'

const LOOK_MS = 300

/** The files of one claim, and the snapshot to which they go. */
export interface ClaimSnapshotRewindTarget {
  readonly namespace: string | undefined
  readonly claim: string
  readonly uid: string
  /** Unix milliseconds. */
  readonly snapshot: number
}

/** What a rewind does to files. */
export interface VolumeRewindPlan {
  /** The last moment that all snapshots show, at or before the one that was asked for. */
  readonly time: number
  readonly files: readonly ClaimSnapshotRewindTarget[]
  /** The claims whose files stay as they are, each with the reason. */
  readonly left: readonly string[]
}

/** Rejects unless a claim of the target has a snapshot of that time. */
export async function planData(order: RewindRequest): Promise<VolumeRewindPlan> {
  const claims = await claimsOf(order)
  if (!claims.some(historyOf)) {
    const advice = 'if the claim was deleted, rewind it without that flag first'
    throw new RewindError(
      'notFound',
      `--with-data needs a claim of the class replicated; ${advice}`,
    )
  }
  const plan = chooseSnapshots(claims, await askedTime(order))
  await assertStoppable(order, plan)
  return plan
}

/** Otherwise the objects would go back, and the files would not. */
async function assertStoppable(
  { client }: RewindRequest,
  { files }: VolumeRewindPlan,
): Promise<void> {
  if (files.length === 0) return
  const all = await client.list(Pod, { namespace: files[0]?.namespace }).catch(ignoring(403))
  for (const pod of (all?.items ?? []).filter(isActive)) {
    if (!files.some(({ claim }) => claimNamesOf(pod).includes(claim))) continue
    const why = controllerOf(pod)
      ? await evictPod(client, pod, true)
          .catch(ignoring(403, 404, 409))
          .catch(errorText)
      : 'no controller would start it again'
    if (why)
      throw new RewindError('inUse', `the pod ${pod.metadata.name} cannot be stopped: ${why}`)
  }
}

/** Pure. A claim that was made later is left, but an older one must have a snapshot. */
export function chooseSnapshots(
  claims: readonly PersistentVolumeClaim[],
  asked: number,
): VolumeRewindPlan {
  const files: ClaimSnapshotRewindTarget[] = []
  const left: string[] = []
  const histories = claims.flatMap((claim) => historyOf(claim) ?? [])
  const everyMs = Math.max(...histories.map((one) => one.everyMs))
  // An earlier rewind has kept the files at a time that is not round.
  const kept = histories.flatMap((one) => one.times.filter((at) => at % one.everyMs !== 0))
  const time = Math.max(asked - (asked % everyMs), ...kept.filter((at) => at <= asked))
  for (const claim of claims) {
    const { namespace, name, uid, creationTimestamp } = claim.metadata
    const times = historyOf(claim)?.times
    const snapshot = Math.max(...(times ?? []).filter((at) => at <= time))
    if (times === undefined) left.push(`the files of ${name}: its class keeps no snapshots`)
    else if (snapshot > 0) files.push({ namespace, claim: name, uid, snapshot })
    else if (histories.length > 1 && Date.parse(creationTimestamp ?? '') > time) {
      left.push(`the files of ${name}: it has no snapshot of that time, and was created later`)
    } else {
      const first =
        times.length > 0 ? `; its earliest snapshot is from ${timeText(Math.min(...times))}` : ''
      throw new RewindError('tooEarly', `the claim ${name} has no snapshot of that time${first}`)
    }
  }
  return { time, files, left }
}

/** What the user is shown before the question. */
export function dataLines({ files, left }: VolumeRewindPlan): readonly string[] {
  return [
    'Files',
    ...files.map(({ claim, snapshot }) => {
      const loss = `loses all that was written since ${timeText(snapshot)}`
      return `  ~ persistentvolumeclaim/${claim} ${loss}, and its pods restart`
    }),
    ...left.map((text) => `  not rewound: ${text}`),
  ]
}

/** The cluster's clock has dated the history, and this machine's may differ. */
export async function clusterTime({ client, clock }: RewindRequest): Promise<number> {
  return Math.floor((await (await ApiHistorySource.open(client)).mark())?.time ?? clock.wallTime())
}

/** Resolves when the files are back. Those of now become the snapshots of `undoTime`. */
export async function rewindData(
  { client, clock }: RewindRequest,
  { files }: VolumeRewindPlan,
  undoTime: number,
  tell: (progress: string) => void,
): Promise<void> {
  for (const { namespace, claim: name, uid, snapshot } of files) {
    const annotations = { [VOLUME_MARKS.rewind]: `${snapshot},${undoTime}` }
    await client.patch(
      PersistentVolumeClaim,
      { namespace, name },
      { metadata: { uid, annotations } },
    )
  }
  for (const { namespace, claim: name } of files) {
    for (let told: string | undefined; ; await sleep(clock, LOOK_MS)) {
      const claim = await client.get(PersistentVolumeClaim, { namespace, name })
      if (claim?.metadata.annotations?.[VOLUME_MARKS.rewind] === undefined) {
        if (claim && historyOf(claim)?.times.includes(undoTime)) break
        throw new Error(
          `the files of ${name} stay as they are: the snapshot is gone, or its pods did not stop`,
        )
      }
      const { message = told } = conditionOf(claim.status.conditions, CLAIM_CONDITIONS.work) ?? {}
      if (message !== told) tell(`${name}: ${(told = message)}`)
    }
  }
}

async function askedTime(order: RewindRequest): Promise<number> {
  const { when } = order
  if (when?.type === 'time') return Math.round(when.time)
  if (when?.type === 'ago') return (await clusterTime(order)) - when.milliseconds
  const { time, revision } = (await prepareRewind(order)).report
  if (time === undefined) throw new RewindError('noTimes', 'the time of that revision is not known')
  return when ? Date.parse(time) : timeBeforeChange(order, revision + 1, Date.parse(time))
}

/**
 * For a revision that the store has not dated, the estimated time may be minutes early.
 * The files would lose the writes of those minutes too, so only the change's own time will do then.
 */
async function timeBeforeChange(
  { client, target }: RewindRequest,
  revision: number,
  marked: number,
): Promise<number> {
  const past = await ApiHistorySource.open(client)
  if ((await past.mark(revision))?.revision === revision) return marked
  const { value: change } = await writesTo(past, target.resource, target, revision).next()
  if (change?.time !== undefined && !change.isTimeEstimated) {
    return Math.max(marked, Date.parse(change.time) - 1)
  }
  const known = `its exact time is not known: it may be minutes after ${timeText(marked)}`
  throw new RewindError('noTimes', `--with-data needs --to for that change, because ${known}`)
}

async function claimsOf({
  client,
  target,
}: RewindRequest): Promise<readonly PersistentVolumeClaim[]> {
  const isNamespace = typeOf(target.resource) === 'v1 Namespace'
  const namespace = isNamespace ? target.name : target.namespace
  const { items } = await client.list(PersistentVolumeClaim, { namespace })
  if (isNamespace) return items
  const object = await client.find(target.resource, target)
  return items.filter((claim) => object !== undefined && uses(object, claim))
}

function uses(object: KubeObject, claim: PersistentVolumeClaim): boolean {
  const { uid, name } = claim.metadata
  const spec =
    (object as Partial<StatefulSet>).spec?.template?.spec ?? (object as Partial<Pod>).spec
  const volumes: Pod['spec']['volumes'] = Array.isArray(spec?.volumes) ? spec.volumes : []
  const isMounted = volumes.some((one) => one.persistentVolumeClaim?.claimName === name)
  return isMounted || object.metadata.uid === uid || belongsTo(object, claim)
}
