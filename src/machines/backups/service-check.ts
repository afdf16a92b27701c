import { userInfo } from 'node:os'
import {
  ArchiveError,
  isS3Url,
  openPlace,
  readCredentials,
  s3Address,
  type BackupEnvironmentVariables,
  type BackupLocationConfig,
} from '../../store/backup/archive/index.ts'
import { errorText, UsageError } from '../../base/index.ts'
import { ENVIRONMENT_FILE } from '../layout/unit.ts'
import { checkAccess, type CheckedBackupSettings } from '../../store/backup/jobs/backup-plan.ts'

const ANSWER_MS = 15_000

/** Rejects unless a service with these variables could take the backups that this shell means. */
export async function checkForService(
  plan: CheckedBackupSettings,
  variables: BackupEnvironmentVariables,
): Promise<void> {
  const { url, s3Endpoint, s3Region } = plan.location
  const refuse = (problem: string): never => {
    const where = `put them into ${ENVIRONMENT_FILE} as lines NAME=VALUE, with mode 600`
    throw new UsageError(
      `${problem}. The service does not get the variables of this shell: ${where}`,
    )
  }
  const env = { HOME: userInfo().homedir, ...variables }
  if (isS3Url(url)) {
    await readCredentials(env).catch((error: unknown) => refuse(`--backup-to: ${errorText(error)}`))
  }
  await checkAccess(plan, env).catch((error: unknown) => {
    throw new UsageError(errorText(error), { cause: error })
  })
  if (!isS3Url(url)) return
  const actual = s3Address(url, s3Endpoint, s3Region, env)
  const meant = s3Address(url, s3Endpoint, s3Region, { ...process.env, ...env })
  if (actual.bucketUrl === meant.bucketUrl && actual.region === meant.region) return
  refuse('--backup-to: the S3 endpoint or region is set only in AWS_* environment variables')
}

/**
 * Lists a place in S3 with these variables, and rejects if its server refuses. Resolves with the
 * cause if the server gives no answer, which need not be a fault of the settings.
 */
export async function askServer(
  location: BackupLocationConfig,
  variables: BackupEnvironmentVariables,
): Promise<string | undefined> {
  const env = { HOME: userInfo().homedir, ...variables }
  try {
    await openPlace(location, env, AbortSignal.timeout(ANSWER_MS)).list()
    return undefined
  } catch (cause) {
    if (!(cause instanceof ArchiveError && cause.code === 'refused')) return errorText(cause)
    throw new UsageError(`backup-to: ${errorText(cause)}`, { cause })
  }
}
