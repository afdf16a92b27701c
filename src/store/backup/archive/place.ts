import type { Readable } from 'node:stream'
import { crc32 } from 'node:zlib'
import { KeelsonError } from '../../../base/index.ts'
import { BackupError } from '../../snapshot/errors.ts'

/**
 * - `badLocation`, `noCredentials`: a setting is wrong.
 * - `refused`, `unreachable`: an S3 server has refused a request, or has not answered it.
 * - `noBackup`: there is no intact backup.
 */
export type ArchiveErrorCode =
  'badLocation' | 'noCredentials' | 'refused' | 'unreachable' | 'noBackup'

/** A place of backups cannot be used. */
export class ArchiveError extends KeelsonError<ArchiveErrorCode> {}

/** The environment variables of a process. */
export type BackupEnvironmentVariables = Readonly<Record<string, string | undefined>>

/** A file's content, in pieces that the receiver may keep. */
export type BackupFileChunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** A complete file in a {@link BackupStorage}. */
export interface BackupLocationFile {
  readonly name: string
  readonly bytes: number
  /** In Unix milliseconds. */
  readonly modified: number
}

/** A range of a file. The receiver reads the stream to its end, or destroys it. */
export interface BackupFileRange {
  readonly bytes: number
  readonly stream: Readable
}

/** A write that was neither completed nor cleaned up, because its process was killed. */
export interface UnfinishedBackupWrite {
  readonly name: string
  discard(): Promise<void>
}

/** A folder, or a prefix in an S3 bucket. Subfolders are not part of it. */
export interface BackupStorage {
  /** The path or URL of a file. */
  locate(name: string): string
  list(): Promise<readonly BackupLocationFile[]>
  read(name: string): AsyncIterable<Uint8Array>
  /** The bytes from `start` up to `end`, or to the file's end. Undefined if there is no file. */
  readPart(name: string, start: number, end: number): Promise<BackupFileRange | undefined>
  /** The file appears only once it is complete and durable. If `pieces` throws, nothing stays. */
  write(name: string, pieces: BackupFileChunks): Promise<void>
  /** A missing file is no error. */
  remove(name: string): Promise<void>
  /** Whether a file that was removed has turned out to stay as a hidden version. */
  readonly keepsRemoved: boolean
  unfinished(): Promise<readonly UnfinishedBackupWrite[]>
  /** A subfolder. It need not exist. */
  below(name: string): BackupStorage
  /** Deletes a subfolder with its files. A missing one is no error. */
  removeBelow(name: string): Promise<void>
}

/** Reads a small file into memory. */
export async function readAll(pieces: BackupFileChunks): Promise<Buffer> {
  const all: Uint8Array[] = []
  for await (const piece of pieces) all.push(piece)
  return Buffer.concat(all)
}

/** Reads a small file of a place into memory. Undefined if there is no such file. */
export async function readIfPresent(
  place: BackupStorage,
  name: string,
): Promise<Buffer | undefined> {
  const part = await place.readPart(name, 0, Infinity)
  return part && readAll(part.stream)
}

/** Writes a small file, and reads it back. */
export async function writeChecked(
  place: BackupStorage,
  name: string,
  pieces: readonly Uint8Array[],
): Promise<void> {
  await place.write(name, pieces)
  let [sent, found] = [0, 0]
  for (const piece of pieces) sent = crc32(piece, sent)
  for await (const piece of place.read(name)) found = crc32(piece, found)
  if (found !== sent) throw readBackError(place, name)
}

/** The error for a file that has other bytes than were just written. */
export function readBackError(place: BackupStorage, name: string): BackupError {
  const text = `${place.locate(name)} was read back, and differs from what was written`
  return new BackupError('damaged', text)
}

/** Replaces a file in one step, also if a killed process has left its write in the way. */
export async function overwrite(
  place: BackupStorage,
  name: string,
  pieces: () => BackupFileChunks,
): Promise<void> {
  await place.write(name, pieces()).catch(async (error: unknown) => {
    const left = (await place.unfinished()).find((write) => write.name === name)
    if (left === undefined) throw error
    await left.discard()
    await place.write(name, pieces())
  })
}
