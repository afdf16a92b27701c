import type { MemberDataDisk, Log } from '../../../base/index.ts'
import type { DurableLog } from '../../raft/log/index.ts'
import type { MemberContext } from '../context.ts'
import { IDENTITY, writeIdentity } from '../disk/data-dir.ts'
import { copiesOf, flawsOf, type DamagedDataDirFile } from '../disk/checksummed-file.ts'
import { endOf, VOTE_FILE } from '../disk/vote-file.ts'
import type { MemberDeps } from '../options.ts'
import { CURRENT, FIRST_STATE } from '../disk/state.ts'

/** A metadata file that a running member can rewrite from memory. */
export interface RewritableMetadataFile {
  readonly copies: readonly string[]
  /** Whether the file has ever been written. If not, it is expected to be missing. */
  isWritten(): boolean
  /** Writes all copies from memory. A copy read from disk could be outdated by then. */
  rewrite(): Promise<void>
}

/** The metadata files that the next start needs. The log is the vote file's second copy. */
export function smallFiles(
  { identityKeeper, storage, deps }: MemberContext,
  rewriteCurrent: () => Promise<void>,
): readonly RewritableMetadataFile[] {
  return [
    {
      copies: copiesOf(IDENTITY),
      isWritten: () => true,
      rewrite: () => writeIdentity(deps.disk, identityKeeper.record),
    },
    {
      copies: copiesOf(CURRENT),
      isWritten: () => storage.state.path !== FIRST_STATE,
      rewrite: rewriteCurrent,
    },
    { copies: [VOTE_FILE], isWritten: () => true, rewrite: () => storage.voteFile.save() },
  ]
}

/** Logs damaged copies before startup repairs them. A file with no copy may not be written yet. */
export async function reportFlawedFiles({ disk, log, onDamage }: MemberDeps): Promise<void> {
  for (const copies of [copiesOf(IDENTITY), copiesOf(CURRENT), [VOTE_FILE]]) {
    const flaws = await flawsOf(disk, copies)
    if (flaws.filter(({ isMissing }) => isMissing).length === copies.length) continue
    for (const flaw of flaws) reportFlaw(log, flaw)
    // A crash between the writes of two copies can leave one missing, on a sound disk.
    if (flaws.some(({ isMissing }) => !isMissing)) onDamage?.()
  }
}

/**
 * Logs a missing vote file if the log shows that there should be one. A newly bootstrapped or
 * restored log has no entry from an elected leader, whose terms start at 2. A log adopted from etcd
 * starts in etcd's term, but has neither entries nor a vote.
 */
export async function reportMissingVoteFile(
  disk: MemberDataDisk,
  log: Log,
  raftLog: DurableLog,
): Promise<void> {
  const isUnused = raftLog.firstIndex() > raftLog.lastIndex() && raftLog.hardState().vote === 0n
  if (endOf(raftLog).term < 2 || isUnused || (await disk.exists(VOTE_FILE))) return
  reportFlaw(log, { file: VOTE_FILE, isMissing: true })
}

function reportFlaw(log: Log, { file, isMissing }: DamagedDataDirFile): void {
  const what = isMissing ? 'is missing' : 'fails its checksum'
  log.warn(`a metadata file ${what}: using its other copy`, { file })
}
