import { readlink, symlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { DataDirError } from '../data-dir.ts'
import { namesIn } from './files.ts'
import { makeFolder, syncFolder } from '../../../../os/index.ts'

/**
 * Places the log of the member in `folder` under `walDir` with a symlink, so that later starts and
 * tools find it without a flag. Throws DataDirError if the log is already elsewhere, or if `walDir`
 * holds another member's log.
 */
export async function placeLog(folder: string, walDir: string): Promise<void> {
  const link = join(folder, 'log')
  const target = resolve(walDir, 'log')
  const linked = await linkedFolder(link)
  if (linked === target) return
  const names = await namesIn(folder)
  if (linked !== link || names.includes('log')) {
    const flag = linked === link ? 'without --wal-dir' : `with --wal-dir ${dirname(linked)}`
    const advice = `start it ${flag}, or move the log to ${target} and make ${link} a link to that`
    throw new DataDirError('logElsewhere', `the log of this member is in ${linked}: ${advice}`)
  }
  if ((await namesIn(target)).length > 0) {
    const text = `${walDir} holds the log of a member whose data directory is not this one`
    throw new DataDirError(
      'logElsewhere',
      `${text}: pass that member's --data-dir, or an empty --wal-dir`,
    )
  }
  await makeFolder(dirname(target))
  await symlink(target, link)
  await syncFolder(folder)
}

/** The target of `path` if it is a symbolic link, else `path`. */
export async function linkedFolder(path: string): Promise<string> {
  try {
    return resolve(dirname(path), await readlink(path))
  } catch {
    // Not a link, or nothing yet.
    return path
  }
}
