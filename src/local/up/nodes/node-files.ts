import { readdir, rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { hasCode } from '../../../os/index.ts'
import { EGRESS_SOCKET } from '../lan/addresses.ts'
import { removeLanDir, removeLeftovers } from '../lan/leftovers.ts'
import {
  MACHINES_DIR,
  NODE_COUNT_FILE,
  REAL_NODE_PREFIX,
  REGISTRY_DIR,
} from '../../../machines/layout/node-names.ts'

const MACHINE = new RegExp(`^${REAL_NODE_PREFIX}\\d+$`)
/** A LAN writes this file before any other. */
const LAN_RECORD = 'cgroups'
/** An image store always has these folders. */
const STORE_DIRS = ['blobs', 'images', 'tmp', 'leases']

/**
 * Deletes the machines and the images in a cluster's directory. The user may have folders with the
 * same common names there, so only what Keelson makes in them is deleted.
 */
export async function removeNodeFiles(dir: string): Promise<void> {
  await removeMachines(join(dir, MACHINES_DIR))
  await removeImages(join(dir, REGISTRY_DIR))
}

async function removeMachines(dir: string): Promise<void> {
  const names = await namesIn(dir)
  if (!names.includes(LAN_RECORD)) return
  await removeLeftovers(dir)
  for (const name of names) if (MACHINE.test(name)) await removeLanDir(join(dir, name))
  await removeFrom(dir, [EGRESS_SOCKET, NODE_COUNT_FILE, LAN_RECORD])
}

async function removeImages(dir: string): Promise<void> {
  const names = await namesIn(dir)
  if (STORE_DIRS.every((name) => names.includes(name)))
    await removeFrom(dir, ['lock', ...STORE_DIRS])
}

function namesIn(dir: string): Promise<readonly string[]> {
  return readdir(dir).catch((error: unknown) => {
    if (hasCode(error, 'ENOENT', 'ENOTDIR')) return []
    throw error
  })
}

/** The directory goes too, unless it holds other files. */
async function removeFrom(dir: string, names: readonly string[]): Promise<void> {
  for (const name of names) await rm(join(dir, name), { recursive: true, force: true })
  await rmdir(dir).catch(() => undefined)
}
