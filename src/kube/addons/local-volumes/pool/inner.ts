// Subvolumes that a pod makes inside its volume. Linux lets any user do so. A quota does not count
// them, and a snapshot shows them as empty folders.
import { rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { runProgram } from '../../../../os/index.ts'
import { btrfs, innerSubvolumes, quotaOf, type Quota } from './subvolumes.ts'

/**
 * Makes a writable snapshot in which the inner subvolumes are plain folders with their files. The
 * pods must be frozen, so that all is of one instant, and none can swap a folder for a link.
 */
export async function snapshotWithInner(source: string, target: string): Promise<void> {
  const paths = [...(await innerSubvolumes(source)).values()]
  await btrfs('subvolume', 'snapshot', source, target)
  for (const path of paths.filter((one) => !paths.some((other) => one.startsWith(`${other}/`)))) {
    await rmdir(join(target, path))
    await runProgram(['cp', '-aT', '--reflink=auto', '--', join(source, path), join(target, path)])
  }
}

export async function hasInner(dir: string): Promise<boolean> {
  return (await innerSubvolumes(dir)).size > 0
}

/** The quota of a volume, with its inner subvolumes. What is left of it becomes their limit. */
export async function chargeInner(dir: string): Promise<Quota> {
  const { usedBytes: outerBytes, limitBytes } = await quotaOf(dir)
  const inner = new Map<string, Quota>()
  for (const [id, path] of await innerSubvolumes(dir)) inner.set(id, await quotaOf(join(dir, path)))
  const usedBytes = [...inner.values()].reduce((sum, one) => sum + one.usedBytes, outerBytes)
  const leftBytes = Math.max(0, limitBytes - usedBytes)
  for (const [id, quota] of leftBytes < Infinity ? inner : []) {
    const limit = quota.usedBytes + leftBytes
    if (limit !== quota.limitBytes) await btrfs('qgroup', 'limit', String(limit), `0/${id}`, dir)
  }
  return { usedBytes, limitBytes }
}
