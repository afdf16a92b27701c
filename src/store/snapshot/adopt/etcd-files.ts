import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, open, rm, symlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { isMemberLocked, linkedFolder, namesIn } from '../../member/index.ts'

/** `SEQUENCE-INDEX.wal`, both in hexadecimal, so that the names sort in the order of the log. */
const SEGMENT_NAME = /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/
/** Covers both of bbolt's meta pages at any page size. Each transaction rewrites one of them. */
const DATABASE_HEAD_BYTES = 128 * 1024
/** How much of the WAL on each side of its end goes into the fingerprint. */
const WAL_MARGIN_BYTES = 4096

/** Where etcd's files are, or would be, in a data directory. */
export interface EtcdDataFiles {
  /** `DATA-DIR/member`, which holds Keelson's files too. */
  readonly folder: string
  readonly snapDir: string
  readonly walDir: string
  readonly database: string
  readonly hasDatabase: boolean
  /** Paths of the WAL segments, oldest first. */
  readonly segments: readonly string[]
}

/** Looks for etcd's files. `walDirFlag` is the value of `--wal-dir`, or empty. */
export async function findEtcdFiles(dataDir: string, walDirFlag: string): Promise<EtcdDataFiles> {
  const folder = join(dataDir, 'member')
  const snapDir = join(folder, 'snap')
  const database = join(snapDir, 'db')
  const walDir = walDirFlag || (await defaultWalDir(folder))
  const names = (await namesIn(walDir)).filter((name) => SEGMENT_NAME.test(name))
  const segments = names.toSorted().map((name) => join(walDir, name))
  return { folder, snapDir, walDir, database, hasDatabase: existsSync(database), segments }
}

/** Keelson needs `--wal-dir` only once: after that, the link to its own log names the directory. */
async function defaultWalDir(folder: string): Promise<string> {
  const inside = join(folder, 'wal')
  const log = join(folder, 'log')
  const linked = await linkedFolder(log)
  return linked === log || existsSync(inside) ? inside : dirname(linked)
}

/**
 * Whether etcd has the directory open. etcd holds an fcntl lock on its newest WAL segment. Node has
 * no call for such locks, but LevelDB takes one on its LOCK file, so this opens a scratch store
 * whose LOCK is a link to the segment. LevelDB never writes to that file.
 */
export async function isEtcdRunning({ folder, segments }: EtcdDataFiles): Promise<boolean> {
  const newest = segments.at(-1)
  if (newest === undefined) return false
  const scratch = await mkdtemp(join(folder, 'lock-probe-'))
  try {
    await mkdir(join(scratch, 'log'))
    await symlink(resolve(newest), join(scratch, 'log', 'LOCK'))
    return await isMemberLocked(scratch)
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}

/**
 * A hash that changes when etcd runs on the directory or its files are replaced, but not when the
 * directory is copied. It reads only the places that etcd writes first: the head of the database,
 * and the newest segment around `walEnd`, the offset after its last record.
 */
export async function fingerprint(files: EtcdDataFiles, walEnd: number): Promise<string> {
  const hash = createHash('sha256')
  if (files.hasDatabase) hash.update(await readPart(files.database, 0, DATABASE_HEAD_BYTES))
  const newest = files.segments.at(-1)
  if (newest !== undefined) {
    const start = Math.max(0, walEnd - WAL_MARGIN_BYTES)
    hash.update(await readPart(newest, start, 2 * WAL_MARGIN_BYTES))
  }
  return hash.digest('hex')
}

/** Past the end of the file it gives zeros, as the preallocated part of a segment does. */
async function readPart(path: string, start: number, length: number): Promise<Uint8Array> {
  await using file = await open(path, 'r')
  return (await file.read(new Uint8Array(length), 0, length, start)).buffer
}
