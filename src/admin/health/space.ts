// `keelson status` on the nodes' disks, and on local volumes that are filling up.
import { PersistentVolume, type Node } from '../../kube/api/generated/core.ts'
import { conditionOf, isTrue } from '../../kube/api/objects/conditions.ts'
import {
  DISK_FILLING,
  fullnessCode,
  fullnessText,
  fullVolumesOf,
  roomierSize,
} from '../../kube/api/objects/reports/disk-space.ts'
import { nodeOfVolume } from '../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { verdictsOf, type Finding } from '../../run/finding.ts'

const FINDINGS_MAX = 10
const { warning } = verdictsOf('space')

/** A node may not list PersistentVolumes, so without `client` only the disks are judged. */
export async function checkSpace(
  nodes: readonly Node[],
  client: KubeClient | undefined,
): Promise<Finding[]> {
  const hasFull = nodes.some((node) => fullVolumesOf(node).size > 0)
  const volumes = hasFull && client ? (await client.list(PersistentVolume)).items : []
  return judgeSpace(nodes, volumes)
}

/** What a node that is not ready has said last may be out of date. */
export function judgeSpace(
  nodes: readonly Node[],
  volumes: readonly PersistentVolume[],
): Finding[] {
  const ready = nodes.filter(isReady)
  const all = [...ready.flatMap(judgeDisk), ...ready.flatMap((node) => judgeVolumes(node, volumes))]
  if (all.length <= FINDINGS_MAX) return all
  const more = `${all.length - FINDINGS_MAX} more disks or volumes are filling up`
  return [...all.slice(0, FINDINGS_MAX), warning('MoreFindings', more, 'run keelson why -A')]
}

function judgeDisk({ metadata: { name }, status: { conditions } }: Node): Finding | [] {
  const filling = conditionOf(conditions, DISK_FILLING)?.message
  if (!isTrue(conditions, 'DiskPressure')) {
    const remedy = 'stop that pod, or give it a limit of ephemeral-storage or a larger claim'
    return filling === undefined
      ? []
      : warning(DISK_FILLING, `the disk of ${name} is filling: ${filling}`, remedy)
  }
  const state = `the disk of ${name} is nearly full, so it evicts pods and takes no new ones`
  return warning(
    'DiskPressure',
    filling === undefined ? state : `${state}: ${filling}`,
    'free space on it',
  )
}

function judgeVolumes(node: Node, volumes: readonly PersistentVolume[]): Finding[] {
  const full = fullVolumesOf(node)
  return volumes.flatMap((volume) => {
    const fullness = full.get(volume.metadata.name)
    const isInUse = volume.status.phase === 'Bound' && nodeOfVolume(volume) === node.metadata.name
    if (fullness === undefined || !isInUse) return []
    const { namespace, name } = volume.spec.claimRef ?? {}
    const patch = { spec: { resources: { requests: { storage: roomierSize(fullness) } } } }
    return warning(
      fullnessCode(fullness),
      `the volume of the claim ${namespace}/${name} ${fullnessText(fullness)}`,
      `run kubectl -n ${namespace} patch pvc/${name} -p '${JSON.stringify(patch)}'`,
    )
  })
}
