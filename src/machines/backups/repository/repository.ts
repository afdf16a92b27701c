import { pbkdf2Sync } from 'node:crypto'
import { access, constants } from 'node:fs/promises'
import { join } from 'node:path'
import {
  ArchiveError,
  isS3Url,
  readCredentials,
  readPassword,
} from '../../../store/backup/archive/index.ts'
import {
  readAll,
  s3Address,
  type BackupLocationConfig,
} from '../../../store/backup/archive/index.ts'
import { isTextPassword, parseRecord, passwordText } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import {
  idOf,
  NEEDS_TEXT,
  restic,
  WrongPassword,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { checkRepositoryPassword } from './password-check.ts'
import { folderIn, REPOSITORY_FOLDER, placeOf } from './repository-files.ts'
import { wrongPasswordText } from '../../../store/backup/password/password-check.ts'

/** Those of the archive of the keys, so the user's password is as costly to guess from either. */
const ITERATIONS = 600_000
const NODES_USER = 'keelson-nodes'
const WRITE_TEST_FILE = 'keelson-write-test'

/** The repository of the volumes at a place. It may not exist yet, but S3 must answer. */
export async function repositoryAt(
  location: BackupLocationConfig,
  passwordFile: string,
  env: NodeJS.ProcessEnv = process.env,
): Promise<ResticRepositoryAccess> {
  const { url, s3Endpoint, s3Region } = location
  const password = await readPassword(passwordFile)
  if (!isS3Url(url)) return { url: join(url, REPOSITORY_FOLDER), password }
  const { bucket, bucketUrl, prefix, region } = s3Address(url, s3Endpoint, s3Region, env)
  // restic wants the bucket in the path, also at Amazon.
  const isInPath = new URL(bucketUrl).pathname !== '/'
  const base = isInPath ? bucketUrl : `${bucketUrl.replace(`//${bucket}.`, '//')}/${bucket}`
  const path = prefix + REPOSITORY_FOLDER
  const endpoint = isInPath ? bucketUrl.slice(0, -`/${bucket}`.length) : ''
  // With these, restic asks no metadata service.
  const credentials = await readCredentials(env)
  const s3 = { ...credentials, url: `s3://${bucket}/${path}`, endpoint, region }
  const repository = { url: `s3:${base}/${path}`, password, s3 }
  const probe = async (signal?: AbortSignal): Promise<void> => {
    // restic names a refusal at once, and creates a bucket that is missing.
    await folderIn(repository, 'keys', signal)
      .list()
      .catch((error: unknown) => {
        if (isUnreachable(error)) throw error
      })
  }
  await probe()
  return { ...repository, probe }
}

function isUnreachable(error: unknown): boolean {
  return error instanceof ArchiveError && error.code === 'unreachable'
}

/** Creates the repository if there is none, and removes the locks of killed processes. */
export async function prepareRepository(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<void> {
  try {
    await restic(repository, ['unlock'], { signal })
  } catch (error) {
    if (isUnreachable(error)) throw error
    // restic creates a folder or a bucket that is missing.
    const filesIn = (folder: string) =>
      folderIn(repository, folder)
        .list()
        .catch(() => [])
    if ((await filesIn('')).some(({ name }) => name === 'config')) throw error
    if ((await filesIn('keys')).length > 0) {
      const advice = 'put it back, or move the folder away to start a new repository'
      throw new Error(
        `the file "config" is missing from the repository ${repository.url}; ${advice}`,
        { cause: error },
      )
    }
    if (!isTextPassword(repository.password)) throw new Error(NEEDS_TEXT, { cause: error })
    // The password file may have changed since the keys of this backup were saved.
    const verdict = await checkRepositoryPassword(repository, signal).catch(() => undefined)
    if (verdict === 'wrong')
      throw new Error(wrongPasswordText(placeOf(repository)), { cause: error })
    // Where it cannot create one, the first error is the one that tells why.
    await restic(repository, ['init'], { signal }).catch(() => Promise.reject(error))
  }
}

/**
 * The repository with the password that nodes get, and its id. That password is derived from the
 * user's, which also decrypts the cluster's keys and so must not reach a node. It is added as a
 * second key of the repository, so the user's goes on working with restic and earlier releases.
 */
export async function repositoryForNodes(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<{ readonly repository: ResticRepositoryAccess; readonly id: string }> {
  const id = await idOf(repository, signal)
  const derived = withDerivedPassword(repository, id)
  await idOf(derived, signal).catch(async (error: unknown) => {
    if (!(error instanceof WrongPassword)) throw error
    await checkWritable(repository, signal)
    return restic(repository, ['key', 'add', `--user=${NODES_USER}`], {
      input: `${derived.password}\n`,
      signal,
    })
  })
  return { repository: derived, id }
}

/** restic retries its lock for a quarter of an hour, unless S3 refuses it with `AccessDenied`. */
async function checkWritable(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<void> {
  if (repository.s3 === undefined) return access(join(repository.url, 'keys'), constants.W_OK)
  const folder = folderIn(repository, '', signal)
  await folder.write(WRITE_TEST_FILE, [Buffer.from('You can delete this file.\n')])
  // A bucket may allow writes, and no deletions.
  await folder.remove(WRITE_TEST_FILE).catch(() => undefined)
}

/** The repository with the nodes' password, which opens it only once its key has been added. */
export function withDerivedPassword(
  repository: ResticRepositoryAccess,
  id: string,
): ResticRepositoryAccess {
  const salt = `keelson volumes ${id}`
  const password = pbkdf2Sync(
    passwordText(repository.password),
    salt,
    ITERATIONS,
    32,
    'sha256',
  ).toString('hex')
  return { ...repository, password, keyId: undefined }
}

/** The repository with the key that probably fits. A key names its user in the clear. */
export async function withKeyOf(
  owner: 'user' | 'nodes',
  repository: ResticRepositoryAccess,
): Promise<ResticRepositoryAccess> {
  const folder = folderIn(repository, 'keys')
  const find = async (): Promise<string | undefined> => {
    for (const { name } of await folder.list()) {
      const user = parseRecord((await readAll(folder.read(name))).toString())?.['username']
      if ((user === NODES_USER) === (owner === 'nodes')) return name
    }
    return undefined
  }
  // restic names the cause if the keys cannot be read.
  return { ...repository, keyId: await find().catch(() => undefined) }
}
