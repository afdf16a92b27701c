import { Command, InvalidArgumentError } from 'commander'
import { printable, UsageError } from '../../../base/index.ts'
import type { VolumeJobReport } from '../../../machines/backups/volumes/cluster.ts'
import type { VolumeBackupFlags } from '../../../machines/restores/volumes/command.ts'
import { S3_HELP } from '../../../store/settings/backups.ts'
import { withDirOrKubeconfig, withCluster } from '../../flags/cluster.ts'
import { duration } from '../../flags/read-argument.ts'
import { show, type OutputFormatFlag } from '../../printer.ts'
import { extractCommand, pointsCommand } from './restore-files.ts'
import { dismissCommand, promoteCommand } from './volume-failover.ts'

type VolumeRestoreNodeMap = ReadonlyMap<string, string>
type VolumeBackupCommandFlags = VolumeBackupFlags &
  OutputFormatFlag & { readonly backup?: string; readonly move?: VolumeRestoreNodeMap }

const PLACE_HELP = 'the folder of the backups, or s3://BUCKET/PREFIX'
const PASSWORD = ['--password-file <file>', "the file with the backups' password"] as const

// Imported late, because every command loads this file.
const load = () => import('../../../machines/restores/volumes/command.ts')
const loadLive = () => import('../../volumes.ts')

/** `keelson volume`: local volumes and their backups. */
export function volumeCommand(): Command {
  const backup = subcommand('backup', 'back up all local volumes now', async (place, flags) => {
    await showReports(await (await load()).backUp(place, flags), flags)
  })
  return new Command('volume')
    .description('list, move, back up and restore local volumes')
    .addCommand(listCommand())
    .addCommand(moveCommand())
    .addCommand(promoteCommand())
    .addCommand(dismissCommand())
    .addCommand(backup)
    .addCommand(restoreVolumesCommand('restore'))
    .addCommand(pointsCommand())
    .addCommand(extractCommand())
}

function listCommand(): Command {
  const command = new Command('list')
    .description(
      "list the cluster's local volumes, including deleted ones; with [place], " +
        'list the volume backups there',
    )
    .argument('[place]', PLACE_HELP)
    .option(...PASSWORD)
  return withAccess(command).action(async (place: string | undefined) => {
    const flags = command.optsWithGlobals<VolumeBackupCommandFlags>()
    if (place === undefined) return (await loadLive()).showVolumes(flags)
    if (!flags.passwordFile)
      throw new UsageError('volume backups are encrypted, so you need --password-file to list them')
    const saved = await (await load()).list(place, flags)
    const snapshots = saved.map((one) => ({ ...one, time: new Date(one.time).toISOString() }))
    const head = ['volume', 'claim', 'time', 'backup'] as const
    const rows = snapshots.map((one) => head.map((key) => printable(one[key])))
    await show(
      { json: { snapshots }, head, rows, ifEmpty: 'there are no volume backups' },
      flags.output,
    )
  })
}

function moveCommand(): Command {
  return withCluster(new Command('move'))
    .description("move a claim's files to another node, with its pods and their other volumes")
    .argument('<claim>', 'the PersistentVolumeClaim, as NAME or NAMESPACE/NAME')
    .option('--to <node>', 'the new node (default: any on which its pods can run)')
    .option('--cancel', 'cancel a move that has not finished')
    .option(
      '--timeout <duration>',
      'how long to wait while the move is blocked (default: 5m)',
      duration,
    )
    .action(async (claim: string, _: object, command: Command) => {
      await (await loadLive()).moveVolume(claim, command.optsWithGlobals())
    })
}

/** `keelson restore volumes`, and `keelson volume restore`. */
export function restoreVolumesCommand(name: string): Command {
  const restore = async (place: string, flags: VolumeBackupCommandFlags): Promise<void> => {
    const choice = { backup: flags.backup, moves: flags.move ?? new Map() }
    await showReports(await (await load()).restore(place, flags, choice), flags)
  }
  return subcommand(name, 'restore lost local volumes from a backup', restore)
    .option('--backup <name>', 'the backup to restore (default: the newest complete one)')
    .option(
      '--move <old=new>',
      'restore the volumes of the lost node OLD onto the node NEW; repeatable',
      readMove,
    )
}

function subcommand(
  name: string,
  description: string,
  run: (place: string, flags: VolumeBackupCommandFlags) => Promise<void>,
): Command {
  return withAccess(new Command(name).description(description).requiredOption(...PASSWORD))
    .argument('<place>', PLACE_HELP)
    .action((place: string, _: object, command: Command) => run(place, command.optsWithGlobals()))
}

function withAccess(command: Command): Command {
  return withDirOrKubeconfig(command)
    .option('--s3-endpoint <url>', S3_HELP.endpoint)
    .option('--s3-region <name>', S3_HELP.region)
}

function readMove(given: string, earlier: VolumeRestoreNodeMap | undefined): VolumeRestoreNodeMap {
  const [, from, to] = /^([^=]+)=([^=]+)$/.exec(given) ?? []
  if (!from || !to || from === to) throw new InvalidArgumentError('want two nodes, as OLD=NEW')
  return new Map([...(earlier ?? []), [from, to]])
}

async function showReports(
  volumes: readonly VolumeJobReport[],
  { output }: OutputFormatFlag,
): Promise<void> {
  const head = ['volume', 'claim', 'node', 'outcome'] as const
  const rows = volumes.map((one) => head.map((key) => printable(one[key])))
  await show({ json: { volumes }, head, rows, ifEmpty: 'no volumes were found' }, output)
  assertNoneFailed(volumes)
}

/** Each failure has been told already, so the error only counts them. */
export function assertNoneFailed(volumes: readonly VolumeJobReport[]): void {
  const failed = volumes.filter(({ outcome }) => outcome === 'failed').length
  if (failed > 0) throw new Error(`${failed} of ${volumes.length} volumes have failed`)
}
