import type { PastOptions } from '../../../client/index.ts'
import type { CommandContext } from '../command-context.ts'
import type { FromBackupFlags } from './flags.ts'

/** The options that reach the backups: those of `--from-backup`, or else the store's own. */
export function backupOptions(flags: FromBackupFlags, ctl: CommandContext): PastOptions {
  const { io } = ctl
  const told = new Set<string>()
  // A command may open the same backups several times.
  const tell = (line: string): void => {
    if (!told.has(line)) io.warn(`${line}\n`)
    told.add(line)
  }
  const isArchiveNamed = flags.fromBackup !== ''
  return {
    isArchiveNamed,
    archive: async (own) => {
      if (!isArchiveNamed && own === undefined) return undefined
      const { findKeyArchive } = await import('../../backup/history/find-key-archive.ts')
      return findKeyArchive({ ...flags, env: io.env, tell }, own, await ctl.client())
    },
  }
}
