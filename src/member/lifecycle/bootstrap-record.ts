import type { Disk, Random } from '../../base/index.ts'
import type { MemberId } from '../../raft/core/index.ts'
import { readChecksummed, checksummedLine } from '../disk/checksummed-file.ts'

const RECORD_FILE = 'birth'

/** What tells a member with an empty disk from one that has lost its own: it goes with all else. */
export interface BootstrapRecord {
  /** Drawn at random when the disk was empty. */
  readonly own: string
  /** Of the members that were new together with this one, by their ids. */
  readonly others: ReadonlyMap<MemberId, string>
}

/** What lies there, or else a new one. */
export async function readBootstrapRecord(disk: Disk, random: Random): Promise<BootstrapRecord> {
  const line = (await readChecksummed(disk, RECORD_FILE))?.line
  const { own, others } = JSON.parse(line ?? '{}') as { own?: string; others?: [string, string][] }
  return {
    own: own ?? random.next64().toString(16),
    others: new Map(others?.map(([id, birth]) => [BigInt(id), birth])),
  }
}

/** Durable when this resolves. */
export function writeBootstrapRecord(disk: Disk, { others, own }: BootstrapRecord): Promise<void> {
  const known = Array.from(others, ([id, birth]) => [String(id), birth])
  return disk.writeFile(RECORD_FILE, checksummedLine(JSON.stringify({ own, others: known })))
}
