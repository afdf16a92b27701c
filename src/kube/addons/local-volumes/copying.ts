import { randomUUID } from 'node:crypto'
import { constants, copyFile, rm, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CsiError } from '../../csi-protocol/driver.ts'
import { readMountTable, runProgram } from '../../../os/index.ts'
import { mountsOf, podOf } from './mounts.ts'
import type { Storage } from './storage.ts'

/** The highest default eviction threshold of a disk, that of `imagefs.available`. */
const RESERVED_SHARE = 0.15
const SMALL_SHARE = 0.05

/**
 * Copies a volume's or a snapshot's files durably, and resolves with the time that the copy shows.
 * The pods that can write them are frozen meanwhile. That makes the copy crash-consistent, and
 * keeps a pod from swapping a folder for a link under `cp`. The caller holds the source's lock.
 */
export async function copyData(storage: Storage, from: string, to: string): Promise<number> {
  const takenAt = await copyTogether(storage, [{ from, to }])
  // The pods need not wait for the disk.
  await runProgram(['sync', '-f', to])
  return takenAt
}

/** Like {@link copyData}, for several folders at one instant. It does not wait for the disk. */
export async function copyTogether(
  storage: Storage,
  copies: readonly { readonly from: string; readonly to: string }[],
): Promise<number> {
  const { clock, log } = storage.deps
  const sources = copies.map(({ from }) => from)
  const reflink = await reflinkMode(sources, storage.dir)
  const pods = [...new Set(sources.flatMap(writersOf))]
  return storage.freezer.whileFrozen(pods, async () => {
    const startedAt = clock.now()
    const time = clock.wallTime()
    for (const { from, to } of copies) {
      await runProgram(['cp', '-a', `--reflink=${reflink}`, '--', from, to])
    }
    const fields = { from: sources.join(), ms: Math.round(clock.now() - startedAt) }
    if (pods.length > 0) log.info('copied a volume while its pods were frozen', fields)
    return time
  })
}

/** The bytes that a folder takes on its disk. */
export async function usedBytes(dir: string): Promise<number> {
  // `du` fails if a file vanishes under it, and still prints the sum.
  return parseInt(await runProgram(['sh', '-c', 'du -sk -- "$0" || true', dir]), 10) * 1024
}

/** The UIDs of the pods that can write a folder. Throws if something else can. */
export function writersOf(dir: string): readonly string[] {
  const writable = mountsOf(readMountTable(), dir).filter(({ options }) => !options.includes('ro'))
  const pods = writable.map((mount) => {
    const uid = podOf(mount)
    if (uid !== undefined) return uid
    const cause = `the volume is mounted at ${mount.point}, which belongs to no pod`
    throw new CsiError('FailedPrecondition', `${cause}, so its writers cannot be frozen`)
  })
  return [...new Set(pods)]
}

/**
 * The bytes that a copy may take: what is above the eviction threshold. A small share of the rest
 * is always allowed, because a node on a fuller disk may have a lower threshold.
 */
export function roomForCopy(available: number, capacity: number): number {
  return Math.floor(Math.max(available - RESERVED_SHARE * capacity, SMALL_SHARE * available))
}

/**
 * The `--reflink` of `cp` with which the copy fits. Throws if there is none: otherwise each retry
 * would freeze the pods and fill the disk that they write to.
 */
async function reflinkMode(sources: readonly string[], dir: string): Promise<'auto' | 'always'> {
  let needed = 0
  for (const source of sources) needed += await usedBytes(source)
  const { bavail, blocks, bsize } = await statfs(dir)
  const room = roomForCopy(bavail * bsize, blocks * bsize)
  if (needed <= room) return 'auto'
  if (await hasReflinks(join(dir, 'scratch'))) return 'always'
  const limit = `may take ${room} of the ${bavail * bsize} free ones, so that no pod is evicted`
  throw new CsiError('ResourceExhausted', `the copy needs ${needed} bytes, and ${limit}`)
}

async function hasReflinks(scratch: string): Promise<boolean> {
  const file = join(scratch, `reflink-${randomUUID()}`)
  try {
    await writeFile(file, 'probe')
    await copyFile(file, `${file}.copy`, constants.COPYFILE_FICLONE_FORCE)
    return true
  } catch {
    return false
  } finally {
    for (const one of [file, `${file}.copy`]) await rm(one, { force: true })
  }
}
