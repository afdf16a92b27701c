import { createHash } from 'node:crypto'
import { open, rename, rm, stat, type FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { equalBytes } from '../base/index.ts'
import { syncFolder } from '../member/index.ts'
import type { SnapshotResponse } from '../proto/generated/messages.ts'
import { SUM_BYTES, type OnProgress } from './backup-file.ts'
import { BackupError } from './errors.ts'
import { growHeapFreely } from './heap-growth.ts'
import { SteadyFile } from './synced-writer.ts'
import { stepAside } from './lower-priority.ts'

/** A snapshot on its way from a member. */
export type SentBackup = AsyncIterable<
  Pick<SnapshotResponse, 'blob' | 'remainingBytes' | 'version'>
>

/** What was saved. */
export interface SavedBackup {
  /** Of the file. */
  readonly bytes: number
  /** Of the database in it, as its end says. */
  readonly sha256: string
  /** The member's storage version; empty before etcd 3.6. */
  readonly version: string
}

/**
 * Writes what a member sends to `path`. The file has its name only once all of it is there, has the
 * right checksum and is durable; until then it is `path` with `.part` behind. For a process that
 * has little else to do, such as a command. Throws `damaged`, `busy` where another was begun at
 * `path` meanwhile, the file system's own errors, and what the member's pieces end with.
 */
export async function saveBackup(
  pieces: SentBackup,
  path: string,
  onProgress: OnProgress,
): Promise<SavedBackup> {
  growHeapFreely()
  stepAside()
  const part = `${path}.part`
  // Another that is under way goes on with the file that it has, and is not mixed with this one.
  await rm(part, { force: true })
  const file = await open(part, 'wx', 0o600)
  try {
    const steady = new SteadyFile(file)
    const saved = await writePieces(pieces, steady, onProgress)
    await steady.end()
    if (!(await isAt(part, file))) {
      throw new BackupError('busy', `another backup was begun at ${path}: save one at a time`)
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
  pieces: SentBackup,
  file: SteadyFile,
  onProgress: OnProgress,
): Promise<SavedBackup> {
  const sum = createHash('sha256')
  let bytes = 0
  let version = ''
  // The checksum is the last piece, which is known only when no other follows.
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
