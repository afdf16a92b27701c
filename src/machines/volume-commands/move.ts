// Asks for moves of local volumes, and follows them. The control plane does the work.
import { sleep, UsageError, type Clock } from '../../base/index.ts'
import { candidatesFor, moveObstacle } from '../../kube/addons/local-volumes/control/users.ts'
import { usersOf } from '../../kube/addons/local-volumes/control/users.ts'
import { Node, PersistentVolume, PersistentVolumeClaim } from '../../kube/api/generated/core.ts'
import { Pod } from '../../kube/api/generated/core.ts'
import { StorageClass } from '../../kube/api/generated/storage.ts'
import { conditionOf } from '../../kube/api/objects/conditions.ts'
import { ANY_NODE, CLAIM_CONDITIONS, claimText } from '../../kube/api/objects/local-volumes.ts'
import { nodeOfVolume, VOLUME_MARKS } from '../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { keyOf, type KubeObject, type ObjectName } from '../../kube/api/objects/resource.ts'
import type { Resource } from '../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../kube/api/objects/volume-placement.ts'
import { InformerCache } from '../../kube/client/cache/informer-cache.ts'
import { viewOf, type InformerCacheReader } from '../../kube/client/cache/view.ts'
import { isOutcomeUnknown, type KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'

const LOOK_MS = 300

/** How a command follows moves. */
export interface VolumeMoveWaitOptions {
  readonly client: KubeClient
  readonly clock?: Clock
  /** For how long the moves may wait for an obstacle. The time of a copy does not count. */
  readonly patienceMs: number
  readonly tell: (progress: string) => void
}

/** A volume at the end of its move. */
export type VolumeMoveResult = Readonly<Record<'volume' | 'claim' | 'from' | 'to', string>>

/** The objects on which a move depends, as they are now. */
export async function readVolumes(client: KubeClient): Promise<InformerCacheReader> {
  const caches = new Map<Resource, unknown>()
  for (const resource of [Node, PersistentVolume, PersistentVolumeClaim, Pod, StorageClass]) {
    const cache = new InformerCache<KubeObject>()
    for (const object of (await client.list<KubeObject>(resource)).items) cache.set(object)
    caches.set(resource, cache)
  }
  return viewOf(
    <Type extends KubeObject>(one: Resource<Type>) => caches.get(one) as InformerCache<Type>,
  )
}

/** The volume of a claim, and the others of its pods. */
export function volumesWith(
  view: InformerCacheReader,
  at: ObjectName,
): readonly PersistentVolume[] {
  const claim = view.get(PersistentVolumeClaim, at)
  if (claim === undefined) throw new UsageError(`there is no claim ${keyOf(at)}`)
  const volume = view.get(PersistentVolume, { name: claim.spec.volumeName ?? '' })
  if (volume === undefined) throw new Error(`the claim ${keyOf(at)} has no volume yet`)
  if (nodeOfVolume(volume) !== undefined) return usersOf(view, volume).group
  throw new Error(
    `the volume of ${keyOf(at)} is simulated or belongs to another storage driver, ` +
      'so it cannot move',
  )
}

/** Why a volume cannot move to a node now, which may be {@link ANY_NODE}. */
export function obstacleTo(
  view: InformerCacheReader,
  volume: PersistentVolume,
  to: string,
): string | undefined {
  const from = nodeOfVolume(volume) ?? ''
  const node = view.get(Node, { name: from })
  if (from === to) return undefined
  if (node === undefined || !isReady(node)) return `its node ${from} is not ready`
  if (node.metadata.annotations?.[VOLUME_MARKS.transfers] === undefined) {
    return `the agent of ${from} cannot transfer volumes; upgrade it`
  }
  const users = usersOf(view, volume)
  const target = to === ANY_NODE ? candidatesFor(users, from)[0] : to
  return target === undefined ? 'no other node can take it' : moveObstacle(users, target)
}

/** Without a node, it withdraws the request. */
export async function askToMove(
  client: KubeClient,
  volumes: readonly PersistentVolume[],
  to: string | null,
): Promise<void> {
  const changes = { metadata: { annotations: { [VOLUME_MARKS.moveTo]: to } } }
  for (const { metadata } of volumes) await client.patch(PersistentVolume, metadata, changes)
}

/** Resolves when the volumes have left their nodes, and pods may use them again. */
export async function awaitMoves(
  { client, clock = realClock, patienceMs, tell }: VolumeMoveWaitOptions,
  volumes: readonly PersistentVolume[],
): Promise<readonly VolumeMoveResult[]> {
  const told = new Map<string, string>()
  for (let activeAt = clock.now(); ; await sleep(clock, LOOK_MS)) {
    const states = await Promise.all(volumes.map((one) => stateOf(client, one)))
    const open = states.filter((one) => 'message' in one)
    if (open.length === 0) return states as readonly VolumeMoveResult[]
    for (const { claim, message } of open) {
      if (message !== '' && told.get(claim) !== message) tell(`${claim}: ${message}`)
      if (message !== '') told.set(claim, message)
    }
    if (open.some(({ isActive }) => isActive)) activeAt = clock.now()
    if (clock.now() - activeAt < patienceMs) continue
    const why = open.map(({ claim }) => `${claim}: ${told.get(claim) ?? 'the move has not begun'}`)
    throw new Error(
      `${why.join('; ')}; the move continues in the background, ` +
        'and keelson volume move --cancel cancels it',
    )
  }
}

interface VolumeMoveProgress {
  readonly claim: string
  readonly message: string
  readonly isActive: boolean
}

async function stateOf(
  client: KubeClient,
  before: PersistentVolume,
): Promise<VolumeMoveResult | VolumeMoveProgress> {
  const claim = claimText(before)
  const read = Promise.all([client.get(PersistentVolume, before.metadata), workOf(client, before)])
  const found = await read.catch((error: unknown) => {
    if (!isOutcomeUnknown(error)) throw error
  })
  if (found === undefined) return { claim, message: 'The API does not answer', isActive: false }
  const [volume, work] = found
  if (volume === undefined) throw new Error(`the volume of ${claim} was deleted`)
  const { name, annotations = {} } = volume.metadata
  const isOpen = VOLUME_MARKS.moveTo in annotations || VOLUME_MARKS.held in annotations
  if (isOpen) return { claim, ...work }
  const moved = {
    volume: name,
    claim,
    from: nodeOfVolume(before) ?? '',
    to: nodeOfVolume(volume) ?? '',
  }
  if (moved.from === moved.to) throw new Error(`the move of ${claim} was cancelled`)
  return moved
}

async function workOf(
  client: KubeClient,
  volume: PersistentVolume,
): Promise<Omit<VolumeMoveProgress, 'claim'>> {
  const placement = await client.get(VolumePlacement, volume.metadata)
  const claim =
    placement?.spec.claim && (await client.get(PersistentVolumeClaim, placement.spec.claim))
  if (claim !== undefined) {
    const { reason, message = '' } =
      conditionOf(claim.status.conditions, CLAIM_CONDITIONS.work) ?? {}
    return { message, isActive: reason === 'Copying' || reason === 'Stopping' }
  }
  const reports = Object.values(placement?.status?.nodes ?? {})
  const [message = ''] = reports.flatMap(({ refusal, problem }) => refusal ?? problem ?? [])
  return { message, isActive: reports.some(({ sentBytes }) => sentBytes !== undefined) }
}
