// The limit of a volume that is made from other files. Those may take more room than their source
// did, which could share or compress its blocks.
import { limitAfterCopy } from './budget.ts'
import type { BtrfsVolumePool } from './btrfs-volume-pool.ts'
import { limitSubvolume, quotaOf } from './subvolumes.ts'

/** What is known of the source of a volume's files. */
export interface SourceVolumeQuotaCharge {
  /** How much of its volume's size was not free. Undefined if it had no limit, or none is known. */
  readonly chargedBytes?: number | undefined
}

/** Of a subvolume whose claim has this size. Its limit may be above that. */
export async function originOfFiles(
  pool: BtrfsVolumePool,
  dir: string,
  capacityBytes: number,
): Promise<SourceVolumeQuotaCharge> {
  await pool.commit()
  const { usedBytes, limitBytes } = await pool.usageOf(dir)
  if (limitBytes === Infinity) return {}
  return { chargedBytes: Math.max(0, capacityBytes - Math.max(0, limitBytes - usedBytes)) }
}

/** Lets pods write as much to new files as to their source. `name` is that of the reservation. */
export async function limitNewFiles(
  pool: BtrfsVolumePool,
  { name, dir }: { readonly name: string; readonly dir: string },
  capacityBytes: number,
  { chargedBytes }: SourceVolumeQuotaCharge = {},
): Promise<void> {
  await pool.commit()
  const { usedBytes } = await quotaOf(dir)
  const room = chargedBytes === undefined ? undefined : Math.max(0, capacityBytes - chargedBytes)
  const limitBytes = limitAfterCopy(capacityBytes, usedBytes, room)
  await pool.reserve(name, limitBytes)
  await limitSubvolume(dir, limitBytes)
}
