// What the proofs have found, for the commands that choose a backup to restore.
import { errorText } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import {
  listSaved,
  type ResticVolumeSnapshot,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { partsOf } from '../../backups/repository/files.ts'
import { readLedger } from '../../../store/backup/verify/ledger-file.ts'
import { placeOf } from '../../backups/repository/repository-files.ts'

const WARNINGS_MAX = 3

/** The snapshots of a repository, the oldest first, each with the failure of its last proof. */
export async function listWithDamage(
  repository: ResticRepositoryAccess,
  tell: (warning: string) => void,
  signal?: AbortSignal,
): Promise<readonly ResticVolumeSnapshot[]> {
  const saved = await listSaved(repository, signal)
  const ledger = await readLedger(placeOf(repository, signal)).catch((error: unknown) => {
    tell(`warning: cannot read which backups are damaged: ${errorText(error)}`)
  })
  // restic does not list these, so nothing says whose files they had.
  const lost = (ledger?.damage ?? []).flatMap(({ file }) => {
    const parts = partsOf(file)
    return (parts?.type === 'snapshots' && ledger?.snapshots[parts.id]) || []
  })
  for (const backup of [...new Set(lost)].slice(-WARNINGS_MAX)) {
    tell(`warning: the backup ${backup} has lost a volume; keelson backup verify has the details`)
  }
  return saved.map((one) => ({ ...one, damage: ledger?.proofs[one.id]?.damage }))
}
