import type {
  ScheduledVerifyRequest,
  VolumesToVerify,
} from '../../../store/backup/verify/scheduled.ts'
import { repositoryAt } from '../repository/repository.ts'
import { markVolumes } from '../volumes/marks.ts'
import { connectToOwnApi } from '../volumes/scheduled.ts'
import { publishPlaceProof } from './publish.ts'
import { RepositoryChecks } from './repository-checks.ts'

/** The repository of a scheduled round, and the way to tell the cluster of the result. */
export async function volumesToVerify(
  { location, passwordFile, api }: ScheduledVerifyRequest,
  signal: AbortSignal,
): Promise<VolumesToVerify> {
  const repository = passwordFile ? await repositoryAt(location, passwordFile) : undefined
  let checks: RepositoryChecks | undefined
  return {
    checksOf: (round) => (checks = new RepositoryChecks(round, repository)),
    publish: async ({ ledger }, proof) => {
      if (api === undefined) return
      const { client } = await connectToOwnApi(api, signal)
      await publishPlaceProof(client, proof)
      const saved = checks?.saved
      if (repository === undefined || saved === undefined) return
      await markVolumes(client, { place: repository.url, saved, ...ledger }, { repository, signal })
    },
  }
}
