import { Command } from 'commander'
import { BACKUP_SETTINGS } from '../../../run/settings/backups.ts'
import { INIT_SETTINGS } from '../../../run/settings/machine.ts'
import { readSettings, without, type Given, type Table } from '../../../run/settings/setting.ts'
import { UP_SETTINGS } from '../../../run/settings/up.ts'
import { withClusterDir } from '../../flags/machine-dir.ts'
import { withSettings } from '../../flags/setting-options.ts'
import type { Output } from '../../printer.ts'
import { init } from '../join.ts'
import { up } from '../up.ts'
import { restoreClaimCommand, restoreNamespaceCommand } from './restore-files.ts'
import { restoreVolumesCommand } from './volume.ts'

const HELP = `
After the loss of all members or their majority, turn the old machines off.
Then, on a new machine or after keelson reset, with the backup kept elsewhere:
  $ keelson restore machine PLACE --install --password-file FILE
  $ keelson token create --control-plane    # then join the other machines
  $ keelson restore volumes PLACE --password-file FILE --move OLD=NEW
  $ keelson machine remove OLD --force      # for each machine that stays lost

Add the old --api-address to the first line, and schedule the backups again
with keelson settings: a drill must not disturb its original.

A restore never overwrites data. To undo a change or a deletion in a running
cluster, use keelson rewind. For members of keelson server, use keelson recover
if one of them still has its data, and else keelson snapshot restore.`

/** These are also spelled as `keelson backup` spells them. */
const ACCESS: Table = Object.fromEntries(
  (['password-file', 's3-endpoint', 's3-region'] as const).map((name) => {
    return [`backup-${name}`, { ...BACKUP_SETTINGS[`backup-${name}`], formerly: name }]
  }),
)

/** `keelson restore`: brings back what `keelson backup` or a schedule has saved. */
export function restoreCommand(): Command {
  const machine = fromBackup('machine', without(INIT_SETTINGS, 'output'), (given, { output }) => {
    const line = readSettings(INIT_SETTINGS, given)
    return init({ ...line, output: output === 'json' ? output : line.output })
  }).description('make this host the first machine of a saved cluster, as init does')
  const local = fromBackup('local', UP_SETTINGS, (given, output) => {
    return up(readSettings(UP_SETTINGS, given), output)
  }).description('run a saved cluster on this computer, as up does')
  return new Command('restore')
    .description('bring a cluster or its volumes back from a backup')
    .addCommand(machine)
    .addCommand(local)
    .addCommand(restoreVolumesCommand('volumes', withClusterDir))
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
