import { printable, type MemberDataDisk } from '../../../base/index.ts'
import type { PeerAddress } from '../../raft/transport/index.ts'
import { checksummedLine, readChecksummed } from '../disk/checksummed-file.ts'
import { DataDirError } from '../disk/data-dir.ts'

const MARKER_FILE = 'displaced'

/**
 * Durably records that this member runs in the place of another store's member, and returns the
 * error that stops it. The two stores would grant the same locks to the same clients.
 */
export async function markDisplaced(disk: MemberDataDisk, by: PeerAddress): Promise<DataDirError> {
  const urls = encodeURI(by.urls.join())
  await disk.writeFile(MARKER_FILE, checksummedLine(urls))
  return displaced(urls)
}

/** Whether {@link markDisplaced} has marked this disk. */
export function isDisplaced(disk: MemberDataDisk): Promise<boolean> {
  return disk.exists(MARKER_FILE)
}

/** Throws `otherStore` for a marked disk, so that a restart during a partition serves no client. */
export async function refuseDisplaced(disk: MemberDataDisk): Promise<void> {
  const found = await readChecksummed(disk, MARKER_FILE)
  if (found !== undefined) throw displaced(found.line ?? 'another address')
}

export function forgetDisplaced(disk: MemberDataDisk): Promise<void> {
  return disk.remove(MARKER_FILE)
}

function displaced(urls: string): DataDirError {
  const text = [
    `another store has a leader, and its member at ${printable(urls)} expects`,
    'one of its own at this address, so this member serves no client. To keep the other store,',
    'move this data directory away, run keelson member rejoin NAME there, and start this member',
    'again. To keep this one, stop the other or remove this member from it, and run keelson',
    'recover --apply DATA-DIR',
  ]
  return new DataDirError('otherStore', text.join(' '))
}
