// Tries a password on what a place of backups already holds.
import {
  backupName,
  chainKeyName,
  isEncrypted,
  listBackups,
  owns,
  readStart,
} from '../../../store/backup/archive/index.ts'
import {
  fitsPassword,
  type BackupStorage,
  type StoreMoment,
} from '../../../store/backup/archive/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { idOf, WrongPassword } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { ifExists } from '../../../os/index.ts'
import { listIds } from './files.ts'
import { judgePassword, type BackupPasswordResult } from '../../../store/backup/jobs/password-rules.ts'
import { folderIn, placeOf } from './repository-files.ts'

/** The files of a place that a password has to open. */
interface EncryptedBackupFiles {
  /** The ids of the repository's keys. */
  readonly keyIds: readonly string[]
  readonly archives: readonly Buffer[]
}

/** Judges the password of `repository`, which need not exist, at the place that holds it. */
export async function checkPassword(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<BackupPasswordResult> {
  return verdictOn(await readEncrypted(repository, undefined, signal), repository, signal)
}

/**
 * Returns the check for a new backup of a store, which rejects for a wrong password. A second
 * call tries the password again only if the place has changed, since restic needs a second for it.
 */
export function passwordGuard(
  repository: ResticRepositoryAccess,
  taken: StoreMoment,
  signal: AbortSignal,
): (password: string) => Promise<void> {
  let accepted: string | undefined
  return async (password) => {
    const encrypted = await readEncrypted(repository, taken, signal)
    const state = JSON.stringify([password, encrypted])
    if (state === accepted) return
    const verdict = await verdictOn(encrypted, { ...repository, password }, signal)
    if (verdict === 'wrong') throw new Error(`nothing was saved: ${wrongPasswordText(repository)}`)
    accepted = state
  }
}

/** Whether a repository exists and refuses its password. Its other faults show when it is used. */
export async function refusesPassword(repository: ResticRepositoryAccess): Promise<boolean> {
  const keyIds = await listIds(folderIn(repository, 'keys')).catch(() => [])
  const { signal } = new AbortController()
  return keyIds.length > 0 && (await tryRepository(repository, signal)) === false
}

/** Why a backup is not taken, and what the user can do. */
export function wrongPasswordText(repository: ResticRepositoryAccess): string {
  return (
    `wrong password for the backups in ${placeOf(repository).locate('')}; ` +
    'use the password of the earlier backups, change it with keelson backup change-password, ' +
    'or choose another location'
  )
}

async function verdictOn(
  { keyIds, archives }: EncryptedBackupFiles,
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<BackupPasswordResult> {
  const [opensRepository, ...fits] = await Promise.all([
    keyIds.length === 0 ? undefined : tryRepository(repository, signal),
    ...archives.map((archive) => fitsPassword(archive, repository.password)),
  ])
  signal.throwIfAborted()
  return judgePassword({ opensRepository, opensArchives: fits.filter((one) => one !== undefined) })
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

async function readEncrypted(
  repository: ResticRepositoryAccess,
  taken: StoreMoment | undefined,
  signal: AbortSignal,
): Promise<EncryptedBackupFiles> {
  const archives = await sampleArchives(placeOf(repository, signal), taken)
  return { archives, keyIds: (await listIds(folderIn(repository, 'keys', signal))).toSorted() }
}

/**
 * The starts of the encrypted ones among the oldest and the two newest files of each kind, of a
 * store or else of that of the newest backup. A change of the password goes from the oldest to
 * the newest, so the two ends show one that is unfinished. The second newest outvotes a damaged
 * one.
 */
async function sampleArchives(
  place: BackupStorage,
  taken: StoreMoment | undefined,
): Promise<readonly Buffer[]> {
  const files = (await ifExists(place.list())) ?? []
  const all = (await ifExists(listBackups(place))) ?? []
  const wanted = taken ?? all.at(-1)?.owner
  const own = all
    .filter(({ origin }) => (wanted ? owns(wanted, origin) : origin === undefined))
    // The backup that is being taken must not vouch for its own password.
    .filter(({ name }) => name !== (taken && backupName(taken)))
  const chainKeys = own.map(({ name }) => chainKeyName(name))
  const kinds = [
    own.flatMap(({ keys }) => keys ?? []),
    chainKeys.filter((key) => files.some(({ name }) => name === key)),
    own.map(({ name }) => name),
  ]
  const sample = kinds.flatMap((names) => [...new Set([...names.slice(0, 1), ...names.slice(-2)])])
  const archives = await Promise.all(sample.map((name) => readStart(place, name)))
  return archives.filter((archive) => archive !== undefined).filter(isEncrypted)
}
