import { basename, dirname } from 'node:path'
import { FolderStorage } from './folder-storage.ts'
import { ArchiveError, type BackupEnvironmentVariables, type BackupStorage } from './place.ts'
import { s3Address } from './s3-address.ts'
import { S3Client } from './s3-client.ts'
import { S3Storage } from './s3-storage.ts'

/** Where backups are, as the user gave it. Empty settings come from the environment. */
export interface BackupLocationConfig {
  /** A path, or `s3://BUCKET/PREFIX`. */
  readonly url: string
  readonly s3Endpoint: string
  readonly s3Region: string
}

/** Whether a location is in S3, and not a path. */
export function isS3Url(url: string): boolean {
  return url.startsWith('s3://')
}

/** Does no I/O, and throws `badLocation`. The signal ends the reads and writes of the place. */
export function openPlace(
  location: BackupLocationConfig,
  env: BackupEnvironmentVariables,
  signal?: AbortSignal,
): BackupStorage {
  const { url, s3Endpoint, s3Region } = location
  if (isS3Url(url)) {
    const address = s3Address(url, s3Endpoint, s3Region, env)
    return new S3Storage(new S3Client(address, env), address, signal)
  }
  const scheme = /^[a-z][a-z0-9]*:\//i.exec(url)?.[0]
  if (scheme === undefined) return new FolderStorage(url, signal)
  const text = `a backup location must be a folder or s3://BUCKET/PREFIX, not ${scheme}...`
  throw new ArchiveError('badLocation', text)
}

/** Splits the location of a file into that of its place, and its name. */
export function splitLocation(file: BackupLocationConfig): readonly [BackupLocationConfig, string] {
  if (!/^s3:\/\/[^/]*\/?$/.test(file.url)) {
    return [{ ...file, url: dirname(file.url) }, basename(file.url)]
  }
  throw new ArchiveError('badLocation', `${file.url} names no file: want s3://BUCKET/KEY`)
}
