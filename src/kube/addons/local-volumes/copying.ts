import { statfs } from 'node:fs/promises'
import { CsiError } from '../../csi-protocol/driver.ts'
import { readMountTable, runProgram } from '../../../os/index.ts'
import { mountsOf, podOf } from './mounts.ts'
import type { Storage } from './storage.ts'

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
  const { clock, log } = storage.world
  const sources = copies.map(({ from }) => from)
  await checkRoom(sources, storage.dir)
  const pods = [...new Set(sources.flatMap(writersOf))]
  return storage.freezer.whileFrozen(pods, async () => {
    const startedAt = clock.now()
    const time = clock.wallTime()
    for (const { from, to } of copies) {
      await runProgram(['cp', '-a', '--reflink=auto', '--', from, to])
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

/** Otherwise each retry would freeze the pods and fill the disk that they write to. */
async function checkRoom(sources: readonly string[], dir: string): Promise<void> {
  let needed = 0
  for (const source of sources) needed += await usedBytes(source)
  const { bavail, bsize } = await statfs(dir)
  if (needed > bavail * bsize) {
    const room = `${bavail * bsize} are free`
    throw new CsiError('ResourceExhausted', `the copy needs ${needed} bytes, and ${room}`)
  }
}
