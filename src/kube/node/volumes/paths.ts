// Where the kubelet keeps a pod's volumes. Backup agents and others look for them there.
import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'

/** The manifests of drivers and agents mount this path. */
export const KUBELET_DIR = '/var/lib/kubelet'

/** The kubelet's plugin for each type of volume that has a directory below its pod's. */
const PLUGINS = {
  configMap: 'configmap',
  downwardAPI: 'downward-api',
  emptyDir: 'empty-dir',
  local: 'local-volume',
  nfs: 'nfs',
  projected: 'projected',
  secret: 'secret',
} as const

/** A field of a Volume or a PersistentVolume that names its type. */
export type VolumeType = keyof typeof PLUGINS

/** Whether the kubelet's path leads to the agent's directory. */
export function isKubeletDir(rootDir: string): boolean {
  return existsSync(KUBELET_DIR) && realpathSync(KUBELET_DIR) === realpathSync(rootDir)
}

/** The directory of a volume. That of a claim has the name of its PersistentVolume. */
export function volumePath(podDir: string, type: VolumeType, name: string): string {
  return join(podDir, 'volumes', `kubernetes.io~${PLUGINS[type]}`, name)
}
