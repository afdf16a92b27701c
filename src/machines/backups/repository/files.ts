// Checks the bytes of the files at a place, without a password: each has its own checksum.
import { backupsAmong, checksumOf, originOf, owns } from '../../../store/backup/archive/index.ts'
import type { BackupOwner, BackupStorage } from '../../../store/backup/archive/index.ts'
import { chainStartName, checkChain, hasChain } from '../../../store/backup/changes/index.ts'
import { snapshotOfChain } from '../../../store/backup/changes/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { ifExists } from '../../../os/index.ts'
import { checkedAs, FILE_ID, folderIn, folderOf } from './repository-files.ts'
import { REPOSITORY_FOLDER, WrongHash } from './repository-files.ts'
import type { DamagedBackupFile } from '../../../store/backup/verify/ledger.ts'

const REPOSITORY_FILE = new RegExp(`^${REPOSITORY_FOLDER}/(\\w+)/(?:\\w\\w/)?([0-9a-f]{64})$`)

/** A place, and its repository if it has one. */
export interface BackupLocationAccess {
  readonly place: BackupStorage
  readonly repository: ResticRepositoryAccess | undefined
  readonly signal: AbortSignal
}

/** The type and the id of a repository's file, by its path in the place. */
export function partsOf(file = ''): { readonly type: string; readonly id: string } | undefined {
  const [, type, id] = REPOSITORY_FILE.exec(file) ?? []
  return type === undefined || id === undefined ? undefined : { type, id }
}

/** The path in the place of a repository's file. */
export function pathOf(type: string, id: string): string {
  return `${REPOSITORY_FOLDER}/${folderOf(type, id)}/${id}`
}

/** The paths of the files without which restic opens nothing. They are small. */
export async function listVital({
  repository,
  signal,
}: BackupLocationAccess): Promise<readonly string[]> {
  const paths: string[] = []
  for (const type of ['keys', 'index', 'snapshots']) {
    const ids = repository ? await listIds(folderIn(repository, type, signal)) : []
    for (const id of ids) paths.push(pathOf(type, id))
  }
  return paths
}

/** The ids of the files in a folder of a repository, such as `keys`. */
export async function listIds(folder: BackupStorage): Promise<readonly string[]> {
  const files = (await ifExists(folder.list())) ?? []
  return files.map(({ name }) => name).filter((name) => FILE_ID.test(name))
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

/** The paths of the store's snapshots and chains, and of the repository's packs, sorted. */
export async function listBulk({
  place,
  repository,
  signal,
}: BackupLocationAccess): Promise<readonly string[]> {
  const files = await place.list()
  const backups = backupsAmong(files).flatMap(({ name }) => {
    return hasChain(files, name) ? [name, chainStartName(name)] : name
  })
  const packs = repository === undefined ? [] : await listPacks(repository, signal)
  return [...backups, ...packs.map((id) => pathOf('data', id))].toSorted()
}

/** Reads a file, unless it is too large. One that is gone has no damage: it may have expired. */
export async function checkFile(
  { place, repository, signal }: BackupLocationAccess,
  file: string,
  bytesMax = Infinity,
): Promise<{ readonly bytes: number; readonly damage?: DamagedBackupFile }> {
  const snapshot = snapshotOfChain(file)
  if (snapshot !== undefined) {
    const { bytes, fault } = await checkChain(place, snapshot, bytesMax)
    return fault === undefined ? { bytes } : { bytes, damage: { file, text: fault } }
  }
  const parts = partsOf(file)
  const folder = parts && repository && folderIn(repository, folderOf(parts.type, parts.id), signal)
  const part = await (folder ?? place).readPart(parts?.id ?? file, 0, Infinity)
  if (part === undefined) return { bytes: 0 }
  const { bytes, stream } = part
  if (bytes > bytesMax) {
    stream.destroy()
    return { bytes: 0 }
  }
  // The next backup moves the other kinds of files away.
  const advice = parts === undefined || parts.type === 'keys' ? ', so replace or delete it' : ''
  const text = `${file} has changed since it was written${advice}`
  const damaged = { bytes, damage: { file, text } }
  if (parts === undefined) {
    const { sum } = await checksumOf(stream)
    return sum === undefined ? damaged : { bytes }
  }
  try {
    for await (const _ of checkedAs(parts.id, stream));
    return { bytes }
  } catch (error) {
    if (error instanceof WrongHash) return damaged
    throw error
  }
}

/** restic lists all 256 folders of packs in one request. */
async function listPacks(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const text = await restic(repository, ['list', 'packs', '--no-lock'], { signal })
  return text.split('\n').filter((line) => FILE_ID.test(line))
}
