import type { Disk, Log } from '../../base/index.ts'
import type { RaftLog } from '../../raft/log/index.ts'
import type { MemberContext } from '../context.ts'
import { IDENTITY, writeIdentity } from '../disk/data-dir.ts'
import { copiesOf, flawsOf, type Flaw } from '../disk/checksummed-file.ts'
import { endOf, VOTE_FILE } from '../disk/vote-file.ts'
import { CURRENT, FIRST_STATE } from '../disk/state.ts'

/** A small file of a member that runs, and that has in memory what it says. */
export interface SmallFile {
  readonly copies: readonly string[]
  /** Whether it has ever been written: else it is right to be missing. */
  isWritten(): boolean
  /** Writes all copies as the member knows it now: what is read may be outdated when it is back. */
  rewrite(): Promise<void>
}

/** Those that the next start needs. The second copy of `promises` is the log. */
export function smallFiles(
  { identity, storage, world }: MemberContext,
  rewriteCurrent: () => Promise<void>,
): readonly SmallFile[] {
  const { clusterId, id: memberId } = identity
  return [
    {
      copies: copiesOf(IDENTITY),
      isWritten: () => true,
      rewrite: () => writeIdentity(world.disk, { memberId, clusterId }),
    },
    {
      copies: copiesOf(CURRENT),
      isWritten: () => storage.state.path !== FIRST_STATE,
      rewrite: rewriteCurrent,
    },
    { copies: [VOTE_FILE], isWritten: () => true, rewrite: () => storage.voteFile.save() },
  ]
}

/** Before a start reads them, which mends them. A file of which no copy is there may be to come. */
export async function reportFlawedFiles(disk: Disk, log: Log): Promise<void> {
  for (const copies of [copiesOf(IDENTITY), copiesOf(CURRENT), [VOTE_FILE]]) {
    const flaws = await flawsOf(disk, copies)
    if (flaws.filter(({ isMissing }) => isMissing).length === copies.length) continue
    for (const flaw of flaws) reportFlaw(log, flaw)
  }
}

/**
 * Only the log tells whether `promises` should be there: one that was just founded or restored has
 * no entry of an elected leader, whose terms begin with 2.
 */
export async function reportMissingVoteFile(disk: Disk, log: Log, raftLog: RaftLog): Promise<void> {
  if (endOf(raftLog).term < 2 || (await disk.exists(VOTE_FILE))) return
  reportFlaw(log, { file: VOTE_FILE, isMissing: true })
}

function reportFlaw(log: Log, { file, isMissing }: Flaw): void {
  const what = isMissing ? 'is missing' : 'does not check'
  log.warn(`a small file ${what}: its other copy counts`, { file })
}
