import { Command } from 'commander'
import { counted, printable } from '../../../base/index.ts'
import { realClock, realRandom } from '../../../os/index.ts'
import type { BackupCommandOptions } from '../../../machines/backups/backup.ts'
import { findOwnCluster, ownCluster } from '../../../machines/find-cluster/index.ts'
import { S3_HELP } from '../../../store/settings/backups.ts'
import { processIo, runCtl } from '../../../store/ctl/index.ts'
import { withClusterDir } from '../../flags/machine-dir.ts'
import { directory } from '../../flags/read-argument.ts'
import { show, type OutputFormatFlag } from '../../printer.ts'
import { endpointConnector } from './endpoint-connector.ts'
import { assertNoneFailed } from './volume.ts'

type BackupCommandFlags = BackupCommandOptions &
  OutputFormatFlag & {
    readonly dataDir?: string
    readonly verify?: boolean
    readonly scratch?: string
  }
type BackupChangePasswordFlags = BackupCommandFlags & { readonly newPasswordFile: string }

const PLACE = 'the backup folder, or s3://BUCKET/PREFIX (default: where scheduled backups go)'
const HELP = `
What a backup contains depends on the flags:
  - In the location of the scheduled backups, it contains the same as they do.
  - With --password-file, it also has the private keys and the volumes.
  - In another location and without a password, it contains only the store.
To schedule backups, run keelson settings set backup-to=FOLDER.`

const VERIFY_HELP = `
This command starts a temporary member from the newest backup of the store with
its saved changes, and reads every key. If the store runs on this host or at
$ETCDCTL_ENDPOINTS, the two must have the same hash.

It restores the newest backup of each volume, and compares the
files with checksums taken from the original volume. It also verifies the
checksum of each backup file. Afterwards, keelson status shows the result.

Exit status: 0 all checks passed; 1 a backup is damaged or could not be checked.`

const CHANGE_HELP = `
The old password is that of --password-file, or else that of the scheduled
backups. The command changes it for the saved volumes, and for the saved keys,
changes and snapshots of each backup. If it is interrupted, keep both passwords and run it again.
Afterwards, write the new password into the password file on every member.

Exit status: 0 the new password opens all backups; 1 it does not.`

// Imported late, because every command loads this file.
const load = () => import('../../../machines/backups/backup.ts')

/** `keelson backup`: saves the cluster that runs on this host, and lists what is saved. */
export function backupCommand(): Command {
  const list = new Command('list')
    .description('list the backups, the oldest first')
    .argument('[place]', PLACE)
    .option('--verify', 'read each file and check its checksum')
    .action((place: string | undefined, _: object, command: Command) => {
      return listBackups({
        ...command.optsWithGlobals<BackupCommandFlags>(),
        ...(place && { to: place }),
      })
    })
  const verify = new Command('verify')
    .description('test the backups by restoring them into a temporary directory')
    .argument('[place]', PLACE)
    .option('--scratch <dir>', 'where to restore (default: $TMPDIR, or /var/tmp)', directory)
    .addHelpText('after', VERIFY_HELP)
    .action((place: string | undefined, _: object, command: Command) => {
      return verifyBackups({
        ...command.optsWithGlobals<BackupCommandFlags>(),
        ...(place && { to: place }),
      })
    })
  const change = new Command('change-password')
    .description('change the password of all backups in a location')
    .argument('[place]', PLACE)
    .requiredOption('--new-password-file <file>', 'the file with the new password')
    .addHelpText('after', CHANGE_HELP)
    .action((place: string | undefined, _: object, command: Command) => {
      const flags = command.optsWithGlobals<BackupChangePasswordFlags>()
      return changePassword({ ...flags, ...(place && { to: place }) })
    })
  return withClusterDir(new Command('backup'))
    .description('back up the store, the private keys and the volumes now')
    .option('--to <place>', PLACE, directory)
    .option(
      '--password-file <file>',
      "encrypt the backup with the password in this file's first line",
    )
    .option('--keys', "include the cluster's private keys, even if no password encrypts them")
    .option('--no-keys', 'do not save the private keys')
    .option('--volumes', 'save the local volumes; pauses their pods briefly')
    .option('--no-volumes', 'do not save the local volumes')
    .option('--s3-endpoint <url>', S3_HELP.endpoint)
    .option('--s3-region <name>', S3_HELP.region)
    .addHelpText('after', HELP)
    .addCommand(list)
    .addCommand(verify)
    .addCommand(change)
    .action((_: object, command: Command) => backUp(command.optsWithGlobals()))
}

