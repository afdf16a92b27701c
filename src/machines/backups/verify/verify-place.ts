import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import type { VerifyRoundOptions } from '../../../store/backup/verify/round-state.ts'
import { runRound, type VerifyRoundReport } from '../../../store/backup/verify/round.ts'
import { RepositoryChecks } from './repository-checks.ts'

/** What a round has found, and the snapshots of volumes that it has listed. */
export interface PlaceReport extends VerifyRoundReport {
  readonly saved: RepositoryChecks['saved']
}

/** {@link runRound} with the place's repository, which is undefined without a password. */
export async function verifyPlace(
  order: VerifyRoundOptions & { readonly repository: ResticRepositoryAccess | undefined },
): Promise<PlaceReport> {
  let checks: RepositoryChecks | undefined
  const report = await runRound(
    order,
    (round) => (checks = new RepositoryChecks(round, order.repository)),
  )
  return { ...report, saved: checks?.saved }
}
