// Whether this member's password file opens the backups of its schedule.
import { errorText } from '../../base/index.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { locationOf } from '../../store/backup/jobs/backup-plan.ts'
import { checkRepositoryPassword } from '../backups/repository/password-check.ts'
import { repositoryAt } from '../backups/repository/repository.ts'
import { adoptKeys, serviceVariablesIfInstalled } from '../layout/service-environment.ts'
import { backupSettingsOf } from '../find-cluster/backup-settings.ts'
import type { LocalKeelsonInstallation } from '../find-cluster/own-cluster.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'

const ANSWER_MS = 15_000
const CHANGE = 'keelson backup change-password --password-file OLD --new-password-file NEW'

/** The schedule notices only at its next backup, and only on the leader. Never rejects. */
export async function checkBackupPassword(
  cluster: LocalKeelsonInstallation,
): Promise<readonly HealthFinding[]> {
  const { warning, failure } = verdictsOf('backups')
  try {
    const settings = await backupSettingsOf(cluster)
    const { backupTo, backupPasswordFile: passwordFile } = settings
    if (!backupTo || !passwordFile) return []
    adoptKeys((await serviceVariablesIfInstalled()) ?? {})
    const location = locationOf(backupTo, settings)
    const repository = await repositoryAt(location, passwordFile)
    const verdict = await checkRepositoryPassword(repository, AbortSignal.timeout(ANSWER_MS))
    if (verdict === 'right') return []
    const subject = `The password in ${passwordFile} on this machine`
    if (verdict === 'partial') {
      const text = `${subject} does not open some files of the backups in ${location.url}.`
      return [warning('BackupPasswordPartial', text, `keep both passwords, and run ${CHANGE}`)]
    }
    const text = `${subject} does not open the backups in ${location.url}, so this member takes no backup.`
    const remedy = `write the password of the backups into that file, or run ${CHANGE}`
    return [failure('BackupPasswordWrong', text, remedy)]
  } catch (error) {
    return [notChecked('backups', errorText(error), 'The password of the backups was not checked.')]
  }
}
