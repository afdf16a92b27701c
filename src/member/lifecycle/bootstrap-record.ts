import type { Disk, Random } from '../../base/index.ts'
import type { MemberId } from '../../raft/core/index.ts'
import { readSealed, sealLine } from '../disk/checksummed-file.ts'

const BIRTH = 'birth'

/** What tells a member with an empty disk from one that has lost its own: it goes with all else. */
export interface Birth {
  /** Drawn at random when the disk was empty. */
  readonly own: string
  /** Of the members that were new together with this one, by their ids. */
  readonly others: ReadonlyMap<MemberId, string>
}

/** What lies there, or else a new one. */
export async function readBirth(disk: Disk, random: Random): Promise<Birth> {
  const line = (await readSealed(disk, BIRTH))?.line
  const { own, others } = JSON.parse(line ?? '{}') as { own?: string; others?: [string, string][] }
  return {
    own: own ?? random.next64().toString(16),
    others: new Map(others?.map(([id, birth]) => [BigInt(id), birth])),
  }
}

/** Durable when this resolves. */
export function writeBirth(disk: Disk, { others, own }: Birth): Promise<void> {
  const known = Array.from(others, ([id, birth]) => [String(id), birth])
  return disk.writeFile(BIRTH, sealLine(JSON.stringify({ own, others: known })))
}
