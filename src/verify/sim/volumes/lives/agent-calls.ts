// A model of what commands ask of agents: their points, and the files of a restore.
import { volumesAskedFor } from '../../../../kube/addons/local-volumes/restores/node-points.ts'
import { POINTS_ROUTE } from '../../../../kube/addons/local-volumes/restores/requests.ts'
import type {
  RestoredFilesDestination,
  NodeRestorePoint,
  NodeRestorePointRef,
  RestorePointRequest,
} from '../../../../kube/addons/local-volumes/restores/requests.ts'
import { Lease } from '../../../../kube/api/generated/coordination.ts'
import type { VolumeVersion } from '../../../../kube/api/objects/volume-version.ts'
import { timeText } from '../../../../kube/api/times.ts'
import { ApiRefusal } from '../../../../kube/client/api-client.ts'
import type { SimWorld } from '../../sim-world.ts'
import type { SimNodeMonitor } from '../control-plane.ts'
import type { VolumeWriteBitset } from '../volume-sim-judge.ts'
import type { VolumeSimApiRequest } from '../sim-client.ts'
import { newestPoint, versionOfFiles } from '../sim-files.ts'
import type { VolumeSimNode } from '../volume-sim-node.ts'

interface SimAgentCallCluster {
  readonly world: SimWorld
  readonly monitor: SimNodeMonitor
  nodeNamed(name: string | undefined): VolumeSimNode | undefined
}

/** Answers the requests for a node's Lease, and those that go to its agent. */
export function answerCommand(
  cluster: SimAgentCallCluster,
  { plural, name = '', rest, body }: VolumeSimApiRequest,
): object | undefined {
  if (plural === Lease.plural) {
    const silentMs = Math.min(cluster.monitor.silenceOf(name), 3_600_000)
    return {
      metadata: { name },
      spec: { renewTime: timeText(cluster.world.clock.wallTime() - silentMs) },
    }
  }
  if (rest?.startsWith('proxy/') !== true) return undefined
  const node = cluster.nodeNamed(name)
  if (node?.agent.running !== true)
    throw new ApiRefusal('ServiceUnavailable', 'no route to host', 503)
  if (rest === `proxy/${POINTS_ROUTE}`)
    return answerPoints(node, body as unknown as RestorePointRequest)
  // The only other call is the driver's DeleteVolume, for the files of a restore that has failed.
  node.volumeOf(body?.['volumeId'] as string).disk.files = undefined
  return { response: {} }
}

/** As `fillDestination`. */
export function fill(
  node: VolumeSimNode,
  { volume, token }: RestoredFilesDestination,
  writes: VolumeWriteBitset,
  version: VolumeVersion | undefined,
): void {
  const { disk } = node.volumeOf(volume)
  if (token === undefined) disk.files = { writes }
  else disk.staged = { writes, version, token }
}

/** Undefined if the node no longer has the point. */
export function findPoint(
  node: VolumeSimNode,
  { volume, kind, name }: NodeRestorePointRef,
): (NodeRestorePoint & { readonly writes: VolumeWriteBitset }) | undefined {
  return pointsOf(node, volume).find((one) => one.kind === kind && one.name === name)
}

function answerPoints(node: VolumeSimNode, request: RestorePointRequest): object {
  if (request.type === 'points') {
    const records = [...node.volumes.values()].flatMap(({ disk }) => disk.record ?? [])
    const asked = volumesAskedFor(
      request.claim === '' ? [] : records,
      request.volumes,
      request.claim,
    )
    return {
      points: asked.flatMap((known) =>
        pointsOf(node, known.volume).map((one) => ({ ...one, ...known })),
      ),
    }
  }
  if (request.type === 'copy') {
    const found = findPoint(node, request.point)
    if (found === undefined)
      return { error: `the node ${node.name} no longer has this restore point` }
    fill(node, request.to, found.writes, found.version)
    return { isDone: true }
  }
  if (!('volume' in request)) return { error: 'the simulated agent reads no files' }
  const { disk } = node.volumeOf(request.volume)
  const replica = newestPoint(disk)
  if (request.type === 'keepReplica' && replica) disk.aside = [...disk.aside, replica]
  if (request.type === 'discard' && disk.staged?.token === request.token) disk.staged = undefined
  return { token: disk.staged?.token }
}

/** As `pointsOfVolume`. */
function pointsOf(
  node: VolumeSimNode,
  volume: string,
): readonly (NodeRestorePoint & { readonly writes: VolumeWriteBitset })[] {
  const { disk } = node.volumeOf(volume)
  const { files, points, aside, record } = disk
  const time = node.agent.time.wallTime()
  const present = {
    kind: 'files',
    time,
    version: versionOfFiles(disk),
    capacityBytes: record?.capacityBytes,
  } as const
  const replica = files ? undefined : newestPoint(disk)
  const all = [
    ...(files ? [{ ...present, writes: files.writes }] : []),
    ...(replica ? [{ ...replica, kind: 'replica' } as const] : []),
    ...points
      .filter(({ isHistory }) => isHistory)
      .map((one) => ({ ...one, kind: 'history' }) as const),
    ...aside.map((one, at) => ({ ...one, kind: 'aside', name: `aside-${at}` }) as const),
  ]
  return all.map((one) => ({ ...one, volume }))
}
