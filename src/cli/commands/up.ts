import { resolve } from 'node:path'
import { Command } from 'commander'
import { UP_SETTINGS, type UpSettings } from '../../local/up/settings.ts'
import type { RestoreVolumes } from '../../local/up/run-up.ts'
import { fullName } from '../examples-help.ts'
import { withSettings } from '../flags/setting-options.ts'
import type { OutputFormatFlag } from '../printer.ts'

/** `keelson up`: runs a cluster on this machine, in the foreground, until a signal stops it. */
export function upCommand(): Command {
  const command = new Command('up').description(
    'start a cluster on this machine and show its status',
  )
  return withSettings(command, UP_SETTINGS, (settings) => up(settings, command))
}

/** `--output json` prints what `--json` prints, but keeps the usual ports. */
export async function up(
  settings: UpSettings,
  command: Command,
  wantsVolumes = false,
): Promise<void> {
  // Imported late, because every command loads this file.
  const { runUp } = await import('../../local/up/run-up.ts')
  const { UpCommandStatusDisplay } = await import('../up-screen.ts')
  const { output } = command.optsWithGlobals<OutputFormatFlag>()
  const screen = new UpCommandStatusDisplay(
    fullName(command),
    resolve(settings.dataDir),
    settings.json || output === 'json',
  )
  const restoreVolumes: RestoreVolumes = async (objects, signal) => {
    const { restoreUpVolumes } = await import('../../local/up/restore/up-volumes.ts')
    await restoreUpVolumes(settings, objects, (text) => screen.warn(text), signal)
  }
  const hasVolumes = wantsVolumes && settings.backupPasswordFile !== ''
  if (hasVolumes) {
    const { checkVolumesPassword } = await import('../../machines/backups/restore-password.ts')
    await checkVolumesPassword(settings)
  }
  process.exitCode = await runUp(settings, screen, hasVolumes ? restoreVolumes : undefined)
}
