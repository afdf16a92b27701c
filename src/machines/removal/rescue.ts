// What becomes of the local volumes of a machine that is removed.
import { errorText } from '../../base/index.ts'
import { claimOf, podsOf } from '../../kube/addons/local-volumes/control/users.ts'
import { MANAGED_BY } from '../../kube/addons/snapshots/binding.ts'
import { VolumeSnapshotContent } from '../../kube/addons/snapshots/resources.ts'
import { Node, PersistentVolume } from '../../kube/api/generated/core.ts'
import { claimText, ANY_NODE, isDiscarded } from '../../kube/api/objects/local-volumes.ts'
import { nodeOfVolume } from '../../kube/api/objects/local-volumes.ts'
import { controllerOf } from '../../kube/api/objects/owners.ts'
import { OUT_OF_SERVICE } from '../../kube/api/objects/taints.ts'
import type { VolumeDataHolder } from '../../kube/api/objects/volume-placement.ts'
import { newestOf } from '../../kube/api/objects/volume-version.ts'
import { evictPod } from '../../kube/client/drain.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { nodesWithData, readyCandidates } from '../volume-commands/copies.ts'
import { askToMove, awaitMoves, obstacleTo, readVolumes } from '../volume-commands/move.ts'
import type { VolumeMoveWaitOptions, VolumeMoveResult } from '../volume-commands/move.ts'

/** A volume moves, goes on from its copy, or is lost for a reason. */
export interface VolumeRescueOutcome {
  readonly volume: PersistentVolume
  readonly fate: 'moves' | 'failsOver' | 'lost'
  readonly why?: string | undefined
  /** The replica that would take over. */
  readonly replica?: VolumeDataHolder | undefined
}

/** `refusal` is a flag's reason against any move. */
export async function volumeFates(
  client: KubeClient,
  node: string,
  refusal: string | undefined,
): Promise<readonly VolumeRescueOutcome[]> {
  const view = await readVolumes(client)
  const fateOf = async (volume: PersistentVolume): Promise<VolumeRescueOutcome> => {
    if (isDiscarded(volume))
      return {
        volume,
        fate: 'lost',
        why: 'its claim was deleted, and it was kept only for keelson rewind',
      }
    const claim = claimOf(view, volume)
    if (claim && controllerOf(claim)?.kind === 'Pod')
      return {
        volume,
        fate: 'lost',
        why: 'it is an ephemeral volume, which is deleted with its pod',
      }
    const why = refusal ?? obstacleTo(view, volume, ANY_NODE)
    if (why === undefined) return { volume, fate: 'moves' }
    const others = (await readyCandidates(client, volume)).filter((one) => one.node !== node)
    const [replica] = newestOf(others)
    return { volume, fate: replica ? 'failsOver' : 'lost', why, replica }
  }
  const own = view.list(PersistentVolume).filter((one) => nodeOfVolume(one) === node)
  return Promise.all(own.map(fateOf))
}

/** What else is only on a node: snapshots, and the copies of volumes whose own node is down. */
export async function otherLosses(client: KubeClient, node: string): Promise<readonly string[]> {
  const labelSelector = `${MANAGED_BY}=${node}`
  const contents = await client
    .list(VolumeSnapshotContent, { labelSelector })
    .catch((error: unknown) => {
      if (!hasStatus(error, 400, 404)) throw error
    })
  const losses = (contents?.items ?? []).map(
    ({ spec: { volumeSnapshotRef: own } }) => `the snapshot ${own.namespace}/${own.name}`,
  )
  for (const volume of (await client.list(PersistentVolume)).items) {
    const isLast =
      nodeOfVolume(volume) !== node && (await nodesWithData(client, volume)).join() === node
    if (isLast) losses.push(`the last copy of ${claimText(volume)} on a running node`)
  }
  return losses.map((loss) => `removing the machine loses ${loss}`)
}

/** Moves volumes off a cordoned node, before its drain, so that their pods run during the copy. */
export async function moveAway(
  following: VolumeMoveWaitOptions,
  volumes: readonly PersistentVolume[],
): Promise<readonly VolumeMoveResult[]> {
  if (volumes.length === 0) return []
  const { client } = following
  const view = await readVolumes(client)
  // A move would wait for these, which the drain deletes anyway.
  const bare = volumes.flatMap((one) => podsOf(view, one)).filter((pod) => !controllerOf(pod))
  for (const pod of new Set(bare)) await evictPod(client, pod)
  await askToMove(client, volumes, ANY_NODE)
  return awaitMoves(following, volumes)
}

/** Has the replicas take over, unless a backup is newer. The node's access must have ended. */
export async function failOver(
  following: VolumeMoveWaitOptions,
  name: string,
  volumes: readonly PersistentVolume[],
): Promise<readonly VolumeMoveResult[]> {
  if (volumes.length === 0) return []
  const { client } = following
  const others = (await client.get(Node, { name }))?.spec.taints?.filter(
    ({ key }) => key !== OUT_OF_SERVICE,
  )
  const taints = [...(others ?? []), { key: OUT_OF_SERVICE, effect: 'NoExecute' }]
  await askToMove(client, volumes, ANY_NODE)
  await client.patch(Node, { name }, { spec: { taints } })
  return awaitMoves(following, volumes).catch((cause: unknown) => {
    const advice = 'keelson volume list says why a replica does not take over'
    throw new Error(`${errorText(cause)}; ${advice}`, { cause })
  })
}
