import { existsSync, statSync } from 'node:fs'
import { readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { bareId } from '../cri/labels.ts'
import type { NodeHousekeepingDeps } from './parts.ts'

/** The kubelet's defaults. The count includes the file that is being written. */
const FILE_BYTES_MAX = 10 * 2 ** 20
const FILES_MAX = 5

/** Renames a running container's log to `N.log.TIMESTAMP` if it is full, and drops the oldest. */
export async function rotateLog(
  { cri, clock }: Pick<NodeHousekeepingDeps, 'cri' | 'clock'>,
  runId: string,
  path: string,
): Promise<void> {
  const reopen = (): Promise<unknown> =>
    cri.call('ReopenContainerLog', { containerId: bareId(runId) })
  const size = statSync(path, { throwIfNoEntry: false })?.size
  // An agent was killed after the rename, or someone deleted the file.
  if (size === undefined) {
    await reopen()
    return
  }
  if (size < FILE_BYTES_MAX) return
  const stamp = new Date(clock.wallTime()).toISOString().replaceAll(/[-:]|\..*/g, '')
  const rotated = `${path}.${stamp.replace('T', '-')}`
  await rename(path, rotated)
  try {
    await reopen()
  } catch (error) {
    // The runtime still writes to the old file, or the container has exited.
    if (!existsSync(path)) await rename(rotated, path)
    throw error
  }
  const names = await readdir(dirname(path))
  const older = names.filter((name) => name.startsWith(`${basename(path)}.`)).toSorted()
  for (const name of older.slice(0, 1 - FILES_MAX)) await rm(join(dirname(path), name))
}
