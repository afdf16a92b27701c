// Carries out the plans for claims. All files are built first, so a failure until then changes
// nothing that a pod uses.
import { errorText, sleep } from '../../../base/index.ts'
import { hasLapsed } from '../../../kube/addons/local-volumes/control/situation.ts'
import { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../kube/api/generated/core.ts'
import { conditionOf } from '../../../kube/api/objects/conditions.ts'
import {
  CLAIM_CONDITIONS,
  VOLUME_MARKS,
  type VolumeRestoreRequest,
} from '../../../kube/api/objects/local-volumes.ts'
import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import { hasStatus, isOutcomeUnknown, type KubeClient } from '../../../kube/client/kube-client.ts'
import { askToMove, awaitMoves } from '../../volume-commands/move.ts'
import { fillFromPoint } from './fill.ts'
import { claimVolume, createVolume, discardVolume } from './new-volume.ts'
import type { NewVolumeRestorePlan, ClaimRestorePlan, InPlaceRestorePlan } from './plan.ts'
import { nodePoint, pointText, type RestorePoint } from './points.ts'
import { changedError, recheck } from './recheck.ts'
import type { RestoreCommandDeps } from './session.ts'

const LOOK_MS = 200
/** For how long the control plane and the pods may take. The copy of the files does not count. */
const PATIENCE_MS = 300_000
/** A former primary that is not the new one sets its files aside a moment later. */
const ASIDE_MS = 10_000
/** These states of a claim are why a restore runs. Their advice would read as its failure. */
const CAUSES: ReadonlySet<string | undefined> = new Set(['FilesMissing', 'Recovering'])

/** A claim whose files are restored, and which pods may use. */
export interface ClaimRestoreResult {
  readonly claim: string
  readonly volume: string
  readonly node: string
  readonly point: string
  /** The point that has the replaced files. */
  readonly aside?: RestorePoint | undefined
}

/** Builds the files of all plans, and runs `use`. What that has not put to use is deleted again. */
export async function withFiles<Result>(
  session: RestoreCommandDeps,
  plans: readonly ClaimRestorePlan[],
  use: () => Promise<Result>,
): Promise<Result> {
  const begun: ClaimRestorePlan[] = []
  try {
    for (const plan of plans) {
      begun.push(plan)
      await fill(session, plan)
    }
    session.signal.throwIfAborted()
    try {
      return await use()
    } finally {
      // Some of the claims may be restored although it has failed.
      await markSaved(session)
    }
  } catch (error) {
    for (const plan of begun) await discard(session, plan).catch(() => undefined)
    throw error
  }
}

/** Makes the claim and its PersistentVolume, and resolves when they are bound. */
export async function openNew(
  session: RestoreCommandDeps,
  plan: NewVolumeRestorePlan,
): Promise<ClaimRestoreResult> {
  const { client } = session
  const { at, volume, node } = plan
  const made = await createVolume(client, await claimVolume(client, at, volume), volume, node)
  const isBound = async (): Promise<boolean> => {
    const claim = await client.get(PersistentVolumeClaim, at)
    return claim?.status.phase === 'Bound' && claim.spec.volumeName === volume.name
  }
  if (!(await waitFor(session, PATIENCE_MS, isBound))) {
    throw new Error(
      `the files are in the volume ${volume.name}, but ${keyOf(at)} is not bound to it`,
    )
  }
  await readBack(session, node, volume.handle)
  return finish(session, plan, made)
}

/** Asks for all at once, so that no pod starts with some of its volumes still unchanged. */
export async function openInPlace(
  session: RestoreCommandDeps,
  plans: readonly InPlaceRestorePlan[],
): Promise<readonly ClaimRestoreResult[]> {
  const before = await Promise.all(plans.map((plan) => filesAside(session, plan)))
  const requests = new Map<InPlaceRestorePlan, VolumeRestoreRequest>()
  for (const plan of plans) requests.set(plan, await getReady(session, plan))
  for (const [{ volume }, request] of requests) {
    const { name, uid } = volume.object.metadata
    const annotations = { [VOLUME_MARKS.restore]: JSON.stringify(request) }
    await session.client.patch(PersistentVolume, { name }, { metadata: { uid, annotations } })
  }
  // The control plane evicts only pods that have files and would start again.
  const others = plans.flatMap(({ pods, hasFiles, isPrimaryLost }) => {
    return pods.filter((pod) => !controllerOf(pod) || (!hasFiles && !isPrimaryLost))
  })
  for (const pod of others) {
    const preconditions = { uid: pod.metadata.uid }
    await session.client.delete(Pod, pod.metadata, { preconditions }).catch((error: unknown) => {
      if (!hasStatus(error, 404, 409)) throw error
    })
  }
  for (const [plan, request] of requests) await awaitOpen(session, plan, request)
  const restored: ClaimRestoreResult[] = []
  for (const [at, plan] of plans.entries()) {
    const aside = await newAside(session, plan, before[at] ?? [])
    const now = await session.client.get(PersistentVolume, plan.volume.object.metadata)
    restored.push({ ...(await finish(session, plan, now ?? plan.volume.object)), aside })
  }
  return restored
}

async function markSaved(session: RestoreCommandDeps): Promise<void> {
  if (session.signal.aborted) return
  await session.markSaved().catch((error: unknown) => {
    session.tell(
      `warning: status may not show the backups of the restored files: ${errorText(error)}`,
    )
  })
}

async function fill(session: RestoreCommandDeps, plan: ClaimRestorePlan): Promise<void> {
  const { point, node } = plan
  const { capacityBytes } = plan.type === 'new' ? plan.volume : plan
  const token = plan.type === 'new' ? undefined : plan.token
  session.tell(`${labelOf(plan)}: restoring ${pointText(point)} to ${node}`)
  const to = { volume: plan.volume.handle, capacityBytes, token }
  await fillFromPoint(session, point, node, to).catch((cause: unknown) => {
    throw new Error(`${labelOf(plan)} was not restored: ${errorText(cause)}`, { cause })
  })
}

/** Staged files stay if the control plane has been asked for them, or may have been. */
async function discard(
  { client, agents }: RestoreCommandDeps,
  plan: ClaimRestorePlan,
): Promise<void> {
  if (plan.type === 'new') return discardVolume(client, plan.volume, plan.node)
  const { volume, node, token } = plan
  const { metadata } = volume.object
  const asked = (await client.get(PersistentVolume, metadata))?.metadata.annotations
  if (asked?.[VOLUME_MARKS.restore]?.includes(token)) return
  if ((await client.get(VolumePlacement, metadata))?.spec.restoredBy === token) return
  await agents.ask(node, 'discard', { volume: volume.handle, token })
}

/** Resolves with the request for the restore, unless something has changed since its plan. */
async function getReady(
  session: RestoreCommandDeps,
  plan: InPlaceRestorePlan,
): Promise<VolumeRestoreRequest> {
  const { agents } = session
  const { volume, replica, capacityBytes } = plan
  const request = await recheck(session, plan)
  if ((await agents.ask(plan.node, 'progress', { volume: volume.handle })).token !== plan.token) {
    throw new Error(
      `${labelOf(plan)} was not restored: another restore of it started in the meantime`,
    )
  }
  if (replica?.node !== undefined)
    await agents.ask(replica.node, 'keepReplica', { volume: volume.handle, capacityBytes })
  return request
}

async function awaitOpen(
  session: RestoreCommandDeps,
  plan: InPlaceRestorePlan,
  request: VolumeRestoreRequest,
): Promise<void> {
  const { client, tell } = session
  const { at, volume, node, token } = plan
  const { metadata } = volume.object
  let told = 'the control plane has not started it yet'
  const isOver = async (): Promise<boolean> => {
    const now = await client.get(PersistentVolume, metadata)
    if (!now?.metadata.annotations?.[VOLUME_MARKS.restore]?.includes(token)) return true
    const placement = await client.get(VolumePlacement, metadata)
    if (placement && placement.spec.restoredBy !== token && hasLapsed(request, placement)) {
      await withdraw(client, now)
      return false
    }
    const claim = at.name === '' ? undefined : await client.get(PersistentVolumeClaim, at)
    const work = conditionOf(claim?.status.conditions, CLAIM_CONDITIONS.work)
    const { message = told } = work ?? {}
    if (message !== told && !CAUSES.has(work?.reason)) tell(`${labelOf(plan)}: ${message}`)
    told = message
    return false
  }
  if (!(await waitFor(session, PATIENCE_MS, isOver))) {
    const advice = `kubectl annotate pv ${metadata.name} ${VOLUME_MARKS.restore}-`
    const state = `the restore of ${labelOf(plan)} has not finished (${told})`
    throw new Error(
      `${state}; it continues in the background, and you can cancel it with: ${advice}`,
    )
  }
  const placement = await client.get(VolumePlacement, metadata)
  if (placement?.spec.restoredBy !== token) {
    if (placement && hasLapsed(request, placement))
      throw changedError(plan, `${placement.spec.holder} has reported newer files`)
    throw new Error(`the restore of ${labelOf(plan)} was cancelled, and its files are unchanged`)
  }
  const { holder, epoch, origin } = placement.spec
  // A node that has lost the staged files goes on with those that it had.
  if (holder !== node || origin?.token !== token) {
    throw new Error(
      `${labelOf(plan)} now uses files on ${holder} that are not the restored ones; ` +
        'restore it again',
    )
  }
  await readBack(session, node, volume.handle, epoch)
}

/** The control plane removes a request that has lapsed only once the volume is at rest. */
async function withdraw(client: KubeClient, { metadata }: PersistentVolume): Promise<void> {
  const { resourceVersion } = metadata
  const changes = { metadata: { resourceVersion, annotations: { [VOLUME_MARKS.restore]: null } } }
  await client.patch(PersistentVolume, metadata, changes).catch((error: unknown) => {
    if (!hasStatus(error, 409)) throw error
  })
}

/** Asks the node itself, whose disk outranks the store. */
async function readBack(
  { agents }: RestoreCommandDeps,
  node: string,
  handle: string,
  epoch?: string,
): Promise<void> {
  const { points } = await agents.ask(node, 'points', { volumes: [handle], claim: '' })
  const files = points.find(({ kind }) => kind === 'files')
  if (files !== undefined && (epoch === undefined || files.version?.epoch === epoch)) return
  throw new Error(`the node ${node} does not have the restored files of the volume ${handle}`)
}

async function filesAside(
  { agents }: RestoreCommandDeps,
  { volume, node, hasFiles, replica }: InPlaceRestorePlan,
): Promise<readonly RestorePoint[]> {
  const request = { volumes: [volume.handle], claim: '' }
  const asked = hasFiles ? volume.node : (replica?.node ?? node)
  const { points } = await agents.ask(asked, 'points', request)
  return points.filter(({ kind }) => kind === 'aside').map((one) => nodePoint(one, asked, 'aside'))
}

async function newAside(
  session: RestoreCommandDeps,
  plan: InPlaceRestorePlan,
  before: readonly RestorePoint[],
): Promise<RestorePoint | undefined> {
  let found: RestorePoint | undefined
  const isThere = async (): Promise<boolean> => {
    found = (await filesAside(session, plan)).find(({ id }) => before.every((one) => one.id !== id))
    return found !== undefined
  }
  const isLate = plan.hasFiles && plan.node !== plan.volume.node
  await waitFor(session, isLate ? ASIDE_MS : 0, isThere)
  return found
}

async function finish(
  { client, clock, tell }: RestoreCommandDeps,
  plan: ClaimRestorePlan,
  volume: PersistentVolume,
): Promise<ClaimRestoreResult> {
  const { point, node, finalNode } = plan
  if (finalNode !== node) {
    tell(`${labelOf(plan)}: the files are restored on ${node}, and move to ${finalNode}`)
    await askToMove(client, [volume], finalNode)
    await awaitMoves({ client, clock, patienceMs: PATIENCE_MS, tell }, [volume])
  }
  return { claim: labelOf(plan), volume: volume.metadata.name, node: finalNode, point: point.id }
}

/** Resolves with false after the time. An API server that restarts only costs a look. */
async function waitFor(
  { clock, signal }: RestoreCommandDeps,
  patienceMs: number,
  isDone: () => Promise<boolean>,
): Promise<boolean> {
  for (const end = clock.now() + patienceMs; ; await sleep(clock, LOOK_MS)) {
    const isOver = await isDone().catch((error: unknown) => {
      if (!isOutcomeUnknown(error)) throw error
    })
    if (isOver === true) return true
    if (signal.aborted)
      throw new Error('this command was interrupted, but the restore continues in the background')
    if (clock.now() >= end) return false
  }
}

function labelOf(plan: ClaimRestorePlan): string {
  return plan.type === 'new'
    ? keyOf(plan.at)
    : plan.volume.claim || plan.volume.object.metadata.name
}
