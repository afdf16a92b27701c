import { Node, type PersistentVolume } from '../../kube/api/generated/core.ts'
import { isReplicated } from '../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import {
  candidatesOf,
  VolumePlacement,
  type VolumeDataHolder,
} from '../../kube/api/objects/volume-placement.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'

/** The ready nodes that have a replicated volume's files, or a complete copy of any age. */
export async function readyCandidates(
  client: KubeClient,
  volume: PersistentVolume,
): Promise<readonly VolumeDataHolder[]> {
  const placement = isReplicated(volume) && (await client.get(VolumePlacement, volume.metadata))
  const ready: VolumeDataHolder[] = []
  for (const candidate of placement ? candidatesOf(placement) : []) {
    const node = await client.get(Node, { name: candidate.node })
    if (node !== undefined && isReady(node)) ready.push(candidate)
  }
  return ready
}

/** The names of those nodes. */
export async function nodesWithData(
  client: KubeClient,
  volume: PersistentVolume,
): Promise<readonly string[]> {
  return (await readyCandidates(client, volume)).map(({ node }) => node)
}
