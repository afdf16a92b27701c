import { createHash } from 'node:crypto'
import { existsSync, readSync } from 'node:fs'
import { open, realpath, type FileHandle } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { equalBytes, SILENT_LOG } from '../../base/index.ts'
import { createLevelDisk, isInitialised } from '../member/index.ts'
import { beginsAsBolt, type BoltSource } from './bolt/index.ts'
import { BackupError } from './errors.ts'

/**
 * The SHA-256 after the database. As in etcd, the file size shows whether it is there, because the
 * database is a whole number of sectors.
 */
export const SUM_BYTES = 32
/** The start of every file that a password has encrypted. */
export const ENCRYPTED_MARK: Buffer = Buffer.from('Salted__')
const SECTOR_BYTES = 512
const CHUNK_BYTES = 1024 * 1024

/** Reports the progress of a long operation, in bytes. */
export type BackupProgressCallback = (done: number, total: number) => void

/**
 * The database inside a snapshot file, without the trailing checksum. A copy of etcd's `snap/db`
 * has no checksum.
 */
export class SnapshotFileReader implements BoltSource {
  /** The size of the database. */
  readonly bytes: number
  readonly hasSum: boolean
  readonly #path: string
  readonly #file: FileHandle

  private constructor(path: string, file: FileHandle, size: number) {
    this.#path = path
    this.#file = file
    this.hasSum = size % SECTOR_BYTES === SUM_BYTES
    this.bytes = this.hasSum ? size - SUM_BYTES : size
  }

  /** Rejects with the file system's own error, or with `notKept` or `encrypted`. */
  static async open(path: string): Promise<SnapshotFileReader> {
    await refuseEtcdPathOfMember(path)
    const file = await open(path, 'r')
    const stats = await file.stat()
    const reader = new SnapshotFileReader(path, file, stats.size)
    const length = stats.isFile() ? Math.min(stats.size, ENCRYPTED_MARK.length) : 0
    if (!ENCRYPTED_MARK.equals(reader.read(0, length))) return reader
    await file.close()
    const advice =
      'keelson snapshot restore and keelson snapshot status read it with --password-file'
    throw new BackupError('encrypted', `${path} is encrypted; ${advice}`)
  }

  read(at: number, bytes: number): Uint8Array {
    const found = new Uint8Array(bytes)
    let done = 0
    while (done < bytes) {
      const more = readSync(this.#file.fd, found, done, bytes - done, at + done)
      if (more === 0) throw this.#refusal('was truncated while it was read')
      done += more
    }
    return found
  }

  /**
   * Computes the SHA-256 of the database. With `check`, throws `noSum` if the file has no checksum
   * and `damaged` if it differs.
   */
  async sum(check: boolean, onProgress: BackupProgressCallback): Promise<Uint8Array> {
    if (check && !this.hasSum) {
      const text = beginsAsBolt(this)
        ? "has no checksum, so it is truncated or a copy of etcd's snap/db; for a copy, add " +
          '--skip-hash-check'
        : 'is not a snapshot: it has no checksum, and does not begin like an etcd database'
      throw new BackupError('noSum', `${this.#path} ${text}`)
    }
    const sum = createHash('sha256')
    const chunk = new Uint8Array(CHUNK_BYTES)
    for (let at = 0; at < this.bytes;) {
      const length = Math.min(CHUNK_BYTES, this.bytes - at)
      const { bytesRead } = await this.#file.read(chunk, 0, length, at)
      if (bytesRead === 0) throw this.#refusal('was truncated while it was read')
      sum.update(chunk.subarray(0, bytesRead))
      at += bytesRead
      onProgress(at, this.bytes)
    }
    const found = new Uint8Array(sum.digest())
    if (!check) return found
    const wanted = this.read(this.bytes, SUM_BYTES)
    if (equalBytes(found, wanted)) return found
    // The message begins like etcd's, which scripts match.
    const sums = [wanted, found].map((each) => Buffer.from(each).toString('hex')).join(', got ')
    const text = `expected sha256 ${sums}: ${this.#path} is damaged or truncated; take another copy of it`
    throw new BackupError('damaged', text)
  }

  async close(): Promise<void> {
    await this.#file.close()
  }

  #refusal(what: string): BackupError {
    return new BackupError('damaged', `${this.#path} ${what}; take another copy of it`)
  }
}

/**
 * etcd's operators take `member/snap/db` for a member's data. In a directory of Keelson that file
 * is missing, or is left from before the adoption.
 */
async function refuseEtcdPathOfMember(path: string): Promise<void> {
  const real = await realpath(path).catch(() => resolve(path))
  const folder = dirname(dirname(real))
  if (real !== join(folder, 'snap', 'db')) return
  if (!(await isInitialised(createLevelDisk(folder, SILENT_LOG)))) return
  const dataDir = dirname(folder)
  const ways =
    `To restart the store from this member's data, run keelson recover ${dataDir}. ` +
    'To save a running member, run keelson snapshot save FILE'
  const text = existsSync(real)
    ? `${path} is etcd's old file, and lacks all that Keelson has written in ${dataDir}. ${ways}. ` +
      "To use etcd's old data all the same, copy the file to another folder"
    : `${path} does not exist, because Keelson keeps its data in other files. ${ways}`
  throw new BackupError('notKept', text)
}
