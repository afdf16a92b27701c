import { DiskError, type MemberDataDisk } from '../../../base/index.ts'
import { readChecksummed, checksummedLine } from './checksummed-file.ts'

const MARKER_FILE = 'doubt'

/**
 * Durably marks this member's data as untrustworthy, although it is readable. The next start
 * replaces it with a peer's state.
 */
export function writeRebuildMarker(disk: MemberDataDisk, why: string): Promise<void> {
  return disk.writeFile(MARKER_FILE, checksummedLine(why.replaceAll('\n', ' ')))
}

/** Returns the marker's reason as a `damaged` DiskError; undefined if there is no marker. */
export async function readRebuildMarker(disk: MemberDataDisk): Promise<DiskError | undefined> {
  const found = await readChecksummed(disk, MARKER_FILE)
  if (found === undefined) return undefined
  return new DiskError('damaged', found.line ?? 'this member is marked for a rebuild')
}

/** Removes the marker after the rebuild. */
export function removeRebuildMarker(disk: MemberDataDisk): Promise<void> {
  return disk.remove(MARKER_FILE)
}
