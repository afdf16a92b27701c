import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { ArchiveError, type BackupEnvironmentVariables } from './place.ts'

/** What signs requests to S3. */
export interface S3Credentials {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken: string
}

/**
 * Reads AWS' variables, or else a profile of its credentials file. It asks no metadata service and
 * runs no helper program. Throws `noCredentials`.
 */
export async function readCredentials(env: BackupEnvironmentVariables): Promise<S3Credentials> {
  if (env['AWS_ACCESS_KEY_ID'] || env['AWS_SECRET_ACCESS_KEY']) {
    return complete(env, 'only one of them is set')
  }
  const file =
    env['AWS_SHARED_CREDENTIALS_FILE'] || join(env['HOME'] || homedir(), '.aws', 'credentials')
  const profile = env['AWS_PROFILE'] || 'default'
  const text = await readFile(file, 'utf8').catch((error: unknown) => {
    throw noCredentials(errorText(error))
  })
  return complete(readProfile(text, profile), `${file} has no keys in the profile [${profile}]`)
}

/** The settings of a profile, in upper case: the file's names are then those of the variables. */
function readProfile(text: string, profile: string): BackupEnvironmentVariables {
  const settings: Record<string, string> = {}
  let section = ''
  for (const line of text.split('\n')) {
    section = /^\s*\[(.*?)\]/.exec(line)?.[1]?.trim() ?? section
    const [, name, value = ''] = /^\s*(\w+)\s*=\s*(\S+)/.exec(line) ?? []
    if (section !== profile || name === undefined) continue
    // Amazon's SDK for Go takes quotes off too, so files that restic and Velero read have them.
    settings[name.toUpperCase()] = value.replace(/^(["'])(.*)\1$/, '$2')
  }
  return settings
}

function complete(settings: BackupEnvironmentVariables, fault: string): S3Credentials {
  const setting = (name: string): string => settings[name]?.trim() ?? ''
  const accessKeyId = setting('AWS_ACCESS_KEY_ID')
  const secretAccessKey = setting('AWS_SECRET_ACCESS_KEY')
  const sessionToken = setting('AWS_SESSION_TOKEN')
  if (accessKeyId === '' || secretAccessKey === '') throw noCredentials(fault)
  // The error for an invalid header would quote it.
  if (/[^!-~]/.test(accessKeyId + sessionToken)) throw noCredentials('they have invalid characters')
  return { accessKeyId, secretAccessKey, sessionToken }
}

function noCredentials(fault: string): ArchiveError {
  const wanted = 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a credentials file'
  return new ArchiveError('noCredentials', `S3 needs ${wanted}: ${fault}`)
}
