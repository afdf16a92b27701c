import { createReadStream, createWriteStream, existsSync, statSync } from 'node:fs'
import { readdir, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { bareId } from '../cri/labels.ts'
import type { NodeHousekeepingDeps } from './parts.ts'

/**
 * Renames a running container's log to `N.log.TIMESTAMP` if it is full. As with the kubelet, the
 * oldest files are dropped, and all others are compressed but that newest one, which a log shipper
 * may still be reading.
 */
export async function rotateLog(
  { cri, clock, logPolicy }: Pick<NodeHousekeepingDeps, 'cri' | 'clock' | 'logPolicy'>,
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
  if (size < logPolicy.fileBytesMax) return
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
  const all = await rotatedFiles(path)
  for (const file of all.slice(0, 1 - logPolicy.filesMax)) await rm(file)
  for (const file of all.slice(1 - logPolicy.filesMax)) {
    if (file !== rotated && !file.endsWith('.gz')) await compress(file)
  }
}

/** Oldest first. It deletes what an interrupted compression has left. */
async function rotatedFiles(path: string): Promise<readonly string[]> {
  const files = (await readdir(dirname(path)))
    .filter((name) => name.startsWith(`${basename(path)}.`))
    .map((name) => join(dirname(path), name))
  const leftovers = files.filter((file) => file.endsWith('.tmp') || files.includes(`${file}.gz`))
  for (const file of leftovers) await rm(file)
  return files.filter((file) => !leftovers.includes(file)).toSorted()
}

async function compress(file: string): Promise<void> {
  const draft = `${file}.tmp`
  try {
    const { mode } = await stat(file)
    const output = createWriteStream(draft, { mode, flush: true })
    await pipeline(createReadStream(file), createGzip(), output)
    await rename(draft, `${file}.gz`)
    await rm(file)
  } finally {
    await rm(draft, { force: true })
  }
}
