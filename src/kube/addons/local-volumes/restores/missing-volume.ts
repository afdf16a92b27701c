import { dirname } from 'node:path'
import { runProgram } from '../../../../os/index.ts'
import type { Order, Result } from '../backups/orders.ts'
import { restic } from '../backups/restic.ts'
import { checkRepository, type Host } from '../backups/transfer.ts'
import { makeEmptyData } from '../folder-store.ts'
import { isPooled } from '../names.ts'
import { exclusively } from '../storage.ts'
import { addVolume } from '../volumes.ts'

/** Makes a volume that the node lacks. No pod can mount it before it is complete and on disk. */
export async function restoreVolume(
  host: Host,
  order: Order & { readonly type: 'restore' },
): Promise<Result> {
  const { storage, signal } = host
  const { volume, snapshot, capacityBytes, repository, isMoved } = order
  return exclusively(storage, { volumes: [volume] }, async () => {
    const isPresent = (await storage.volumes.get(volume)) !== undefined
    if (isPresent && (!isMoved || snapshot === undefined)) return { volume, outcome: 'present' }
    if (snapshot === undefined) throw new Error('the repository has no complete backup of it')
    await checkRepository(host, order)
    let setAside: string | undefined
    await addVolume(storage, volume, { capacityBytes }, async (dir) => {
      if (isPooled(volume)) await makeEmptyData(storage.pool, dir)
      const args = ['restore', '--no-lock', `--target=${dirname(dir)}`, '--', snapshot]
      await restic(repository, args, { signal })
      await runProgram(['sync', '-f', dir])
      if (isPresent) setAside = await storage.volumes.setAside(volume)
    })
    return { volume, outcome: 'restored', setAside }
  })
}
