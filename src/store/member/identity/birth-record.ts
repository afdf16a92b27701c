import type { MemberDataDisk, Random } from '../../../base/index.ts'
import type { MemberId } from '../../raft/core/index.ts'
import { readChecksummed, checksummedLine } from '../disk/checksummed-file.ts'
import { NO_VOTE, type IdVote } from './agreement.ts'

const RECORD_FILE = 'birth'

/** What a member has told its peers while its store had no identity. */
export interface BirthRecord {
  /**
   * A random token. It tells a new member from one that has lost its disk, and the token with it.
   */
  readonly own: string
  /** The tokens of the members that were new together with this one, by member id. */
  readonly others: ReadonlyMap<MemberId, string>
  readonly vote: IdVote
}

interface StoredBirthRecord {
  readonly own?: string
  readonly others?: readonly [string, string][]
  readonly vote?: IdVote
}

/** Reads the stored record, or creates one in memory. */
export async function readBirthRecord(disk: MemberDataDisk, random: Random): Promise<BirthRecord> {
  const line = (await readChecksummed(disk, RECORD_FILE))?.line
  const { own, others, vote = NO_VOTE } = JSON.parse(line ?? '{}') as StoredBirthRecord
  return {
    own: own ?? random.next64().toString(16),
    others: new Map(others?.map(([id, birth]) => [BigInt(id), birth])),
    vote,
  }
}

/** Durable when this resolves. */
export function writeBirthRecord(disk: MemberDataDisk, record: BirthRecord): Promise<void> {
  const others = Array.from(record.others, ([id, birth]) => [String(id), birth])
  return disk.writeFile(RECORD_FILE, checksummedLine(JSON.stringify({ ...record, others })))
}
