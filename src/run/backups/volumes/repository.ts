import { join } from 'node:path'
import { isS3Url, readCredentials, readPassword } from '../../../backup/archive/index.ts'
import { s3Address, type Location } from '../../../backup/archive/index.ts'
import type { Repository } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { restic } from '../../../kube/addons/local-volumes/backups/restic.ts'

/** The repository's folder among the backups. */
const FOLDER = 'volumes'

/** The repository of the volumes at a place of backups. It may not exist yet. */
export async function repositoryAt(
  location: Location,
  passwordFile: string,
  env: NodeJS.ProcessEnv = process.env,
): Promise<Repository> {
  const { url, s3Endpoint, s3Region } = location
  const password = await readPassword(passwordFile)
  if (!isS3Url(url)) return { url: join(url, FOLDER), password }
  const { bucket, bucketUrl, prefix, region } = s3Address(url, s3Endpoint, s3Region, env)
  // restic wants the bucket in the path, also at Amazon.
  const isInPath = new URL(bucketUrl).pathname !== '/'
  const base = isInPath ? bucketUrl : `${bucketUrl.replace(`//${bucket}.`, '//')}/${bucket}`
  // With these, restic asks no metadata service.
  const s3 = { region, ...(await readCredentials(env)) }
  return { url: `s3:${base}/${prefix}${FOLDER}`, password, s3 }
}

/** Creates the repository if there is none, and removes the locks of killed processes. */
export async function prepareRepository(
  repository: Repository,
  signal: AbortSignal,
): Promise<void> {
  try {
    await restic(repository, ['unlock'], { signal })
  } catch (error) {
    // It refuses to replace a repository, and then the first error is the one that tells why.
    await restic(repository, ['init'], { signal }).catch(() => Promise.reject(error))
  }
}
