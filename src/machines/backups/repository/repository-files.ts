// The files of a restic repository, read and written without restic.
import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import {
  openPlace,
  type BackupFileChunks,
  type BackupStorage,
} from '../../../store/backup/archive/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'

/** The repository's folder among the backups. */
export const REPOSITORY_FOLDER = 'volumes'
/** restic names each file but `config` by the SHA-256 of its bytes. */
export const FILE_ID = /^[0-9a-f]{64}$/

/** A folder of a repository, such as `index`. The empty one is the repository's own. */
export function folderIn(
  repository: ResticRepositoryAccess,
  folder: string,
  signal?: AbortSignal,
): BackupStorage {
  return open(repository, `${(repository.s3 ?? repository).url}/${folder}`, signal)
}

/** The place of backups that holds a repository, or another folder in that. */
export function placeOf(
  repository: ResticRepositoryAccess,
  signal?: AbortSignal,
  folder = '',
): BackupStorage {
  return open(repository, `${dirname((repository.s3 ?? repository).url)}/${folder}`, signal)
}

function open(
  { s3 }: ResticRepositoryAccess,
  url: string,
  signal: AbortSignal | undefined,
): BackupStorage {
  if (s3 === undefined) return openPlace({ url, s3Endpoint: '', s3Region: '' }, {}, signal)
  const env = {
    AWS_ACCESS_KEY_ID: s3.accessKeyId,
    AWS_SECRET_ACCESS_KEY: s3.secretAccessKey,
    AWS_SESSION_TOKEN: s3.sessionToken,
  }
  const location = { url, s3Endpoint: s3.endpoint, s3Region: s3.region }
  return openPlace(location, env, signal)
}

/** The folder of a file of some type. Packs are spread over 256. */
export function folderOf(type: string, id: string): string {
  return type === 'data' ? `data/${id.slice(0, 2)}` : type
}

/** The bytes of a file do not have the hash that is its name. */
export class WrongHash extends Error {}

/** Passes the bytes of the file `id` on, and throws {@link WrongHash} in place of their end. */
export async function* checkedAs(
  id: string,
  pieces: BackupFileChunks,
): AsyncGenerator<Uint8Array, void, void> {
  const hash = createHash('sha256')
  for await (const piece of pieces) {
    hash.update(piece)
    yield piece
  }
  if (hash.digest('hex') !== id) throw new WrongHash(`the content of ${id} does not match its hash`)
}
