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

/** The newest of a place's manual snapshots. Throws `noBackup` unless that is intact. */
export async function chooseManual(
  { url, place }: NamedBackups,
  backups: readonly BackupCatalogEntry[],
): Promise<string> {
  const newest = backups.at(-1)
  if (newest === undefined) throw new ArchiveError('noBackup', `${url} holds no backup (*.db)`)
  const fault = await findFault(place, newest.name)
  if (fault === undefined) return newest.name
  const way = fault.isDamaged ? `; ${await olderChoice(place, backups.slice(0, -1))}` : ''
  throw new ArchiveError('noBackup', fault.text + way)
}

/** What a user can restore in place of a damaged backup. Takes the oldest first. */
export async function olderChoice(
  place: BackupStorage,
  older: readonly BackupCatalogEntry[],
): Promise<string> {
  for (const { name } of older.toReversed()) {
    if ((await findFault(place, name)) !== undefined) continue
    return `to restore the last intact backup before it, name ${place.locate(name)}`
  }
  return 'there is no intact backup before it'
}

/**
 * The scheduled backups, among which a restore chooses, the oldest first. Throws `noBackup` if the
 * newest may be that of a store that has lost its data, unless `allowsLoss`.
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
  const backups = all.filter(({ origin }) => origin !== undefined)
  const warnings: string[] = []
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
