// Tries a password on what a place of backups already holds.
import { ifExists } from '../../../os/index.ts'
import {
  backupName,
  chainKeyName,
  fitsPassword,
  isEncrypted,
  listBackups,
  owns,
  readStart,
  type BackupStorage,
  type StoreMoment,
} from '../archive/index.ts'
import { judgePassword, type BackupPasswordResult } from './password-rules.ts'

/** The saved volumes of a place, which the same password opens. */
export interface PasswordLock {
  /** Sorted, and empty if no volume was ever saved. */
  keyIds(): Promise<readonly string[]>
  /** Undefined if that cannot be found out. */
  opens(password: string): Promise<boolean | undefined>
}

/** The files of a place that a password has to open. */
interface EncryptedBackupFiles {
  readonly keyIds: readonly string[]
  readonly archives: readonly Buffer[]
}

/** Judges a password at a place. */
export async function checkPassword(
  place: BackupStorage,
  lock: PasswordLock,
  password: string,
  signal: AbortSignal,
): Promise<BackupPasswordResult> {
  return verdictOn(await readEncrypted(place, lock, undefined), lock, password, signal)
}

/**
 * Returns the check for a new backup of a store, which rejects for a wrong password. A second
 * call tries the password again only if the place has changed, since a lock needs a second for it.
 */
export function passwordGuard(
  place: BackupStorage,
  lock: PasswordLock,
  taken: StoreMoment,
  signal: AbortSignal,
): (password: string) => Promise<void> {
  let accepted: string | undefined
  return async (password) => {
    const encrypted = await readEncrypted(place, lock, taken)
    const state = JSON.stringify([password, encrypted])
    if (state === accepted) return
    const verdict = await verdictOn(encrypted, lock, password, signal)
    if (verdict === 'wrong') throw new Error(`nothing was saved: ${wrongPasswordText(place)}`)
    accepted = state
  }
}

/** Why a backup is not taken, and what the user can do. */
export function wrongPasswordText(place: BackupStorage): string {
  return (
    `wrong password for the backups in ${place.locate('')}; ` +
    'use the password of the earlier backups, change it with keelson backup change-password, ' +
    'or choose another location'
  )
}

async function verdictOn(
  { keyIds, archives }: EncryptedBackupFiles,
  lock: PasswordLock,
  password: string,
  signal: AbortSignal,
): Promise<BackupPasswordResult> {
  const [opensRepository, ...fits] = await Promise.all([
    keyIds.length === 0 ? undefined : lock.opens(password),
    ...archives.map((archive) => fitsPassword(archive, password)),
  ])
  signal.throwIfAborted()
  return judgePassword({ opensRepository, opensArchives: fits.filter((one) => one !== undefined) })
}

async function readEncrypted(
  place: BackupStorage,
  lock: PasswordLock,
  taken: StoreMoment | undefined,
): Promise<EncryptedBackupFiles> {
  return { archives: await sampleArchives(place, taken), keyIds: await lock.keyIds() }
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
