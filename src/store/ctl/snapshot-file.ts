import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BackupLocationConfig } from '../backup/archive/index.ts'
import type { BackupPoint, StagedSnapshot } from '../backup/changes/index.ts'
import { printable } from '../../base/index.ts'
import { S3_HELP } from '../settings/backups.ts'
import { text } from './args/flags.ts'
import type { CtlIo } from './io.ts'

/** The flags of the commands that take an `s3://` URL. */
export const S3_FLAGS = { s3Endpoint: text(S3_HELP.endpoint), s3Region: text(S3_HELP.region) }

/** The flags of the commands that read a backup. */
export const BACKUP_READ_FLAGS = {
  passwordFile: text('file with the password of an encrypted backup'),
  ...S3_FLAGS,
}

/** Calls `use` with a plain snapshot file of a backup. A copy that this needs is deleted after. */
export async function withSnapshotFile<T>(
  backup: BackupLocationConfig & {
    readonly passwordFile: string
    readonly to?: BackupPoint | undefined
  },
  io: CtlIo,
  use: (path: string, staged?: StagedSnapshot) => Promise<T>,
): Promise<T> {
  const { stageSnapshot } = await import('../backup/changes/index.ts')
  const { url, passwordFile, to } = backup
  // The reader of the file has the best advice for a path that does not exist.
  if (!url.includes('://') && !existsSync(url)) return use(url)
  const tell = (line: string): void => io.warn(`${printable(line)}\n`)
  const { signal } = new AbortController()
  const source = { location: backup, env: io.env, passwordFile, isFileFirst: true, tell, signal }
  const stage = join(tmpdir(), `keelson-snapshot-${randomUUID()}`)
  try {
    const staged = await stageSnapshot(source, to, stage)
    return await use(staged.file, staged)
  } finally {
    await rm(stage, { recursive: true, force: true })
  }
}
