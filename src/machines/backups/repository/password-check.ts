// Tries a password on the repository of a place.
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { idOf, WrongPassword } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { checkPassword, type PasswordLock } from '../../../store/backup/password/password-check.ts'
import type { BackupPasswordResult } from '../../../store/backup/password/password-rules.ts'
import { listIds } from './files.ts'
import { folderIn, placeOf } from './repository-files.ts'

/** A repository, which need not exist, as the store's checks of a password see it. */
export function lockOf(repository: ResticRepositoryAccess, signal: AbortSignal): PasswordLock {
  return {
    keyIds: async () => (await listIds(folderIn(repository, 'keys', signal))).toSorted(),
    opens: (password) => tryRepository({ ...repository, password }, signal),
  }
}

/** Judges the password of `repository` at the place that holds it. */
export function checkRepositoryPassword(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<BackupPasswordResult> {
  const place = placeOf(repository, signal)
  return checkPassword(place, lockOf(repository, signal), repository.password, signal)
}

/** Whether a repository exists and refuses its password. Its other faults show when it is used. */
export async function refusesPassword(repository: ResticRepositoryAccess): Promise<boolean> {
  const keyIds = await listIds(folderIn(repository, 'keys')).catch(() => [])
  const { signal } = new AbortController()
  return keyIds.length > 0 && (await tryRepository(repository, signal)) === false
}

/** A damaged repository, or a member without restic, must not stop the backups of the store. */
function tryRepository(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  return idOf(repository, signal).then(
    () => true,
    (error: unknown) => (error instanceof WrongPassword ? false : undefined),
  )
}
