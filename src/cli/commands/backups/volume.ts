import { Command, InvalidArgumentError } from 'commander'
import { printable } from '../../../base/index.ts'
import type { Report } from '../../../run/backups/volumes/cluster.ts'
import type { VolumeFlags } from '../../../run/backups/volumes/command.ts'
import { S3_HELP } from '../../../run/settings/backups.ts'
import { withMachineDir } from '../../flags/machine-dir.ts'
import { show, type Output } from '../../printer.ts'

type Moves = ReadonlyMap<string, string>
type Flags = VolumeFlags & Output & { readonly backup?: string; readonly move?: Moves }

// Imported late, because every command loads this file.
const load = () => import('../../../run/backups/volumes/command.ts')

/** `keelson volume`: the backups of local volumes. */
export function volumeCommand(): Command {
  const backup = subcommand('backup', 'save all local volumes now', async (place, flags) => {
    await showReports(await (await load()).backUp(place, flags), flags)
  })
  const list = subcommand('list', 'list the saved volumes', async (place, flags) => {
    const saved = await (await load()).list(place, flags)
    const snapshots = saved.map((one) => ({ ...one, time: new Date(one.time).toISOString() }))
    const head = ['volume', 'claim', 'time', 'backup'] as const
    const rows = snapshots.map((one) => head.map((key) => printable(one[key])))
    await show({ json: { snapshots }, head, rows }, flags.output)
  })
  return new Command('volume')
    .description('back up and restore local volumes')
    .addCommand(backup)
    .addCommand(list)
    .addCommand(restoreVolumesCommand('restore'))
}

/** `keelson restore volumes`, and `keelson volume restore`. */
export function restoreVolumesCommand(name: string, withDir = withMachineDir): Command {
  const restore = async (place: string, flags: Flags): Promise<void> => {
    const choice = { backup: flags.backup, moves: flags.move ?? new Map() }
    await showReports(await (await load()).restore(place, flags, choice), flags)
  }
  return subcommand(name, 'bring back lost local volumes', restore, withDir)
    .option('--backup <name>', 'the backup to restore (default: the newest complete one)')
    .option('--move <old=new>', 'put the volumes of a lost node on another; repeatable', readMove)
}

function subcommand(
  name: string,
  description: string,
  run: (place: string, flags: Flags) => Promise<void>,
  withDir = withMachineDir,
): Command {
  return withDir(new Command(name).description(description))
    .argument('<place>', 'the folder of the backups, or s3://BUCKET/PREFIX')
    .requiredOption('--password-file <file>', "the file with the backups' password")
    .option('--kubeconfig <file>', "kubeconfig file (default: the data directory's, or kubectl's)")
    .option('--s3-endpoint <url>', S3_HELP.endpoint)
    .option('--s3-region <name>', S3_HELP.region)
    .action((place: string, _: object, command: Command) => run(place, command.optsWithGlobals()))
}

function readMove(given: string, earlier: Moves | undefined): Moves {
  const [, from, to] = /^([^=]+)=([^=]+)$/.exec(given) ?? []
  if (!from || !to || from === to) throw new InvalidArgumentError('want two nodes, as OLD=NEW')
  return new Map([...(earlier ?? []), [from, to]])
}

async function showReports(volumes: readonly Report[], { output }: Output): Promise<void> {
  const head = ['volume', 'claim', 'node', 'outcome'] as const
  const rows = volumes.map((one) => head.map((key) => printable(one[key])))
  await show({ json: { volumes }, head, rows }, output)
  assertNoneFailed(volumes)
}

/** Each failure has been told already, so the error only counts them. */
export function assertNoneFailed(volumes: readonly Report[]): void {
  const failed = volumes.filter(({ outcome }) => outcome === 'failed').length
  if (failed > 0) throw new Error(`${failed} of ${volumes.length} volumes have failed`)
}
