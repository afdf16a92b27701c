// Finds the points of a claim, in the cluster and in the backups.
import { errorText } from '../../../base/index.ts'
import type { ResticVolumeSnapshot } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { RestorePointCalls } from '../../../kube/addons/local-volumes/restores/requests.ts'
import { VolumeSnapshot, VolumeSnapshotContent } from '../../../kube/addons/snapshots/resources.ts'
import {
  claimFactsOf,
  dataOfClaim,
  type ClaimWithStoredVolumes,
} from '../../../kube/api/backups/claim-data.ts'
import { Node, PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import type { KubeObject, Resource } from '../../../kube/api/objects/resource.ts'
import { isSimulated } from '../../../kube/api/objects/simulated.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { factsOfVolume } from '../../backups/volumes/claims.ts'
import { localVolumeOf, type LocalVolume } from '../../backups/volumes/cluster.ts'
import type { NodeAgentUnavailability } from './restore-point-agent-client.ts'
import { backupPoint, nodePoint, type RestorePoint, type RestorePointKind } from './points.ts'
import type { RestoreCommandDeps } from './session.ts'

export type ClaimName = Readonly<Record<'namespace' | 'name', string>>

/** What there is of a claim's files. */
export interface ClaimRestorePointList {
  /** The newest first. */
  readonly points: readonly RestorePoint[]
  /** The nodes that may have more. */
  readonly unasked: readonly NodeAgentUnavailability[]
}

/** What there is of one volume on the nodes. */
export interface VolumeRestorePointList extends ClaimRestorePointList {
  /** It was read first, so the points are of its epoch or of a later one. */
  readonly placement: VolumePlacement | undefined
}

/** The saved volumes at a place. */
export interface VolumeBackupsAtLocation {
  readonly saved: readonly ResticVolumeSnapshot[]
  readonly location: { readonly url: string }
}

/** The local volume to which a claim is bound now. */
export function boundVolume(view: InformerCacheReader, at: ClaimName): LocalVolume | undefined {
  const name = view.get(PersistentVolumeClaim, at)?.spec.volumeName ?? ''
  const volume = view.get(PersistentVolume, { name })
  const local = volume && localVolumeOf(volume)
  return local?.claim === keyOf(at) ? local : undefined
}

/** The backups of a claim, the newest first. */
export function backupPoints(
  backups: VolumeBackupsAtLocation | undefined,
  facts: ClaimWithStoredVolumes,
): readonly RestorePoint[] {
  if (backups === undefined) return []
  return dataOfClaim(
    backups.saved.map((one) => backupPoint(one, backups.location.url)),
    facts,
  )
}

/** Asks all nodes, since the store may have forgotten where the files are. */
export async function surveyClaim(
  session: RestoreCommandDeps,
  view: InformerCacheReader,
  at: ClaimName,
  backups: VolumeBackupsAtLocation | undefined,
): Promise<ClaimRestorePointList> {
  const claim = keyOf(at)
  const all = view.list(PersistentVolume).flatMap((one) => localVolumeOf(one) ?? [])
  const own = all.filter((one) => one.claim === claim)
  const known = { own, live: boundVolume(view, at) }
  const facts = claimFactsOf(
    claim,
    own.map(({ object }) => object),
    known.live?.object,
  )
  const handles = own.map(({ handle }) => handle)
  const saved = backupPoints(backups, facts)
  const snapshots = await snapshotsOf(session.client, at)
  const volumes = [...new Set([...handles, ...[...saved, ...snapshots].map((one) => one.volume)])]
  const { points, unasked } = await askNodes(session, view, { volumes, claim }, known)
  // An administrator may have given an earlier volume of this claim to another.
  const foreign = all.filter((one) => one.claim !== '' && one.claim !== claim)
  const named = points
    .filter(({ volume }) => foreign.every(({ handle }) => handle !== volume))
    .map((one) => {
      const name = snapshots.find(({ handle }) => handle === one.name)?.name ?? one.name
      const time = one.kind === 'retained' ? releaseTime(own, one.volume) : undefined
      return { ...one, name, claim, ...(time !== undefined && { time, isDated: true }) }
    })
  return { points: dataOfClaim([...saved, ...named], facts), unasked }
}

/** When a volume lost its claim. Undefined after a restore of the store, which may not know. */
function releaseTime(volumes: readonly LocalVolume[], handle: string): number | undefined {
  const { metadata, status } = volumes.find((one) => one.handle === handle)?.object ?? {}
  const isKnown = status?.phase === 'Released' && !metadata?.annotations?.[VOLUME_MARKS.kept]
  // The time has whole seconds, and the files have all that a backup of that second has.
  return (isKnown && Date.parse(status.lastPhaseTransitionTime ?? '') + 999) || undefined
}

/** The points of one volume on the nodes. */
export async function surveyVolume(
  session: RestoreCommandDeps,
  view: InformerCacheReader,
  volume: LocalVolume,
): Promise<VolumeRestorePointList> {
  const placement = await session.client.get(VolumePlacement, volume.object.metadata)
  const request = { volumes: [volume.handle], claim: '' }
  const { points, unasked } = await askNodes(session, view, request, {
    own: [volume],
    live: volume,
  })
  return { points: dataOfClaim(points, factsOfVolume(volume)), unasked, placement }
}

/** `own` are the volumes that the store knows, and `live` is the one that pods use. */
async function askNodes(
  { agents }: RestoreCommandDeps,
  view: InformerCacheReader,
  request: RestorePointCalls['points']['request'],
  { own, live }: { readonly own: readonly LocalVolume[]; readonly live: LocalVolume | undefined },
): Promise<ClaimRestorePointList> {
  const kindOf = (handle: string, node: string): RestorePointKind => {
    if (!own.some((one) => one.handle === handle && one.node === node)) return 'orphan'
    return handle === live?.handle ? 'live' : 'retained'
  }
  const real = view.list(Node).filter((one) => !isSimulated(one))
  const nodes = new Set([...own.map(({ node }) => node), ...real.map((one) => one.metadata.name)])
  const answers = [...nodes].map(async (node): Promise<ClaimRestorePointList> => {
    const absence = await agents.absenceOf(node)
    if (absence !== undefined) return { points: [], unasked: [absence] }
    try {
      const found = (await agents.ask(node, 'points', request)).points
      const points = found.map((one) => nodePoint(one, node, kindOf(one.volume, node)))
      return { points, unasked: [] }
    } catch (error) {
      return { points: [], unasked: [{ node, state: 'unreachable', why: errorText(error) }] }
    }
  })
  const surveys = await Promise.all(answers)
  // The primary comes first, so a snapshot that its replica has too is taken from there.
  const reversed = surveys.flatMap(({ points }) => points).toReversed()
  const points = [...new Map(reversed.map((one) => [one.id, one])).values()]
  return { points, unasked: surveys.flatMap(({ unasked }) => unasked) }
}

/** A claim's VolumeSnapshots, which outlive it, with the driver's names for them. */
async function snapshotsOf(
  client: KubeClient,
  at: ClaimName,
): Promise<readonly Readonly<Record<'name' | 'handle' | 'volume', string>>[]> {
  const snapshots = await listIfServed(client, VolumeSnapshot, at.namespace)
  const own = snapshots.filter(({ spec }) => spec.source.persistentVolumeClaimName === at.name)
  const contents = own.length === 0 ? [] : await listIfServed(client, VolumeSnapshotContent)
  return own.flatMap(({ metadata: { name, uid } }) => {
    const content = contents.find(({ spec }) => spec.volumeSnapshotRef.uid === uid)
    const handle = content?.status?.snapshotHandle
    const volume = content?.spec.source.volumeHandle
    return handle && volume ? { name, handle, volume } : []
  })
}

async function listIfServed<Type extends KubeObject>(
  client: KubeClient,
  resource: Resource<Type>,
  namespace?: string,
): Promise<readonly Type[]> {
  try {
    return (await client.list(resource, { namespace })).items
  } catch (error) {
    if (hasStatus(error, 404)) return []
    throw error
  }
}
