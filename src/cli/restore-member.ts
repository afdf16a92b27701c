// `keelson restore machine --keep-volumes` and `keelson restore member`.
import { resolve } from 'node:path'
import { printable, UsageError } from '../base/index.ts'
import { textOrEmpty } from '../os/index.ts'
import { installedDir } from '../machines/layout/installed-dir.ts'
import { replaceWithBackup, replaceWithPeer } from '../machines/restores/cluster/replace-store.ts'
import type { StoreReplacementResult } from '../machines/restores/cluster/replace-store.ts'
import { configOf, UNIT_FILE } from '../machines/layout/unit.ts'
import { reinstall } from '../machines/upgrade/upgrade.ts'
import { INIT_SETTINGS } from '../machines/settings/machine.ts'
import { readSettings, type GivenSettingTexts } from '../base/settings/setting.ts'
import { show, type OutputFormatFlag, type CliOutputFormat } from './printer.ts'
import type { RestorePointChoice } from '../machines/settings/restore-point.ts'

/** The flags that can be given with `--keep-volumes`. `--install` has no effect. */
const IN_PLACE = [
  'restore',
  'data-dir',
  'install',
  'backup-password-file',
  'backup-s3-endpoint',
  'backup-s3-region',
]

/** Gives this member the store of a backup. */
export async function restoreInPlace(
  given: GivenSettingTexts,
  { restoreTo: to }: RestorePointChoice,
  output: CliOutputFormat,
): Promise<void> {
  const stray = Object.keys(given).find((name) => !IN_PLACE.includes(name))
  if (stray !== undefined) {
    throw new UsageError(`--${stray} has no effect with --keep-volumes, which keeps all settings`)
  }
  const {
    restore = '',
    dataDir,
    backupPasswordFile,
    backupS3Endpoint,
    backupS3Region,
  } = readSettings(INIT_SETTINGS, given)
  const dir = resolve('data-dir' in given ? dataDir : await installedDir())
  const settings = {
    ...(backupPasswordFile && { backupPasswordFile }),
    ...(backupS3Endpoint && { backupS3Endpoint }),
    ...(backupS3Region && { backupS3Region }),
  }
  await start(dir, await replaceWithBackup(dir, { from: restore, to, settings }, tell), output)
}

/** Makes this member a new one of the store at an address. */
export async function rejoin(
  ip: string,
  { dataDir, output }: OutputFormatFlag & { readonly dataDir: string },
): Promise<void> {
  await start(resolve(dataDir), await replaceWithPeer(resolve(dataDir), ip), output)
}

async function start(
  dir: string,
  replaced: StoreReplacementResult,
  output: CliOutputFormat,
): Promise<void> {
  const { member, address, setAside, others } = replaced
  if (setAside !== null) tell(`the former store is in ${setAside}, until you delete it`)
  const config = configOf(textOrEmpty(UNIT_FILE))
  const isInstalled = config !== undefined && resolve(await installedDir()) === dir
  if (isInstalled) await reinstall(config, tell)
  if (others.length > 0) {
    tell(`now run keelson restore member ${address} on ${others.join(', ')}`)
    tell(
      'never start those members with their former store: ' +
        'together they would form a second cluster',
    )
  }
  const done = isInstalled
    ? `the member ${member} runs with the restored store`
    : `the member ${member} is ready for the restored store; start it as before`
  const json = { ...replaced, isStarted: isInstalled }
  await show({ json, head: ['done'], rows: [[done]] }, output)
}

function tell(text: string): void {
  console.error(printable(text))
}
