// Reads the files of a point: those of a backup by restic on this host, and others from their node.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { DATA, restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { shownPath, stepsOf } from '../../../kube/addons/local-volumes/restores/confined-files.ts'
import type {
  RestorePointFileEntry,
  NodeRestorePointRef,
} from '../../../kube/addons/local-volumes/restores/requests.ts'
import { restoreFailure } from '../../../kube/addons/local-volumes/restores/restic-restore.ts'
import { restoreSparsely } from '../../../kube/addons/local-volumes/restores/restic-restore.ts'
import {
  below,
  checkTree,
  finishEntry,
  writeEntry,
  type RestorePointFileReader,
} from './extract.ts'
import type { RestoreCommandDeps } from './session.ts'

/** Each small file costs a request. */
const PARALLEL_FILES = 8
const PROGRESS_FILES = 1000
const TYPES: Readonly<Record<string, RestorePointFileEntry['type']>> = {
  file: 'file',
  dir: 'folder',
  symlink: 'link',
}

/** A line of `restic ls --json`. */
interface ResticLsEntry {
  readonly path?: string
  readonly type?: string
  readonly size?: number
  readonly mode?: number
  readonly uid?: number
  readonly gid?: number
  readonly mtime?: string
}

export function filesOfBackup(
  repository: ResticRepositoryAccess,
  snapshot: string,
  signal: AbortSignal,
): RestorePointFileReader {
  const savedPath = (path: string): string =>
    `/${[DATA, ...stepsOf(path).map(shownPath)].join('/')}`
  return {
    async list(path) {
      const args = ['ls', '--json', '--no-lock', '--recursive', snapshot, savedPath(path)]
      const text = await restic(repository, args, { signal }).catch((cause: unknown) => {
        throw restoreFailure(cause)
      })
      const entries = text.split('\n').flatMap((line) => (line === '' ? [] : entryOf(line)))
      if (entries.length === 0 && path !== '') {
        throw new Error(`there is no ${shownPath(path)} in this restore point`)
      }
      checkTree(path, entries)
      return entries
    },
    async fetch(paths, dir) {
      const patterns = paths.map((path) => savedPath(path).replaceAll(/[\\*?[]/g, '\\$&'))
      const flags = ['--verify', ...patterns.map((one) => `--include=${one}`)]
      await restoreSparsely(repository, snapshot, dir, { signal, flags }).catch(
        (cause: unknown) => {
          throw restoreFailure(cause)
        },
      )
      return join(dir, DATA)
    },
  }
}

export function filesOnNode(
  { agents, signal, tell }: Pick<RestoreCommandDeps, 'agents' | 'signal' | 'tell'>,
  node: string,
  point: NodeRestorePointRef,
): RestorePointFileReader {
  /** What is fetched is what was listed, whatever a pod has done since. */
  const listed = new Map<string, readonly RestorePointFileEntry[]>()
  const list = async (path: string): Promise<readonly RestorePointFileEntry[]> => {
    const entries: RestorePointFileEntry[] = []
    for (let hasMore = true; hasMore;) {
      signal.throwIfAborted()
      const page = await agents.ask(node, 'files', { point, path, after: entries.at(-1)?.path })
      entries.push(...page.entries)
      hasMore = page.hasMore
    }
    checkTree(path, entries)
    listed.set(path, entries)
    return entries
  }
  async function* partsOf({
    path,
    size,
    modified,
  }: RestorePointFileEntry): AsyncGenerator<Buffer | number> {
    let isChanged = false
    for (let offset = 0; offset < size;) {
      signal.throwIfAborted()
      const part = await agents.ask(node, 'read', { point, path, offset })
      isChanged ||= part.size !== size || part.modified !== modified
      if (part.length === 0) break
      yield part.base64 === undefined ? part.length : Buffer.from(part.base64, 'base64')
      offset += part.length
    }
    if (isChanged) tell(`warning: ${shownPath(path)} has changed while it was read`)
  }
  return {
    list,
    async fetch(paths, dir) {
      const entries = paths.flatMap((path) => listed.get(path) ?? [])
      for (const path of paths) {
        await mkdir(below(dir, stepsOf(path).slice(0, -1).join('/')), { recursive: true })
      }
      const write = (entry: RestorePointFileEntry) => writeEntry(dir, entry, () => partsOf(entry))
      for (const entry of entries) if (entry.type !== 'file') await write(entry)
      const files = entries.filter(({ type }) => type === 'file')
      for (let at = 0; at < files.length; at += PARALLEL_FILES) {
        if (at > 0 && at % PROGRESS_FILES === 0) tell(`read ${at} of ${files.length} files`)
        const results = await Promise.allSettled(files.slice(at, at + PARALLEL_FILES).map(write))
        for (const result of results) if (result.status === 'rejected') throw result.reason
      }
      // A folder's time and mode are set after its content is.
      for (const entry of entries.toReversed()) await finishEntry(dir, entry)
      return dir
    },
  }
}

/** Empty for the line about the snapshot, and for the volume's own folder. */
function entryOf(line: string): RestorePointFileEntry | readonly [] {
  const node = JSON.parse(line) as ResticLsEntry
  const { path = '', type = '', size = 0, mode = 0, uid = 0, gid = 0, mtime = '' } = node
  if (!path.startsWith(`/${DATA}/`)) return []
  return {
    path: Buffer.from(path.slice(DATA.length + 2)).toString('latin1'),
    type: TYPES[type] ?? 'other',
    size,
    mode: mode & 0o777,
    uid,
    gid,
    modified: Date.parse(mtime),
  }
}
