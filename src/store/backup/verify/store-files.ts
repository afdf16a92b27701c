// Checks the bytes of the store's files at a place, without a password: each has its own checksum.
import { backupsAmong, checksumOf, originOf, owns } from '../archive/index.ts'
import type { BackupOwner, BackupStorage } from '../archive/index.ts'
import { chainStartName, checkChain, hasChain, snapshotOfChain } from '../changes/index.ts'
import type { DamagedBackupFile } from './ledger.ts'

/** What the check of a file has read, and found. One that is gone or too large has no bytes. */
export interface FileCheck {
  readonly bytes: number
  readonly damage?: DamagedBackupFile
}

/** Whether a path is that of a snapshot, or of the start of a chain, which stands for all of it. */
export function isOfStore(file = ''): boolean {
  return file.endsWith('.db') || snapshotOfChain(file) !== undefined
}

/** False for a path that is a scheduled snapshot or a chain of another store. */
export function concerns(owner: BackupOwner, file = ''): boolean {
  const origin = originOf(snapshotOfChain(file) ?? file)
  return origin === undefined || owns(owner, origin)
}

/** The paths of the snapshots and chains. */
export async function listStoreFiles(place: BackupStorage): Promise<readonly string[]> {
  const files = await place.list()
  return backupsAmong(files).flatMap(({ name }) => {
    return hasChain(files, name) ? [name, chainStartName(name)] : name
  })
}

/** Reads a snapshot or a chain. One that is gone has no damage: it may have expired. */
export async function checkStoreFile(
  place: BackupStorage,
  file: string,
  bytesMax: number,
): Promise<FileCheck> {
  const snapshot = snapshotOfChain(file)
  if (snapshot !== undefined) {
    const { bytes, fault } = await checkChain(place, snapshot, bytesMax)
    return fault === undefined ? { bytes } : { bytes, damage: { file, text: fault } }
  }
  const part = await readWithin(place, file, bytesMax)
  if (part === undefined) return { bytes: 0 }
  const { bytes, stream } = part
  if ((await checksumOf(stream)).sum !== undefined) return { bytes }
  const text = `${file} has changed since it was written, so replace or delete it`
  return { bytes, damage: { file, text } }
}

/** Opens a file, unless it is gone or too large. */
export async function readWithin(
  folder: BackupStorage,
  name: string,
  bytesMax: number,
): ReturnType<BackupStorage['readPart']> {
  const part = await folder.readPart(name, 0, Infinity)
  if (part === undefined || part.bytes <= bytesMax) return part
  part.stream.destroy()
  return undefined
}
