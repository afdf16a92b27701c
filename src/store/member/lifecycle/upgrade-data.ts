import { bytesToLatin1, EMPTY_BYTES, type MemberDataDisk } from '../../../base/index.ts'
import { readIdentity, writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import { readChecksummed } from '../disk/checksummed-file.ts'
import { isDamage } from '../disk/open-member.ts'
import { moveKeysBeforeHistory } from '../disk/history-last-store.ts'
import { CURRENT, FIRST_STATE, freeStatePath, makeCurrent, readCurrent } from '../disk/state.ts'
import { openStateStore } from '../disk/checksummed-store.ts'

/** Reads a directory's identity and upgrades its format; see {@link readIdentity}. */
export async function readMember(disk: MemberDataDisk): Promise<DataDirIdentity | undefined> {
  const found = await readIdentity(disk)
  if (found?.oldFormat === undefined) return found
  await refuseIfInUse(disk)
  try {
    if (found.oldFormat === 2) await addSums(disk)
    // Format 4 needs only the new number, which keeps an older Keelson from reading pointers.
    if (found.oldFormat < 4) await moveKeysBeforeHistory(disk, (await readCurrent(disk)).path)
    await writeIdentity(disk, found)
  } catch (error) {
    // Opening the state finds and repairs this damage too. The next start finishes the upgrade.
    if (!isDamage(error)) throw error
  }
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

/** Format 2 had no sums. */
async function addSums(disk: MemberDataDisk): Promise<void> {
  // If `CURRENT` has a checksum, the state was already copied before a crash.
  if ((await readChecksummed(disk, CURRENT))?.line === undefined) await copyState(disk)
}

/** Copies the state to a new store with checksums. After a crash the copy starts over. */
async function copyState(disk: MemberDataDisk): Promise<void> {
  const current = bytesToLatin1((await disk.readFile(CURRENT)) ?? EMPTY_BYTES)
  const [from = '', index] = current.split(/\s+/)
  const old = await disk.open(from === '' ? FIRST_STATE : from)
  const path = await freeStatePath(disk)
  const state = await openStateStore(disk, path)
  try {
    for await (const slice of old.scan({})) {
      const writes = slice.map(([key, value]) => ({ type: 'put', key, value }) as const)
      await state.batch(writes, { sync: false })
    }
    await state.batch([], { sync: true })
  } finally {
    await old.close()
    await state.close()
  }
  await makeCurrent(disk, { path, receivedAt: Number(index ?? 0) })
}
