import { DiskError, type MemberDataDisk } from '../../../base/index.ts'
import { readChecksummed, checksummedLine } from './checksummed-file.ts'

const CUT = 'cut'
/** The content of the marker file when the extent of the loss is unknown. */
const TORN = 'the log has lost its end'

/** A marker that the member may have acknowledged entries that its log no longer has. */
export interface RaftLogLossMarker {
  /** Describes a certain loss. Undefined for a torn tail, which may never have been complete. */
  readonly loss: string | undefined
}

/** Durably records a {@link RaftLogLossMarker} for later starts. */
export function noteCut(disk: MemberDataDisk, loss?: string): Promise<void> {
  return disk.writeFile(CUT, checksummedLine(loss ?? TORN))
}

/** Reads the marker, which stays until the log is complete again; undefined if there is none. */
export async function readCut(disk: MemberDataDisk): Promise<RaftLogLossMarker | undefined> {
  const found = await readChecksummed(disk, CUT)
  return found && { loss: found.line === TORN ? undefined : found.line }
}

/** A sole voter cannot recover lost entries from a peer, so the operator must decide. */
export function lossOfLoneMember(loss: string): DiskError {
  const advice = 'restore a backup, or continue with what is left: keelson recover --apply DATA-DIR'
  return new DiskError('damaged', `${loss}; ${advice}`)
}

/** Removes the marker once the member again has every entry that it may have acknowledged. */
export function forgetCut(disk: MemberDataDisk): Promise<void> {
  return disk.remove(CUT)
}
