// Format 4, of Keelson 0.1, kept all values in LevelDB. Later formats still may, so only the number
// changes. It keeps that release from reading pointers to value files as data.
import type { MemberDataDisk } from '../../../../base/index.ts'
import { readIdentity, writeIdentity, type DataDirIdentity } from '../data-dir.ts'
import { isDamage } from '../open-member.ts'

/** Reads a directory's identity and upgrades its format; see {@link readIdentity}. */
export async function readMember(disk: MemberDataDisk): Promise<DataDirIdentity | undefined> {
  const found = await readIdentity(disk)
  if (found?.oldFormat === undefined) return found
  await refuseIfInUse(disk)
  await writeIdentity(disk, found)
  return found
}

/**
 * Throws `locked` while another process has the log. That may be an older Keelson, which could not
 * start again after an upgrade.
 */
async function refuseIfInUse(disk: MemberDataDisk): Promise<void> {
  // Opening would create a lost log.
  if (!(await disk.exists('log'))) return
  try {
    await (await disk.open('log')).close()
  } catch (error) {
    // The start finds and repairs this damage.
    if (!isDamage(error)) throw error
  }
}
