import { bytesToLatin1, type MemberDataDisk, type TermHistory } from '../../base/index.ts'
import { APPLY_PREFIX, readStateMeta, readStateMoment } from '../../state/apply/index.ts'
import type { RaftLogPosition } from '../../raft/log/index.ts'
import { openStateStore } from '../disk/checksummed-store.ts'
import { isDamage } from '../disk/open-member.ts'
import { readCurrent } from '../disk/state.ts'

/**
 * What the remains of a damaged member still say of its history: the state's own record of it, if
 * that can be read, and the committed entries that the log and the vote file name.
 */
export async function remainingHistories(
  disk: MemberDataDisk,
  committed: readonly (RaftLogPosition | undefined)[],
): Promise<readonly TermHistory[]> {
  const known = committed.filter((position) => position !== undefined)
  const ofLog = known.map(({ index, term }) => ({ applied: index, term, terms: [] }))
  return [...ofLog, await historyOfState(disk)]
}

async function historyOfState(disk: MemberDataDisk): Promise<TermHistory> {
  const records = new Map<string, Uint8Array>()
  try {
    const { path } = await readCurrent(disk)
    const keep = (key: Uint8Array, value: Uint8Array): void => {
      if (key[0] === APPLY_PREFIX) records.set(bytesToLatin1(key), value.slice())
    }
    if (await disk.exists(path)) await (await openStateStore(disk, path, keep)).close()
  } catch (error) {
    // These records come first, so damage to any other leaves them readable.
    if (!isDamage(error)) throw error
  }
  const get = (key: Uint8Array): Uint8Array | undefined => records.get(bytesToLatin1(key))
  const { index: applied, term } = readStateMeta(get)
  return { applied, term, terms: readStateMoment(get)?.terms ?? [] }
}
