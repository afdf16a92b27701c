import type { MemberDataDisk } from '../../../base/index.ts'
import { openRaftLog } from '../../raft/log/index.ts'
import { DataDirError, IDENTITY } from './data-dir.ts'
import { lockErrorOf } from './log-lock.ts'
import { LOG_PATH } from './open-member.ts'
import { readStoredHistory } from './stored-history.ts'
import { endOf, VOTE_FILE } from './vote-file.ts'

const OWN_FOLDER = /^(forced|log|state-\d+)$/
/** The term of the entries with which founders begin their logs. */
const FOUNDING_TERM = 1

/**
 * Empties a directory that was never fully initialised, and so holds no acknowledged data. Throws
 * `foreign` for another program's data, and `damaged` if a member has run there.
 */
export async function clearUnfinished(disk: MemberDataDisk): Promise<void> {
  const names = await disk.list('')
  const foreign = names.find((name) => !OWN_FOLDER.test(name))
  if (foreign !== undefined) {
    throw new DataDirError(
      'foreign',
      `the data directory holds "${foreign}", which is not Keelson's: give an empty --data-dir`,
    )
  }
  await refuseLockedLog(disk)
  for (const path of names.filter((name) => name.startsWith('state-'))) {
    if ((await readStoredHistory(disk, path)).applied > 0) throw identityLost()
  }
  await removeUnfinished(disk)
}

/**
 * Like {@link clearUnfinished}, but leaves the folders of other programs where they are, and also
 * removes the state of an import that was interrupted.
 */
export async function removeUnfinished(disk: MemberDataDisk): Promise<void> {
  const names = (await disk.list('')).filter((name) => OWN_FOLDER.test(name))
  await refuseLockedLog(disk)
  // The vote file is written only after the identity.
  if (names.length > 0 && (await disk.exists(VOTE_FILE))) throw identityLost()
  if (names.includes('log') && (await hasLeadersEntries(disk))) throw identityLost()
  for (const name of names) await disk.remove(name)
}

/** A member that waits for the other initial members has no identity yet, but holds its log. */
async function refuseLockedLog(disk: MemberDataDisk): Promise<void> {
  const error = (await disk.exists('log')) ? await lockErrorOf(disk) : undefined
  if (error !== undefined) throw error
}

async function hasLeadersEntries(disk: MemberDataDisk): Promise<boolean> {
  const store = await disk.open('log')
  try {
    const log = await openRaftLog(store, { path: LOG_PATH, snapshot: () => undefined })
    return log.firstIndex() <= log.lastIndex() && endOf(log).term > FOUNDING_TERM
  } finally {
    await store.close()
  }
}

function identityLost(): DataDirError {
  const text = [
    `the data directory has a member's data, but ${IDENTITY} and its copy are missing, so nothing`,
    'was changed: put them back from a copy of this directory; or move the directory away, and',
    'start the member after keelson member rejoin, or restore a snapshot',
  ]
  return new DataDirError('damaged', text.join(' '))
}
