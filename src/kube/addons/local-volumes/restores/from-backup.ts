// From a repository to the disk of a node.
import { rename, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { bytesText, errorText, sleep } from '../../../../base/index.ts'
import { findProgram, runProgram, roomForCopy } from '../../../../os/index.ts'
import type { VolumeBackupJobRequest, VolumeBackupJobResult } from '../backups/orders.ts'
import { DATA } from '../backups/restic.ts'
import { checkRestored } from '../backups/sums.ts'
import type { VolumeBackupTransferDeps } from '../backups/transfer.ts'
import { usedBytes } from '../copying.ts'
import { makeEmptyData } from '../volume-folder-store.ts'
import { isPooled } from '../names.ts'
import { quotaOf } from '../pool/subvolumes.ts'
import { roomOf } from '../staging.ts'
import type { LocalVolumeStorage } from '../storage.ts'
import { fillDestination } from './destination.ts'
import { restoreFailure, restoreSparsely } from './restic-restore.ts'

type RestoreVolumesJobRequest = VolumeBackupJobRequest & { readonly type: 'restore' }

const MEASURE_MS = 100
/** No pod is evicted for a full pool, but its other volumes need room to go on. */
const POOL_RESERVED_SHARE = 0.05

/** The folder that each running restore fills, by the volume's handle. */
const targets = new Map<string, string>()

/** What a running restore has written. The disk's free space would count other writers too. */
export async function restoredBytes(volume: string): Promise<number | undefined> {
  const dir = targets.get(volume)
  return (dir !== undefined && (await usedBytes(dir))) || undefined
}

/** Stages the files of a backup, or makes a volume of them that the node lacks. */
export async function restoreVolume(
  host: VolumeBackupTransferDeps,
  order: RestoreVolumesJobRequest,
): Promise<VolumeBackupJobResult> {
  const { storage } = host
  const { volume, snapshot, token } = order
  const isPresent = token === undefined && (await storage.volumes.get(volume)) !== undefined
  if (isPresent) return { volume, outcome: 'present' }
  if (snapshot === undefined)
    throw new Error('the repository has no complete backup of this volume')
  if (findProgram('restic') === undefined) {
    throw new Error(`restic is not installed on the node ${storage.nodeName}`)
  }
  const isFilled = await fillDestination(storage, order, order.version, async (dir) => {
    if (isPooled(volume)) {
      // Blocks that files have shared come back once for each. The restore reports a lack of room.
      const name = token === undefined ? volume : roomOf(volume)
      await storage.pool.reserve(name, order.bytes ?? 0).catch(() => undefined)
      await makeEmptyData(storage.pool, dir)
    }
    await withinRoom(host, volume, dirname(dir), async (signal) => {
      const isSparse = await restoreSparsely(order.repository, snapshot, dirname(dir), { signal })
      // A volume that is over its size would refuse each write.
      const isOver = !isSparse && isPooled(volume) && (await usedBytes(dir)) > order.capacityBytes
      if (isOver) await rewriteSparsely(storage, volume, dir, signal)
    })
    const [saved] = await Promise.all([
      checkRestored(dirname(dir), host.signal),
      runProgram(['sync', '-f', dir]),
    ])
    return { chargedBytes: saved?.chargedBytes }
  })
  if (!isFilled) return { volume, outcome: 'present' }
  if (!isPooled(volume)) return { volume, outcome: 'restored' }
  const folders = token === undefined ? storage.volumes : storage.staged
  const { limitBytes } = await quotaOf(folders.dataDir(volume))
  return { volume, outcome: 'restored', limitBytes }
}

/** A hole that is punched into a file frees nothing while a part of its extent is in use. */
async function rewriteSparsely(
  { volumes, pool }: LocalVolumeStorage,
  volume: string,
  dir: string,
  signal: AbortSignal,
): Promise<void> {
  const scratch = await volumes.scratchFor(volume)
  try {
    const dense = join(scratch, 'data')
    await rename(dir, dense)
    await makeEmptyData(pool, dir)
    await runProgram(['cp', '-aT', '--sparse=always', '--reflink=never', dense, dir], { signal })
  } finally {
    await volumes.discard(scratch)
  }
}

/**
 * Ends `work` before it takes the room that the node's pods need. The size of a backup cannot tell
 * that in advance, because it counts the holes of sparse files.
 */
async function withinRoom(
  { storage, signal }: VolumeBackupTransferDeps,
  volume: string,
  dir: string,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { bavail, blocks, bsize } = await statfs(dir)
  const share = isPooled(volume) ? POOL_RESERVED_SHARE : undefined
  const room = roomForCopy(bavail * bsize, blocks * bsize, share)
  const ending = new AbortController()
  const measure = async (): Promise<number> => (bavail - (await statfs(dir)).bavail) * bsize
  let isFull = false
  const watch = async (): Promise<void> => {
    while (!isFull) {
      await sleep(storage.deps.clock, MEASURE_MS, ending.signal)
      isFull = (await measure()) > room
    }
    ending.abort()
  }
  targets.set(volume, join(dir, DATA))
  const watching = watch().catch(() => undefined)
  try {
    await work(AbortSignal.any([signal, ending.signal]))
    if ((await measure()) > room) throw new Error('no space left')
  } catch (cause) {
    const isShort = isFull || /no space left|quota exceeded/.test(errorText(cause))
    if (!isShort) throw restoreFailure(cause)
    const where = `the ${isPooled(volume) ? 'pool' : 'disk'} of the node ${storage.nodeName}`
    const text = `${where} has too little room: the files need more than ${bytesText(room)}`
    throw new Error(text + (await holesAdvice()), { cause })
  } finally {
    ending.abort()
    await watching
    targets.delete(volume)
  }
}

async function holesAdvice(): Promise<string> {
  const isOld = !(await runProgram(['restic', 'restore', '--help'])).includes('--sparse')
  return isOld
    ? '; its restic writes the holes of sparse files as zeros, so install 0.15 or later'
    : ''
}
