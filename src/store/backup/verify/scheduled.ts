// The schedule's round, in a child process of the leader.
import type { BackupLocationConfig, BackupOwner } from '../archive/index.ts'
import { removeFolders } from '../../../kube/addons/local-volumes/folder-store.ts'
import type { HistoryHash } from '../../state/mvcc/index.ts'
import { markVolumes } from '../../../machines/backups/volumes/marks.ts'
import { repositoryAt } from '../../../machines/backups/repository/repository.ts'
import { connectToOwnApi } from '../../../machines/backups/volumes/scheduled.ts'
import { placeProofOf, publishPlaceProof, type BackupVerificationStatus } from '../../../machines/backups/verify/publish.ts'
import { verifyPlace } from './round.ts'

export interface ScheduledVerifyRequest {
  readonly location: BackupLocationConfig
  /** Empty for none. */
  readonly passwordFile: string
  readonly owner: BackupOwner
  readonly budgetBytes: number
  /** A folder that nothing else uses. */
  readonly scratch: string
  /** Undefined unless the Kubernetes API is in use, since a request would begin that. */
  readonly apiUrl: string | undefined
  readonly keysDir: string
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
  signal: AbortSignal,
): Promise<ScheduledVerifyResult> {
  const { location, passwordFile, owner, budgetBytes, scratch, apiUrl, keysDir } = order
  // A round that was killed has left its files.
  await removeFolders([scratch])
  const repository = passwordFile ? await repositoryAt(location, passwordFile) : undefined
  const report = await verifyPlace({
    location,
    repository,
    passwordFile,
    scratch,
    schedule: { budgetBytes },
    running: { owner, hashAt: async () => order.hash },
    tell: () => {},
    signal,
  })
  const { checks, hasNews, ledger, saved } = report
  const proof = placeProofOf(location.url, report, owner)
  if (apiUrl !== undefined && hasNews) {
    const { client } = await connectToOwnApi({ apiUrl, keysDir }, signal)
    await publishPlaceProof(client, proof)
    if (repository && saved) {
      await markVolumes(client, { place: repository.url, saved, ...ledger }, { repository, signal })
    }
  }
  return {
    proof,
    proven: checks.flatMap(({ outcome, subject }) => (outcome === 'proven' ? subject : [])),
    problems: checks.flatMap(({ outcome, subject, message }) => {
      return outcome === 'proven' ? [] : `${subject} is ${outcome}: ${message}`
    }),
  }
}
