import { randomUUID } from 'node:crypto'
import { constants, copyFile, rm, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { CsiError } from '../../csi-protocol/driver.ts'
import {
  isWithin,
  readMountTable,
  runProgram,
  removeFolders,
  roomForCopy,
} from '../../../os/index.ts'
import { mountsOf, podOf } from './mounts.ts'
import { hasInner, snapshotWithInner } from './pool/inner.ts'
import { btrfs } from './pool/subvolumes.ts'
import type { LocalVolumeStorage } from './storage.ts'
import { copyLive } from './trees/live-copy.ts'

/** A smaller folder is copied in less time than it takes to find its changes. */
const LIVE_BYTES_MIN = 16 * 1024 * 1024

/** Two folders. The second does not exist yet. */
interface FolderCopyPaths {
  readonly from: string
  readonly to: string
}

/**
 * Copies a volume's or a snapshot's files durably, and resolves with the time that the copy shows.
 * The pods that can write them are frozen for the last changes, which makes the copy
 * crash-consistent. The caller holds the source's lock.
 */
export async function copyData(
  storage: LocalVolumeStorage,
  from: string,
  to: string,
): Promise<number> {
  const finish = await beginCopies(storage, [{ from, to }])
  const takenAt = await finish()
  // The pods need not wait for the disk.
  await runProgram(['sync', '-f', to])
  return takenAt
}

/**
 * Copies what it can while the pods run. The function that it resolves with freezes them, completes
 * all copies at one instant, and resolves with that. It does not wait for the disk. The caller
 * holds the sources' locks during both steps, but need not hold them in between.
 */
export async function beginCopies(
  storage: LocalVolumeStorage,
  copies: readonly FolderCopyPaths[],
): Promise<() => Promise<number>> {
  const { clock, log } = storage.deps
  const sources = copies.map(({ from }) => from)
  const isInPool = (path: string): boolean => isWithin(path, storage.pool.dir)
  const isSnapshot = ({ from, to }: FolderCopyPaths): boolean => isInPool(from) && isInPool(to)
  const sizes = new Map<FolderCopyPaths, number>()
  for (const copy of copies.filter(({ to }) => !isInPool(to))) {
    sizes.set(copy, await usedBytes(copy.from))
  }
  const needed = [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0)
  const reflink = await reflinkMode(needed, storage.dir)
  const begun = new Map<FolderCopyPaths, (() => Promise<void>) | undefined>()
  for (const [copy, bytes] of sizes) {
    if (bytes < LIVE_BYTES_MIN || isInPool(copy.from)) continue
    begun.set(copy, await copyWhileUsed(storage, copy, reflink))
  }
  const complete = async (copy: FolderCopyPaths, isFrozen: boolean): Promise<unknown> => {
    const { from, to } = copy
    const finish = begun.get(copy)
    if (finish !== undefined) return finish()
    if (!isFrozen) return btrfs('subvolume', 'snapshot', from, to)
    if (isSnapshot(copy)) return snapshotWithInner(from, to)
    if (isInPool(to)) await btrfs('subvolume', 'create', to)
    // No pod can swap a folder for a link under `cp` now.
    return runProgram(['cp', '-aT', `--reflink=${reflink}`, '--', from, to])
  }
  return async () => {
    // One snapshot shows one instant by itself, unless a pod has made subvolumes in it.
    const isSingle = copies.length === 1 && copies.every(isSnapshot)
    const isAtomic = isSingle && !(await hasInner(sources[0] ?? ''))
    const pods = isAtomic ? [] : [...new Set(sources.flatMap(writersOf))]
    return storage.freezer.whileFrozen(pods, async () => {
      const startedAt = clock.now()
      const time = clock.wallTime()
      for (const copy of copies) await complete(copy, !isAtomic)
      const fields = { from: sources.join(), ms: Math.round(clock.now() - startedAt) }
      if (pods.length > 0) log.info('copied a volume while its pods were frozen', fields)
      return time
    })
  }
}

/** Undefined if nothing is copied yet: no pod writes the folder, or this host cannot do it. */
async function copyWhileUsed(
  { dir: root, freezer, deps }: LocalVolumeStorage,
  { from, to }: FolderCopyPaths,
  reflink: 'auto' | 'always',
): Promise<(() => Promise<void>) | undefined> {
  if (writersOf(from).length === 0) return undefined
  // A process freezes only when its system call has ended.
  const awaitWrites = (): Promise<void> => freezer.whileFrozen(writersOf(from), async () => {})
  try {
    return await copyLive({ root, from, to, reflink, awaitWrites })
  } catch (error) {
    await removeFolders([to])
    if (error instanceof CsiError) throw error
    deps.log.warn('the pods are frozen for the whole copy', { from, error: errorText(error) })
    return undefined
  }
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
 * The `--reflink` of `cp` with which the copy fits. Throws if there is none: otherwise each retry
 * would freeze the pods and fill the disk that they write to.
 */
async function reflinkMode(needed: number, dir: string): Promise<'auto' | 'always'> {
  const { bavail, blocks, bsize } = await statfs(dir)
  const room = roomForCopy(bavail * bsize, blocks * bsize)
  if (needed <= room) return 'auto'
  if (await hasReflinks(join(dir, 'scratch'))) return 'always'
  const limit = `may use only ${room} of the ${bavail * bsize} free bytes, so that no pod is evicted`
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
