// The schedule's round, in a child process of the leader.
import { removeFolders } from '../../../os/index.ts'
import type { HistoryHash } from '../../state/mvcc/index.ts'
import type { BackupLocationConfig, BackupOwner } from '../archive/index.ts'
import type { RoundState } from './round-state.ts'
import { runRound, type VerifyRoundReport, type VolumeChecks } from './round.ts'
import { placeProofOf, type BackupVerificationStatus } from './status.ts'

/** Where a member's API server listens, and the folder of its keys. */
export interface MemberApiAccess {
  readonly apiUrl: string
  readonly keysDir: string
}

/** The cluster half's part in a scheduled round. */
export interface VolumesToVerify {
  checksOf(round: RoundState): VolumeChecks
  /** Tells the cluster what the round has found. */
  publish(report: VerifyRoundReport, proof: BackupVerificationStatus): Promise<void>
}

export interface ScheduledVerifyRequest {
  readonly location: BackupLocationConfig
  /** Empty for none. */
  readonly passwordFile: string
  readonly owner: BackupOwner
  readonly budgetBytes: number
  /** A folder that nothing else uses. */
  readonly scratch: string
  /** Where the result is published, if anywhere. */
  readonly api: MemberApiAccess | undefined
  /** The store's hash at a revision that is saved. */
  readonly hash?: HistoryHash | undefined
}

/** What the leader keeps of a round. */
export interface ScheduledVerifyResult {
  readonly proof: BackupVerificationStatus
  /** What it has restored, and what it could not. */
  readonly proven: readonly string[]
  readonly problems: readonly string[]
}

export async function verifyAsScheduled(
  order: ScheduledVerifyRequest,
  volumes: VolumesToVerify,
  signal: AbortSignal,
): Promise<ScheduledVerifyResult> {
  const { location, passwordFile, owner, budgetBytes, scratch } = order
  // A round that was killed has left its files.
  await removeFolders([scratch])
  const options = {
    location,
    passwordFile,
    scratch,
    schedule: { budgetBytes },
    running: { owner, hashAt: async () => order.hash },
    tell: () => {},
    signal,
  }
  const report = await runRound(options, (round) => volumes.checksOf(round))
  const { checks, hasNews } = report
  const proof = placeProofOf(location.url, report, owner)
  if (hasNews) await volumes.publish(report, proof)
  return {
    proof,
    proven: checks.flatMap(({ outcome, subject }) => (outcome === 'proven' ? subject : [])),
    problems: checks.flatMap(({ outcome, subject, message }) => {
      return outcome === 'proven' ? [] : `${subject} is ${outcome}: ${message}`
    }),
  }
}
