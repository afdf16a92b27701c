import { createHash } from 'node:crypto'
import { open, rename, rm, stat, type FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { equalBytes } from '../../base/index.ts'
import { syncFolder } from '../../os/index.ts'
import type { SnapshotResponse } from '../../proto/generated/messages.ts'
import { SUM_BYTES, type BackupProgressCallback } from './snapshot-file-reader.ts'
import { BackupError } from './errors.ts'
import { growHeapFreely } from './heap-growth.ts'
import { SyncedWriter } from './synced-writer.ts'
import { lowerPriority } from './lower-priority.ts'

/** A snapshot stream from a member. */
export type SnapshotRpcResponseStream = AsyncIterable<
  Pick<SnapshotResponse, 'blob' | 'remainingBytes' | 'version'>
>

/** What was saved. */
export interface SavedBackup {
  /** The size of the file. */
  readonly bytes: number
  /** The checksum of the database, from the end of the file. */
  readonly sha256: string
  /** The member's storage version; empty before etcd 3.6. */
  readonly version: string
}

/**
 * Writes a snapshot stream to `path`. The file is named `path.part` until it is complete, verified
 * and durable. It changes the process's priority and heap growth, so it suits a command. Throws
 * `damaged`, `busy` if another save to `path` began meanwhile, and errors of the file system or the
 * stream.
 */
export async function saveBackup(
  pieces: SnapshotRpcResponseStream,
  path: string,
  onProgress: BackupProgressCallback,
): Promise<SavedBackup> {
  growHeapFreely()
  lowerPriority()
  return receiveBackup(pieces, path, onProgress)
}

/** Like {@link saveBackup}, for a server: it leaves the process's priority and heap alone. */
export async function receiveBackup(
  pieces: SnapshotRpcResponseStream,
  path: string,
  onProgress: BackupProgressCallback,
): Promise<SavedBackup> {
  const part = `${path}.part`
  // A concurrent save keeps its own unlinked file, so the two never mix.
  await rm(part, { force: true })
  const file = await open(part, 'wx', 0o600)
  try {
    const writer = new SyncedWriter(file)
    const saved = await writePieces(pieces, writer, onProgress)
    await writer.end()
    if (!(await isAt(part, file))) {
      throw new BackupError('busy', `another save has started at ${path}: save one at a time`)
    }
    await rename(part, path)
    await syncFolder(dirname(path))
    return saved
  } catch (error) {
    if (await isAt(part, file)) await rm(part)
    throw error
  } finally {
    await file.close()
  }
}

async function isAt(path: string, file: FileHandle): Promise<boolean> {
  const found = await stat(path).catch(() => undefined)
  return found?.ino === (await file.stat()).ino
}

async function writePieces(
  pieces: SnapshotRpcResponseStream,
  file: SyncedWriter,
  onProgress: BackupProgressCallback,
): Promise<SavedBackup> {
  const sum = createHash('sha256')
  let bytes = 0
  let version = ''
  // The checksum is the last piece, which is known to be last only when the stream ends.
  let last: Uint8Array | undefined
  for await (const piece of pieces) {
    if (last !== undefined) sum.update(last)
    last = piece.blob
    version = piece.version
    bytes += last.length
    await file.add(last)
    onProgress(bytes, bytes + piece.remainingBytes)
  }
  if (last?.length === SUM_BYTES && equalBytes(new Uint8Array(sum.digest()), last)) {
    return { bytes, sha256: Buffer.from(last).toString('hex'), version }
  }
  throw new BackupError('damaged', 'the snapshot came with a wrong checksum: save it again')
}
