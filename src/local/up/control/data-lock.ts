import { access } from 'node:fs/promises'
import { join } from 'node:path'

/** Whether a process holds the lock on the member data in `dataDir`. */
export async function isDataLocked(dataDir: string): Promise<boolean> {
  const folder = join(dataDir, 'member')
  const exists = await access(join(folder, 'log')).then(
    () => true,
    () => false,
  )
  if (!exists) return false
  // Imported lazily, because few commands need it.
  const { isMemberLocked } = await import('../../../store/member/index.ts')
  return isMemberLocked(folder)
}
