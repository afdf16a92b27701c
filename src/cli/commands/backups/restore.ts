import { isIP } from 'node:net'
import { Command, InvalidArgumentError } from 'commander'
import { BACKUP_SETTINGS } from '../../../run/settings/backups.ts'
import { toggle } from '../../../run/settings/kinds.ts'
import { INIT_SETTINGS } from '../../../run/settings/machine.ts'
import { readSettings, without, type Given, type Table } from '../../../run/settings/setting.ts'
import { UP_SETTINGS } from '../../../run/settings/up.ts'
import { withMachineDir } from '../../flags/machine-dir.ts'
import { withSettings } from '../../flags/setting-options.ts'
import type { Output } from '../../printer.ts'
import { init } from '../join.ts'
import { up } from '../up.ts'
import { restoreClaimCommand, restoreNamespaceCommand } from './restore-files.ts'
import { restoreVolumesCommand } from './volume.ts'

const HELP = `
After the loss of all machines, on a new one:
  $ keelson restore machine PLACE --install --password-file FILE
  $ keelson machine remove OLD --force      # for each machine that stays lost

That brings back the store, the keys and the volumes. To spread the volumes over
several machines, add --no-volumes, join those, and before any removal run:
  $ keelson restore volumes PLACE --password-file FILE --move OLD=NEW

Add the old --api-address to the first line, and schedule the backups again
with keelson settings: a drill must not disturb its original.

To go back to an older store on machines that keep their volumes:
  $ systemctl disable --now keelson              # on every member
  $ keelson restore machine FILE --keep-volumes  # on one of them
  $ keelson restore member ADDRESS               # on each other member

To bring data back in a running cluster:
  $ keelson volume points NAMESPACE/CLAIM
  $ keelson restore claim NAMESPACE/CLAIM --point ID
  $ keelson restore namespace NAME

A restore keeps the files that it replaces. To undo a recent change of objects,
use keelson rewind. For members of keelson server, use keelson recover if one
of them still has its data, and else keelson snapshot restore.`

const VOLUMES = {
  volumes: toggle('true', { help: '', off: 'leave the saved volumes to keelson restore volumes' }),
}

const OF_MACHINE = {
  ...VOLUMES,
  'keep-volumes': toggle('false', 'on a stopped member: set its store aside, and keep all else'),
}

// Imported late, because every command loads this file.
const loadMember = () => import('../../restore-member.ts')

/** These are also spelled as `keelson backup` spells them. */
const ACCESS: Table = Object.fromEntries(
  (['password-file', 's3-endpoint', 's3-region'] as const).map((name) => {
    return [`backup-${name}`, { ...BACKUP_SETTINGS[`backup-${name}`], formerly: name }]
  }),
)

/** `keelson restore`: brings back what `keelson backup` or a schedule has saved. */
export function restoreCommand(): Command {
  const ofMachine = { ...OF_MACHINE, ...without(INIT_SETTINGS, 'output') }
  const machine = fromBackup('machine', ofMachine, async (all, { output }) => {
    const { volumes, keepVolumes } = readSettings(OF_MACHINE, all)
    const { volumes: _, 'keep-volumes': __, ...given } = all
    if (keepVolumes) return (await loadMember()).restoreInPlace(given, output)
    const line = readSettings(INIT_SETTINGS, given)
    return init({ ...line, output: output === 'json' ? output : line.output }, volumes)
  }).description('make this host the first machine of a saved cluster, with its volumes')
  const local = fromBackup('local', { ...VOLUMES, ...UP_SETTINGS }, (all, output) => {
    const { volumes: _, ...given } = all
    return up(readSettings(UP_SETTINGS, given), output, readSettings(VOLUMES, all).volumes)
  }).description('run a saved cluster on this computer, as up does')
  const member = withMachineDir(new Command('member'))
    .description("set this stopped member's store aside, and join a restored one; volumes stay")
    .argument('<address>', 'the IP address of a member that runs with the restored store', address)
    .action(async (ip: string, _: object, command: Command) => {
      await (await loadMember()).rejoin(ip, command.optsWithGlobals())
    })
  return new Command('restore')
    .description('bring a cluster or its volumes back from a backup')
    .addCommand(machine)
    .addCommand(member)
    .addCommand(local)
    .addCommand(restoreVolumesCommand('volumes'))
    .addCommand(restoreClaimCommand())
    .addCommand(restoreNamespaceCommand())
    .addHelpText('after', HELP)
}

/** A command with the flags of a table, whose argument is their `--restore`. */
function fromBackup(
  name: string,
  table: Table,
  run: (given: Given, output: Output) => Promise<void>,
): Command {
  const about = 'a file, or the newest backup in a folder; either may be at s3://'
  const command = new Command(name).argument('<backup>', about)
  return withSettings(command, { ...without(table, 'restore'), ...ACCESS }, ({ given }, backup) => {
    return run({ ...given, restore: [backup ?? ''] }, command.optsWithGlobals())
  })
}

function address(given: string): string {
  if (isIP(given) === 0) throw new InvalidArgumentError('want an IP address, such as 10.0.0.1')
  return given
}
