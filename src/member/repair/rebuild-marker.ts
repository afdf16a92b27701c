import { DiskError, type Disk } from '../../base/index.ts'
import { readSealed, sealLine } from '../disk/checksummed-file.ts'

const DOUBT = 'doubt'

/**
 * What this member has is not to be trusted, though it reads: the next start takes the state of its
 * peers instead. Durable when this resolves.
 */
export function noteDoubt(disk: Disk, why: string): Promise<void> {
  return disk.writeFile(DOUBT, sealLine(why.replaceAll('\n', ' ')))
}

/** Why it is not to be trusted, as a `damaged` DiskError; undefined where nobody has said so. */
export async function readDoubt(disk: Disk): Promise<DiskError | undefined> {
  const found = await readSealed(disk, DOUBT)
  if (found === undefined) return undefined
  return new DiskError('damaged', found.line ?? 'the data of this member is in doubt')
}

/** What was in doubt has been replaced. */
export function forgetDoubt(disk: Disk): Promise<void> {
  return disk.remove(DOUBT)
}
