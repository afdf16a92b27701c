// A restore of a cluster comes to its volumes last, so it tries their password before it begins.
import { splitLocation } from '../../store/backup/archive/index.ts'
import { refusesPassword } from './repository/password-check.ts'
import { repositoryAt } from './repository/repository.ts'
import { restoreLocation } from '../restores/cluster/open-backup.ts'
import type { BackupSettings } from '../../store/settings/backups.ts'

/** Rejects if the place of `restore` has volumes that the password does not open. */
export async function checkVolumesPassword(
  settings: BackupSettings & { readonly restore?: string | undefined },
): Promise<void> {
  const { restore, backupPasswordFile: passwordFile } = settings
  if (restore === undefined || passwordFile === '') return
  const from = restoreLocation(restore, settings)
  const [place] = from.url.endsWith('.db') ? splitLocation(from) : [from]
  if (!(await refusesPassword(await repositoryAt(place, passwordFile)))) return
  throw new Error(
    `nothing was restored: ${passwordFile} has the wrong password for the volumes in ${place.url}; ` +
      'pass their password, or --no-volumes',
  )
}