async function backUp(flags: BackupCommandFlags): Promise<void> {
  const cluster = await ownCluster(flags.dataDir)
  const { abortOnSignals } = await import('../../../kube/control-plane/process/remote-deps.ts')
  const tell = (text: string): void => console.error(printable(text))
  const json = await (await load()).backUp(cluster, flags, { tell, signal: abortOnSignals() })
  const lines = [
    `saved ${json.location}`,
    ...json.volumes.map(({ volume, claim, outcome }) => `volume ${claim || volume}: ${outcome}`),
  ]
  await show({ json, head: ['done'], rows: lines.map((line) => [printable(line)]) }, flags.output)
  assertNoneFailed(json.volumes)
}

async function verifyBackups(flags: BackupCommandFlags): Promise<void> {
  const cluster = await findOwnCluster(flags.dataDir)
  const { abortOnSignals } = await import('../../../kube/control-plane/process/remote-deps.ts')
  const code = await import('../../../machines/backups/verify/command.ts')
  const tell = (text: string): void => console.error(printable(text))
  const json = await code.verifyBackups(
    cluster,
    { ...flags, connect: endpointConnector() },
    { tell, signal: abortOnSignals() },
  )
  const files = json.damage.map(({ text }) => ['damaged', 'files', '-', text])
  const rows = [
    ...json.checks.map(({ outcome, subject, backup, message }) => [
      outcome,
      subject,
      backup || '-',
      message,
    ]),
    ...(files.length > 0
      ? files
      : [
          [
            'proven',
            'files',
            'all backups',
            `checked ${counted(json.files, 'file')} and found no damage`,
          ],
        ]),
  ]
  const head = ['outcome', 'subject', 'backup', 'finding']
  await show({ json, head, rows: rows.map((row) => row.map(printable)) }, flags.output)
  if (!json.ok) process.exitCode = 1
}

async function changePassword(flags: BackupChangePasswordFlags): Promise<void> {
  const cluster = await findOwnCluster(flags.dataDir)
  const { abortOnSignals } = await import('../../../kube/control-plane/process/remote-deps.ts')
  const code = await import('../../../machines/backups/change-password.ts')
  const tell = (text: string): void => console.error(printable(text))
  const json = await code.changePassword(cluster, flags, { tell, signal: abortOnSignals() })
  const { place, hasVolumes, archives, unreadable } = json
  const kinds = { keys: '.keys.tar', changes: '.chain-key', snapshots: '.db' }
  const files = Object.entries(kinds).flatMap(([what, suffix]) => {
    const { length } = archives.filter((name) => name.endsWith(suffix))
    return length > 0 ? `the ${what} of ${counted(length, 'backup')}` : []
  })
  const parts = hasVolumes ? ['the volumes', ...files] : files
  const done = printable(`the new password opens ${parts.join(' and ')} in ${place}`)
  await show({ json, head: ['done'], rows: [[done]] }, flags.output)
  tell('if a schedule saves backups there, write the new password into its file on every member')
  if (unreadable.length === 0) return
  throw new Error(
    `neither password opens ${unreadable.join(', ')}; ` +
      'run the command again with the password of those backups as the old one, or delete them',
  )
}

async function listBackups(flags: BackupCommandFlags): Promise<void> {
  const cluster = await findOwnCluster(flags.dataDir)
  const { url, s3Endpoint, s3Region } = (await (await load()).chooseTarget(cluster, flags)).location
  const args = [
    'snapshot',
    'list',
    url,
    `--s3-endpoint=${s3Endpoint}`,
    `--s3-region=${s3Region}`,
    `--verify=${flags.verify ?? false}`,
    `--write-out=${flags.output === 'json' ? 'json' : 'table'}`,
  ]
  process.exitCode = await runCtl(args, processIo(), { clock: realClock, random: realRandom() })
}
