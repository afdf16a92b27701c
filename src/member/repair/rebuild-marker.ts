import { DiskError, type Disk } from '../../base/index.ts'
import { readChecksummed, checksummedLine } from '../disk/checksummed-file.ts'

const MARKER_FILE = 'doubt'

/**
 * What this member has is not to be trusted, though it reads: the next start takes the state of its
 * peers instead. Durable when this resolves.
 */
export function writeRebuildMarker(disk: Disk, why: string): Promise<void> {
  return disk.writeFile(MARKER_FILE, checksummedLine(why.replaceAll('\n', ' ')))
}

/** Why it is not to be trusted, as a `damaged` DiskError; undefined where nobody has said so. */
export async function readRebuildMarker(disk: Disk): Promise<DiskError | undefined> {
  const found = await readChecksummed(disk, MARKER_FILE)
  if (found === undefined) return undefined
  return new DiskError('damaged', found.line ?? 'the data of this member is in doubt')
}

/** What was in doubt has been replaced. */
export function removeRebuildMarker(disk: Disk): Promise<void> {
  return disk.remove(MARKER_FILE)
}
