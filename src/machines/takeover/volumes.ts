// Moves the folders of volumes into Keelson's driver, and back. No step deletes a volume's files.
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { mkdtemp, rename, rm, rmdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { SILENT_LOG } from '../../base/index.ts'
import { usedBytes } from '../../kube/addons/local-volumes/copying.ts'
import { idOf } from '../../kube/addons/local-volumes/volume-folder-store.ts'
import { mountHolding } from '../../kube/addons/local-volumes/mounts.ts'
import { LOCAL_DRIVER } from '../../kube/addons/local-volumes/names.ts'
import { openStorage } from '../../kube/addons/local-volumes/storage.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import {
  hasCode,
  isWithin,
  readMountTable,
  realClock,
  runProgram,
  syncFolder,
  removeFolders,
} from '../../os/index.ts'
import type { TakeoverFolderVolume } from './objects/folder-volumes.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** The folder of the driver on a node. */
export function driverDirIn(rootDir: string): string {
  return join(rootDir, 'plugins', LOCAL_DRIVER)
}

function dataDirOf(rootDir: string, { name }: TakeoverFolderVolume): string {
  return join(driverDirIn(rootDir), 'volumes', idOf(name), 'data')
}

/** The nearest folder at or above a path that exists, without symbolic links. */
export function existingAbove(path: string): string {
  return existsSync(path) ? realpathSync(path) : existingAbove(dirname(path))
}

/**
 * What keeps this node's volumes from moving, and how many bytes must be copied to another disk.
 */
export async function checkVolumes(
  volumes: readonly TakeoverFolderVolume[],
  rootDir: string,
): Promise<{ readonly findings: readonly HealthFinding[]; readonly copiedBytes: number }> {
  const { warning, failure } = verdictsOf('volumes')
  const table = readMountTable()
  const target = mountHolding(table, existingAbove(rootDir))
  const findings: HealthFinding[] = []
  let copiedBytes = 0
  for (const { name, path } of volumes) {
    const refuse = (problem: string, remedy: string): void => {
      findings.push(
        failure('VolumeUnmovable', `The folder ${path} of the volume ${name} ${problem}.`, remedy),
      )
    }
    const overlaps = volumes.find((other) => other.name !== name && isWithin(other.path, path))
    if (!isFolder(path))
      refuse('is missing, or is a link', 'restore the folder, or delete the volume')
    else if (overlaps) refuse(`also holds the volume ${overlaps.name}`, 'do not adopt it')
    else if (table.some(({ point }) => isWithin(point, realpathSync(path)))) {
      refuse('is a mount point, or has one inside', 'do not adopt it')
    } else if (mountHolding(table, realpathSync(path)) !== target) {
      copiedBytes += await usedBytes(path)
      findings.push(
        warning(
          'VolumeCopied',
          `The volume ${name} is on another file system than ${rootDir}, so it is copied while its pods are stopped.`,
          "pass a --root-dir on that file system, outside the old cluster's folders",
        ),
      )
    }
  }
  return { findings, copiedBytes }
}

/**
 * Leaves a file at each old path. So a pod of the old cluster cannot start on an empty folder, and
 * an uninstall script finds nothing to delete.
 */
export async function adoptVolumes(
  volumes: readonly TakeoverFolderVolume[],
  rootDir: string,
  stamp: string,
): Promise<void> {
  for (const volume of volumes) {
    const { node: nodeName, path, capacityBytes } = volume
    const deps = { clock: realClock, log: SILENT_LOG }
    const storage = await openStorage({ nodeName, dir: driverDirIn(rootDir), deps })
    const id = idOf(volume.name)
    const data = storage.volumes.dataDir(id)
    // The record comes first, because the driver deletes a draft that it finds at its start.
    if (!existsSync(storage.volumes.folderOf(id))) {
      const draft = await storage.volumes.scratchFor(id)
      await storage.volumes.insert(id, draft, { capacityBytes })
    }
    await moveFolder(path, data, stamp)
    if (!existsSync(path)) {
      const note = `Keelson keeps the files of this volume in ${data}.\n"keelson takeover back" returns them.\n`
      await writeFile(path, note, { flush: true })
      await syncFolder(dirname(path))
    }
  }
}

/** The volumes whose files are neither with Keelson on this machine, nor at their old path. */
export function absentVolumes(
  volumes: readonly TakeoverFolderVolume[],
  rootDir: string,
): readonly TakeoverFolderVolume[] {
  return volumes.filter((volume) => {
    const data = dataDirOf(rootDir, volume)
    return ![data, copyOf(data), volume.path, copyOf(volume.path)].some(isFolder)
  })
}

/** Puts the present files of each volume back at its old path. An absent one keeps its file. */
export async function returnVolumes(
  volumes: readonly TakeoverFolderVolume[],
  rootDir: string,
  stamp: string,
): Promise<void> {
  const absent = absentVolumes(volumes, rootDir)
  for (const volume of volumes.filter((one) => !absent.includes(one))) {
    const data = dataDirOf(rootDir, volume)
    // A copy to Keelson's disk that was cut short is finished, or else it has not touched its
    // source.
    if (!isFolder(volume.path) && isFolder(copyOf(data))) await moveFolder(volume.path, data, stamp)
    await moveFolder(data, volume.path, `${stamp}-back`)
    await removeFolders([copyOf(data)])
    await rm(join(dirname(data), 'record.json'), { force: true })
    await rmdir(dirname(data)).catch(() => undefined)
  }
}

/**
 * While `from` is a folder, it has the files. Between file systems, it is set aside only when a
 * verified copy is on disk, and that copy then gets its name. So a second call goes on after a cut.
 */
export async function moveFolder(from: string, to: string, stamp: string): Promise<void> {
  const copy = copyOf(to)
  if (isFolder(from)) {
    await vacate(to)
    try {
      await rename(from, to)
    } catch (error) {
      if (!hasCode(error, 'EXDEV')) throw error
      await copyFolder(from, copy)
      await rename(from, `${from}.copied-${stamp}`)
    }
    await syncFolder(dirname(from))
  }
  if (isFolder(copy) && !existsSync(to)) await rename(copy, to)
  if (!isFolder(to)) throw new Error(`the files of a volume are neither in ${from} nor in ${to}`)
  await syncFolder(dirname(to))
}

/** A file is the note of {@link adoptVolumes}. A folder may have data, so it is kept beside. */
async function vacate(path: string): Promise<void> {
  if (isFolder(path)) await rename(path, await mkdtemp(`${path}.replaced-`))
  else await rm(path, { force: true })
}

async function copyFolder(from: string, to: string): Promise<void> {
  await removeFolders([to])
  await runProgram(['cp', '-aT', '--reflink=auto', '--', from, to])
  await runProgram(['sync', '-f', to])
  const args = ['--archive', '--checksum', '--delete', '--dry-run', '--itemize-changes']
  const [difference] = (await runProgram(['rsync', ...args, '--', `${from}/`, `${to}/`])).split(
    '\n',
  )
  if (difference) throw new Error(`the copy of ${from} differs from it: ${difference}`)
}

function copyOf(path: string): string {
  return `${path}.copying`
}

function isFolder(path: string): boolean {
  return existsSync(path) && lstatSync(path).isDirectory()
}
