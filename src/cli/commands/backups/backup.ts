import { Command } from 'commander'
import { printable } from '../../../base/index.ts'
import { realClock, realRandom } from '../../../os/index.ts'
import type { BackupChoice } from '../../../run/own-cluster/backup.ts'
import { findOwnCluster, ownCluster } from '../../../run/own-cluster/index.ts'
import { S3_HELP } from '../../../run/settings/backups.ts'
import { processIo, runCtl } from '../../ctl/index.ts'
import { withClusterDir } from '../../flags/machine-dir.ts'
import { directory } from '../../flags/read-argument.ts'
import { show, type Output } from '../../printer.ts'
import { assertNoneFailed } from './volume.ts'

type Flags = BackupChoice & Output & { readonly dataDir?: string; readonly verify?: boolean }

const PLACE = "a folder, or s3://BUCKET/PREFIX (default: the schedule's)"
const HELP = `
At the place of the schedule, a backup holds what the scheduled ones hold.
With --password-file it holds the keys and the volumes. Elsewhere without a
password, it holds only the store. For a schedule, see keelson settings.`

// Imported late, because every command loads this file.
const load = () => import('../../../run/own-cluster/backup.ts')

/** `keelson backup`: saves the cluster that runs on this host, and lists what is saved. */
export function backupCommand(): Command {
  const list = new Command('list')
    .description('list the backups, the oldest first')
    .argument('[place]', PLACE)
    .option('--verify', 'read each file and check its checksum')
    .action((place: string | undefined, _: object, command: Command) => {
      return listBackups({ ...command.optsWithGlobals<Flags>(), ...(place && { to: place }) })
    })
  return withClusterDir(new Command('backup'))
    .description('save the store, its keys and the volumes now')
    .option('--to <place>', PLACE, directory)
    .option('--password-file <file>', 'its first line encrypts the keys and the volumes')
    .option('--keys', "save the Kubernetes API's keys, even unencrypted")
    .option('--no-keys', 'leave them out')
    .option('--volumes', 'save the local volumes; pauses their pods for the copy')
    .option('--no-volumes', 'leave them out')
    .option('--s3-endpoint <url>', S3_HELP.endpoint)
    .option('--s3-region <name>', S3_HELP.region)
    .addHelpText('after', HELP)
    .addCommand(list)
    .action((_: object, command: Command) => backUp(command.optsWithGlobals()))
}

async function backUp(flags: Flags): Promise<void> {
  const cluster = await ownCluster(flags.dataDir)
  const { abortOnSignals } = await import('../../../run/control-plane/remote-deps.ts')
  const tell = (text: string): void => console.error(printable(text))
  const json = await (await load()).backUp(cluster, flags, { tell, signal: abortOnSignals() })
  const lines = [
    `saved ${json.location}`,
    ...json.volumes.map(({ volume, claim, outcome }) => `volume ${claim || volume}: ${outcome}`),
  ]
  await show({ json, head: ['done'], rows: lines.map((line) => [printable(line)]) }, flags.output)
  assertNoneFailed(json.volumes)
}

async function listBackups(flags: Flags): Promise<void> {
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
