// Checks the bytes of a repository's files, without a password: the name of each is its checksum.
import type { BackupStorage } from '../../../store/backup/archive/index.ts'
import { readWithin, type FileCheck } from '../../../store/backup/verify/store-files.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { ifExists } from '../../../os/index.ts'
import { checkedAs, FILE_ID, folderIn, folderOf } from './repository-files.ts'
import { REPOSITORY_FOLDER, WrongHash } from './repository-files.ts'

const REPOSITORY_FILE = new RegExp(`^${REPOSITORY_FOLDER}/(\\w+)/(?:\\w\\w/)?([0-9a-f]{64})$`)

interface RepositoryAccess {
  readonly repository: ResticRepositoryAccess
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
}: RepositoryAccess): Promise<readonly string[]> {
  const paths: string[] = []
  for (const type of ['keys', 'index', 'snapshots']) {
    const ids = await listIds(folderIn(repository, type, signal))
    for (const id of ids) paths.push(pathOf(type, id))
  }
  return paths
}

/** The ids of the files in a folder of a repository, such as `keys`. */
export async function listIds(folder: BackupStorage): Promise<readonly string[]> {
  const files = (await ifExists(folder.list())) ?? []
  return files.map(({ name }) => name).filter((name) => FILE_ID.test(name))
}

/** Reads a file, unless it is too large. One that is gone has no damage: it may have expired. */
export async function checkFile(
  { repository, signal }: RepositoryAccess,
  file: string,
  bytesMax = Infinity,
): Promise<FileCheck> {
  const { type = '', id = '' } = partsOf(file) ?? {}
  const part = await readWithin(folderIn(repository, folderOf(type, id), signal), id, bytesMax)
  if (part === undefined) return { bytes: 0 }
  const { bytes, stream } = part
  try {
    for await (const _ of checkedAs(id, stream));
    return { bytes }
  } catch (error) {
    if (!(error instanceof WrongHash)) throw error
    // The next backup moves the other kinds of files away.
    const advice = type === 'keys' ? ', so replace or delete it' : ''
    return { bytes, damage: { file, text: `${file} has changed since it was written${advice}` } }
  }
}

/** The paths of the packs, sorted. restic lists all 256 folders of them in one request. */
export async function listPacks({
  repository,
  signal,
}: RepositoryAccess): Promise<readonly string[]> {
  const text = await restic(repository, ['list', 'packs', '--no-lock'], { signal })
  const ids = text.split('\n').filter((line) => FILE_ID.test(line))
  return ids.map((id) => pathOf('data', id)).toSorted()
}
