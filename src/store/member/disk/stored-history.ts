import { bytesToLatin1, type MemberDataDisk, type TermHistory } from '../../../base/index.ts'
import { APPLY_PREFIX, readStateMeta, readStateMoment } from '../../state/apply/index.ts'
import { openStateStore } from './checksummed-store.ts'
import { isDamage } from './open-member.ts'

/** What the state at `path` has applied, as far as that can be read. It may be damaged or gone. */
export async function readStoredHistory(disk: MemberDataDisk, path: string): Promise<TermHistory> {
  const records = new Map<string, Uint8Array>()
  try {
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
