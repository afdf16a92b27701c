import { stat } from 'node:fs/promises'
import { anyLoss, keysName, type BackupCatalogEntry } from './catalog.ts'
import { findFault } from './checksum.ts'
import { isS3Url, openPlace, splitLocation, type BackupLocationConfig } from './open-place.ts'
import { readStart } from './password.ts'
import { ArchiveError, readIfPresent } from './place.ts'
import type { BackupEnvironmentVariables, BackupStorage } from './place.ts'
import { ownersAmong } from './stores.ts'

const S3_KEY = /^s3:\/\/[^/]+\/.*[^/]$/

/** What a user has named as a backup: a place, or one file in it. */
export interface NamedBackups {
  readonly url: string
  readonly place: BackupStorage
  /** Undefined if the user has named the place. */
  readonly name: string | undefined
}

/** A backup to restore. */
export interface ChosenBackup {
  readonly name: string
  /** What the user should know about the choice. */
  readonly warnings: readonly string[]
}

/**
 * Tells a file from a folder. An S3 URL is a file if it ends with `.db`, or with `isFileFirst` if
 * there is such an object.
 */
export async function findBackups(
  location: BackupLocationConfig,
  env: BackupEnvironmentVariables,
  signal: AbortSignal,
  isFileFirst = false,
): Promise<NamedBackups> {
  const { url } = location
  const whole = openPlace(location, env, signal)
  const asFile = (): NamedBackups & { readonly name: string } => {
    const [folder, name] = splitLocation(location)
    return { url, place: openPlace(folder, env, signal), name }
  }
  const isFile = isS3Url(url)
    ? url.endsWith('.db') || (isFileFirst && S3_KEY.test(url) && (await isObject(asFile())))
    : !(await stat(url)).isDirectory()
  return isFile ? asFile() : { url, place: whole, name: undefined }
}

/** Some servers refuse a request for a prefix, where others find no object. */
function isObject({ place, name }: { place: BackupStorage; name: string }): Promise<boolean> {
  return readStart(place, name).then(
    (start) => start !== undefined && start.length > 0,
    (error: unknown) => {
      if (error instanceof ArchiveError && error.code === 'refused') return false
      throw error
    },
  )
}

/**
 * The newest intact one of a place's backups, which are of related stores. Throws `noBackup`, also
 * rather than pass over a file that it cannot read.
 */
export async function chooseBackup(
  { url, place }: NamedBackups,
  all: readonly BackupCatalogEntry[],
): Promise<ChosenBackup> {
  const { backups, ...candidates } = candidatesAmong(all, url)
  const warnings = [...candidates.warnings]
  for (const { name } of backups.toReversed()) {
    const fault = await findFault(place, name)
    if (fault === undefined) return { name, warnings }
    if (!fault.isDamaged) throw new ArchiveError('noBackup', fault.text)
    warnings.push(`${fault.text}; using an older backup`)
  }
  const text = backups.length === 0 ? 'holds no backup (*.db)' : 'holds only damaged backups'
  throw new ArchiveError('noBackup', `${url} ${text}`)
}

/**
 * The backups among which a restore chooses, the oldest first. Throws `noBackup` if the newest may
 * be that of a store that has lost its data, unless `allowsLoss`.
 */
export function candidatesAmong(
  all: readonly BackupCatalogEntry[],
  url: string,
  allowsLoss = false,
): { readonly backups: readonly BackupCatalogEntry[]; readonly warnings: readonly string[] } {
  const [before, after] = anyLoss(all) ?? []
  if (before !== undefined && after !== undefined && !allowsLoss) {
    const loss = `the revision fell between ${before.name} and ${after.name}`
    const cause = 'which can follow a wrong clock or a loss of data'
    const advice = 'name the file to restore, or a time with --to'
    throw new ArchiveError('noBackup', `in ${url} ${loss}, ${cause}; ${advice}`)
  }
  // Any other file is dated by its last change, which may be the day on which it was copied.
  const scheduled = all.filter(({ origin }) => origin !== undefined)
  const backups = scheduled.length > 0 ? scheduled : all
  const warnings: string[] = []
  if (backups.length < all.length)
    warnings.push(
      `only the scheduled backups in ${url} are considered; to restore a manual backup, ` +
        'name its file',
    )
  const { length: stores } = ownersAmong(backups)
  if (stores > 1) {
    warnings.push(`${url} holds backups of ${stores} stores; using the newest backup among them`)
  }
  return { backups, warnings }
}

/** The archive of the Kubernetes API's keys, if one lies beside a backup. */
export function readKeysBeside(place: BackupStorage, backup: string): Promise<Buffer | undefined> {
  return readIfPresent(place, keysName(backup))
}
