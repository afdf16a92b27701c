import { randomUUID } from 'node:crypto'
import { constants } from 'node:fs'
import { link, mkdir, open, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { hasCode, ifExists } from './files.ts'

/** The suffix of a file that is still being written. */
const ASIDE = '.aside'

/** Replaces a file: after a crash it holds the old bytes or the new, and once resolved, the new. */
export async function replaceFile(path: string, bytes: Uint8Array): Promise<void> {
  const aside = path + ASIDE
  try {
    await writeSynced(aside, bytes)
  } catch (error) {
    // On a full disk the partial file would keep its space.
    await rm(aside, { force: true })
    throw error
  }
  await rename(aside, path)
  // Without this sync a power loss could bring the old file back after the new one was relied on.
  await syncFolder(dirname(path))
}

/** Creates a file durably, unless it exists. Of several concurrent callers, one wins. */
export async function createFile(path: string, bytes: Uint8Array): Promise<void> {
  const aside = `${path}.${randomUUID()}${ASIDE}`
  await writeSynced(aside, bytes)
  try {
    await link(aside, path)
  } catch (error) {
    if (!hasCode(error, 'EEXIST')) throw error
  } finally {
    await rm(aside)
  }
  await syncFolder(dirname(path))
}

async function writeSynced(path: string, bytes: Uint8Array): Promise<void> {
  await using file = await open(path, 'w', 0o600)
  await file.writeFile(bytes)
  await file.sync()
}

/** Syncs a folder, so that creations, renames and removals in it are durable. */
export async function syncFolder(path: string): Promise<void> {
  await syncPath(path, constants.O_RDONLY | constants.O_DIRECTORY)
}

/** Syncs a file that another writer has open. Does nothing if it is gone. */
export async function syncFile(path: string): Promise<void> {
  await ifExists(syncPath(path))
}

/**
 * Makes a folder and those above it, durably; only the owner may read what is in them. One by one,
 * since Node's own recursion never ends where a new name is refused as missing, such as in /proc.
 */
export async function makeFolder(path: string): Promise<void> {
  if (await isFolder(path)) return
  await makeFolder(dirname(path))
  try {
    await mkdir(path, { mode: 0o700 })
  } catch (error) {
    // Another store's open may have come before this one's.
    if (!(await isFolder(path))) throw error
  }
  await syncFolder(dirname(path))
}

async function isFolder(path: string): Promise<boolean> {
  return (await ifExists(stat(path)))?.isDirectory() === true
}

/** Makes the content of a file, or the entries of a folder, durable. */
export async function syncPath(path: string, flags: number = constants.O_RDONLY): Promise<void> {
  await using file = await open(path, flags)
  await file.sync()
}
