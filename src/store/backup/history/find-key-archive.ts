// The backups in which `history`, `rewind` and `get --at` look for what the store has compacted.
import { existsSync } from 'node:fs'
import { isS3Url, listBackups, openPlace } from '../archive/index.ts'
import type { BackupEnvironmentVariables, BackupOwner } from '../archive/index.ts'
import { generationsOf, openHistory } from '../changes/index.ts'
import type { BackupSource, HistoryReader } from '../changes/index.ts'
import { errorText } from '../../../base/index.ts'
import type { Client, KeyArchive, StoreBackups } from '../../../client/index.ts'
import { locationOf } from '../jobs/backup-plan.ts'
import { askOwner } from './ask-owner.ts'
import { BackedUpKeys } from './backed-up-keys.ts'

const S3_VARIABLES = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL']

/** The command's flags, which are empty if they are not given, and its environment. */
export interface KeyArchiveSettings {
  readonly fromBackup: string
  readonly passwordFile: string
  readonly s3Endpoint: string
  readonly s3Region: string
  readonly env: BackupEnvironmentVariables
  /** Gets progress and warnings. */
  readonly tell: (text: string) => void
}

/**
 * The place of `--from-backup`, or else the store's own. If that one cannot serve from this
 * machine, it tells why, and resolves with undefined.
 */
export async function findKeyArchive(
  settings: KeyArchiveSettings,
  own: StoreBackups | undefined,
  client: Client,
): Promise<KeyArchive | undefined> {
  const store = await askOwner(client)
  if (settings.fromBackup !== '') {
    return archiveAt(sourceOf(settings.fromBackup, settings, own), { store, isNamed: true })
  }
  if (own === undefined) return undefined
  const source = sourceOf(own.url, settings, own)
  const { s3Endpoint } = source.location
  const named = [settings.s3Endpoint, ...S3_VARIABLES.map((name) => settings.env[name])]
  // The user's credentials go only to a server that the user has named.
  if (isS3Url(own.url) && s3Endpoint !== '' && !named.includes(s3Endpoint)) {
    settings.tell(
      `The backups in ${own.url} are not used. To read them, add --s3-endpoint ${s3Endpoint}`,
    )
    return undefined
  }
  const obstacle = await obstacleTo(source, store)
  if (obstacle === undefined) return archiveAt(source, { store, isNamed: false })
  settings.tell(
    `The backups in ${own.url} are not used: ${obstacle}. Name a place with --from-backup.`,
  )
  return undefined
}

/** The member's settings fill in for flags, but only for its own place. */
function sourceOf(
  url: string,
  { passwordFile, s3Endpoint, s3Region, env, tell }: KeyArchiveSettings,
  own: StoreBackups | undefined,
): BackupSource {
  const known = own?.url === url ? own : undefined
  const ofMember = known !== undefined && existsSync(known.passwordFile) ? known.passwordFile : ''
  const location = locationOf(url, {
    backupS3Endpoint: s3Endpoint || (known?.s3Endpoint ?? ''),
    backupS3Region: s3Region || (known?.s3Region ?? ''),
  })
  const { signal } = new AbortController()
  return { location, env, tell, signal, passwordFile: passwordFile || ofMember }
}

/** A path of the member may lead elsewhere on this machine, and two stores may share a place. */
async function obstacleTo(
  { location, env }: BackupSource,
  store: BackupOwner,
): Promise<string | undefined> {
  try {
    const backups = await listBackups(openPlace(location, env))
    if (generationsOf(store, backups).length > 0) return undefined
    return 'this machine finds no scheduled backup of this store there'
  } catch (error) {
    return errorText(error)
  }
}

function archiveAt(source: BackupSource, reader: HistoryReader): KeyArchive {
  return {
    open: async (span, from, to) => {
      const history = await openHistory(source, reader, from, to)
      // What an ancestor wrote after the parting was never in this store.
      return new BackedUpKeys(history, span, reader.isNamed ? Infinity : history.sharedUntil)
    },
  }
}
