// Frees the kubelet's path on a machine of k3s, so that it can lead to Keelson's folder.
import { lstatSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { removeTree } from '../../kube/node/volumes/mount-table.ts'
import { KUBELET_DIR } from '../../kube/node/volumes/paths.ts'
import { hasCode, syncFolder } from '../../os/index.ts'

const ASIDE = `${KUBELET_DIR}.before-keelson`

/** Resolves with false if the folder is a mount point, which cannot be renamed. */
export async function setKubeletFolderAside(): Promise<boolean> {
  if (entryAt(ASIDE) || !entryAt(KUBELET_DIR)) return true
  try {
    await rename(KUBELET_DIR, ASIDE)
  } catch (error) {
    if (hasCode(error, 'EBUSY')) return false
    throw error
  }
  await syncFolder(dirname(ASIDE))
  return true
}

export async function returnKubeletFolder(): Promise<void> {
  if (!entryAt(ASIDE)) return
  if (entryAt(KUBELET_DIR)?.isSymbolicLink()) await rm(KUBELET_DIR)
  await rename(ASIDE, KUBELET_DIR)
  await syncFolder(dirname(ASIDE))
}

/** Deletes the folder that was set aside, as the uninstall script would have. */
export async function removeKubeletFolder(): Promise<void> {
  // A link may lead to a disk that has other files too.
  await (entryAt(ASIDE)?.isDirectory() ? removeTree(ASIDE) : rm(ASIDE, { force: true }))
}

function entryAt(path: string): ReturnType<typeof lstatSync> {
  return lstatSync(path, { throwIfNoEntry: false })
}
