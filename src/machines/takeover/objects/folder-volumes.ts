// PersistentVolumes that are folders on a node, and their form as Keelson's local volumes. Pure.
import { idOf } from '../../../kube/addons/local-volumes/volume-folder-store.ts'
import { Node, PersistentVolume } from '../../../kube/api/generated/core.ts'
import { affinityTo, LOCAL_DRIVER } from '../../../kube/api/objects/local-volumes.ts'
import type { KubeObject } from '../../../kube/api/objects/resource.ts'
import { nodeSelectorMatches } from '../../../kube/api/objects/selectors.ts'
import { KEEPS_OWNERS, PROVISIONED_BY } from '../../../kube/api/objects/volumes.ts'
import { storageBytes } from '../../../kube/csi-protocol/capabilities.ts'
import { isWithin } from '../../../os/index.ts'
import { allOf, k3sFlagIn, uninstalledDirsOf, type TakeoverDistribution } from './origin.ts'

/** The provisioner of k3s's class `local-path`, which users of kubeadm install too. */
export const LOCAL_PATH = 'rancher.io/local-path'

/** A volume whose folder a takeover moves into Keelson's driver. */
export interface TakeoverFolderVolume {
  /** Of the PersistentVolume. */
  readonly name: string
  readonly node: string
  /** Where the old cluster has the files. */
  readonly path: string
  readonly capacityBytes: number
}

/** The `local` and `hostPath` volumes of a cluster. */
export function folderVolumesIn(objects: readonly KubeObject[]): readonly PersistentVolume[] {
  return allOf(objects, PersistentVolume).filter((one) => pathOf(one) !== undefined)
}

export function pathOf({ spec }: PersistentVolume): string | undefined {
  return (spec.local ?? spec.hostPath)?.path
}

/** Whether a provisioner has made the folder, so that only its claim's pods use it. */
export function isProvisioned({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[PROVISIONED_BY] === LOCAL_PATH
}

/** The test for a path that the distribution's uninstall script would delete. */
export function uninstallsIn(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
): (path: string | undefined) => boolean {
  const dirs = uninstalledDirsOf(from, k3sFlagIn(objects, '--data-dir'))
  return (path) => path !== undefined && dirs.some((dir) => isWithin(path, dir))
}

/** The volume as one to move, or else a clause that says why Keelson's driver cannot have it. */
export function movable(
  volume: PersistentVolume,
  objects: readonly KubeObject[],
): TakeoverFolderVolume | string {
  const { accessModes = [], nodeAffinity, volumeMode, capacity } = volume.spec
  const required = nodeAffinity?.required
  const [node, other] = allOf(objects, Node).filter((one) => {
    return required === undefined || nodeSelectorMatches(required, one)
  })
  if (volumeMode === 'Block') return 'it is a block device'
  if (accessModes.some((mode) => mode.endsWith('Many'))) return 'several nodes may mount it'
  if (node === undefined) return 'its node is not in the cluster'
  if (other !== undefined) return 'it is not tied to one node'
  const { name } = volume.metadata
  const path = pathOf(volume) ?? ''
  return { name, node: node.metadata.name, path, capacityBytes: storageBytes(capacity) }
}

/** The same PersistentVolume, with its uid and its claim, as a volume of Keelson's driver. */
export function asLocalVolume(
  volume: PersistentVolume,
  { node }: TakeoverFolderVolume,
): PersistentVolume {
  const { local: _, hostPath, ...spec } = volume.spec
  const { name, annotations } = volume.metadata
  const provisioner = isProvisioned(volume) && { [PROVISIONED_BY]: LOCAL_DRIVER }
  // Kubernetes applies a pod's fsGroup to a local volume, but not to a hostPath.
  const owners = hostPath && { [KEEPS_OWNERS]: 'true' }
  const csi = { driver: LOCAL_DRIVER, volumeHandle: idOf(name) }
  return {
    ...volume,
    metadata: { ...volume.metadata, annotations: { ...annotations, ...provisioner, ...owners } },
    spec: { ...spec, csi, nodeAffinity: affinityTo(node) },
  }
}
