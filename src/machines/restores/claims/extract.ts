// `keelson volume extract`. Names and links come from a pod, so none of them is trusted. The files
// are gathered in a private folder, and then moved to their places without replacing anything.
import { constants, lchown, link, lstat, lutimes, mkdir, mkdtemp, open } from 'node:fs/promises'
import { chmod, readdir, rename, symlink, type FileHandle } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { UsageError } from '../../../base/index.ts'
import { shownPath, stepsOf } from '../../../kube/addons/local-volumes/restores/confined-files.ts'
import type { RestorePointFileEntry } from '../../../kube/addons/local-volumes/restores/requests.ts'
import { ifExists, runProgram, removeFolders } from '../../../os/index.ts'

/** The files of a point. Paths have one character a byte. */
export interface RestorePointFileReader {
  /** A path and all below it, each folder before its content. */
  list(path: string): Promise<readonly RestorePointFileEntry[]>
  /** Puts paths with all below them into an empty folder, and resolves with their root there. */
  fetch(paths: readonly string[], dir: string): Promise<string>
}

/** The paths of a user as those of a point, without any that lies in another. */
export function pathsOf(texts: readonly string[]): readonly string[] {
  const paths = texts.map((text) => {
    const path = posix.normalize(`./${text}`).replace(/^\.\/?$|\/$/, '')
    if (!/^\.\.(\/|$)/.test(path)) return Buffer.from(path).toString('latin1')
    throw new UsageError(`${text} is outside the volume; a path starts at the volume's root`)
  })
  const isInside = (path: string, other: string): boolean =>
    path !== other && (other === '' || path.startsWith(`${other}/`))
  return [...new Set(paths)].filter((path) => !paths.some((other) => isInside(path, other)))
}

/** Throws unless the entries are a tree at `path`, in which nothing lies below a link. */
export function checkTree(path: string, entries: readonly RestorePointFileEntry[]): void {
  const types = new Map<string, RestorePointFileEntry['type']>(path === '' ? [['', 'folder']] : [])
  for (const entry of entries) {
    const parent = stepsOf(entry.path).slice(0, -1).join('/')
    if (types.has(entry.path) || (entry.path !== path && types.get(parent) !== 'folder')) {
      throw new Error(
        `the restore point has a malformed entry at ${JSON.stringify(shownPath(entry.path))}`,
      )
    }
    types.set(entry.path, entry.type)
  }
}

/** Writes each path to the same path below `into`, and resolves with what is there then. */
export async function extractFiles(
  files: RestorePointFileReader,
  paths: readonly string[],
  into: string,
): Promise<readonly RestorePointFileEntry[]> {
  const entries: RestorePointFileEntry[] = []
  for (const path of paths) for (const entry of await files.list(path)) entries.push(entry)
  const isTop = ({ path }: RestorePointFileEntry): boolean =>
    paths.includes(path) || (paths.includes('') && !path.includes('/'))
  const tops = entries.filter((one) => isTop(one) && one.type !== 'other')
  await mkdir(into, { recursive: true })
  for (const { path } of tops) await assertFree(into, path)
  const scratch = await mkdtemp(join(into, '.keelson-extract-'))
  try {
    const root = await files.fetch(paths, scratch)
    await disarm(root)
    // restic lists a name that is no UTF-8 with other bytes than it has.
    const fetched = paths.includes('')
      ? await readdir(root, 'latin1')
      : tops.map(({ path }) => path)
    for (const path of fetched) await place(root, into, path)
  } finally {
    await runProgram(['chmod', '-R', 'u+rwX', scratch]).catch(() => '')
    await removeFolders([scratch])
  }
  await runProgram(['sync', '-f', into])
  return entries
}

/** Creates one entry below a private folder. `parts` has a file's bytes, or the length of zeros. */
export async function writeEntry(
  root: string,
  { path, type, target = '' }: RestorePointFileEntry,
  parts: () => AsyncIterable<Buffer | number>,
): Promise<void> {
  const at = below(root, path)
  if (type === 'folder') await mkdir(at)
  if (type === 'link') await symlink(Buffer.from(target, 'latin1'), at)
  if (type !== 'file') return
  await using file = await open(
    at,
    constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL,
    0o600,
  )
  let size = 0
  for await (const part of parts()) {
    const length = typeof part === 'number' ? part : part.length
    if (typeof part !== 'number') await writeAt(file, part, size)
    size += length
  }
  await file.truncate(size)
}

/** Gives an entry its mode and time, and its owner if this process may. */
export async function finishEntry(root: string, entry: RestorePointFileEntry): Promise<void> {
  const { path, type, uid, gid, mode, modified } = entry
  const at = below(root, path)
  if (type === 'other') return
  if (process.getuid?.() === 0) await lchown(at, uid, gid)
  if (type !== 'link') await chmod(at, mode & 0o777)
  await lutimes(at, modified / 1000, modified / 1000)
}

/** The path of the host for a path of a point. */
export function below(root: string, path: string): Buffer {
  return Buffer.concat([Buffer.from(`${root}/`), Buffer.from(stepsOf(path).join('/'), 'latin1')])
}

/** A write may be short, as on a disk that is nearly full. */
async function writeAt(file: FileHandle, bytes: Buffer, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten
  }
}

/** A pod's devices and set-user-ID programs would give rights to other users of this host. */
async function disarm(root: string): Promise<void> {
  const special = ['!', '-type', 'f', '!', '-type', 'd', '!', '-type', 'l', '-delete']
  const raising = ['-type', 'f', '-perm', '/6000', '-exec', 'chmod', 'ug-s', '{}', '+']
  await runProgram(['find', root, ...special, '-o', ...raising])
}

async function assertFree(into: string, path: string): Promise<void> {
  const steps = stepsOf(path)
  for (let depth = 1; depth <= steps.length; depth++) {
    const part = steps.slice(0, depth).join('/')
    const stats = await ifExists(lstat(below(into, part)))
    if (stats === undefined) return
    // A link here may be one that an earlier extraction has brought.
    if (depth < steps.length && stats.isDirectory()) continue
    throw new Error(
      `${join(into, shownPath(part))} already exists, and this command never overwrites files; ` +
        'extract into another folder',
    )
  }
}

/** Each of the calls fails if its target exists, but for the rename onto the new, empty folder. */
async function place(root: string, into: string, path: string): Promise<void> {
  const from = below(root, path)
  const to = below(into, path)
  await assertFree(into, path)
  await mkdir(below(into, stepsOf(path).slice(0, -1).join('/')), { recursive: true })
  if (!(await lstat(from)).isDirectory()) return link(from, to)
  await mkdir(to)
  await rename(from, to)
}
