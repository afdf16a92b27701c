import { isIP } from 'node:net'
import { Command, InvalidArgumentError } from 'commander'
import { parseWhen } from '../../../base/index.ts'
import { realClock } from '../../../os/index.ts'
import { BACKUP_SETTINGS, RESTORE_TO_HELP } from '../../../store/settings/backups.ts'
import { named, toggle } from '../../../base/settings/kinds.ts'
import { INIT_SETTINGS } from '../../../machines/settings/machine.ts'
import {
  readSettings,
  without,
  type GivenSettingTexts,
  type SettingsTable,
} from '../../../base/settings/setting.ts'
import { UP_SETTINGS } from '../../../local/up/settings.ts'
import { withMachineDir } from '../../flags/machine-dir.ts'
import { withSettings } from '../../flags/setting-options.ts'
import type { OutputFormatFlag } from '../../printer.ts'
import { init } from '../join.ts'
import { up } from '../up.ts'
import { restoreClaimCommand, restoreNamespaceCommand } from './restore-files.ts'
import { restoreVolumesCommand } from './volume.ts'
import type { RestorePointChoice } from '../../../machines/settings/restore-point.ts'

const HELP = `
If all machines are lost, run these commands on a new machine. PLACE is the
folder or the s3:// URL that holds the backups.
  $ keelson restore machine PLACE --install --password-file FILE
  $ keelson machine remove OLD --force      # for each machine that stays lost

That brings back the store, the keys and the volumes. To spread the volumes over
several machines, add --no-volumes and join the other new machines. Then,
before you remove any old machine, run:
  $ keelson restore volumes PLACE --password-file FILE --move OLD=NEW

With the setting backup-changes, the store comes back as of its last seconds.
Add --to TIME for an earlier state; the volumes then come from the last backup
before that time.

The API address and the backup schedule are not restored, so that a practice
restore cannot disturb the original cluster. After a real loss, add the old
--api-address to keelson restore machine, and schedule the backups again
with keelson settings.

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
of them still has its data, or otherwise keelson snapshot restore.`

const POINT = { to: named('<time>')(undefined, RESTORE_TO_HELP) }

const VOLUMES = {
  volumes: toggle('true', {
    help: '',
    off: 'do not restore the volumes now; keelson restore volumes can do that later',
  }),
}

const OF_MACHINE = {
  ...VOLUMES,
  'keep-volumes': toggle(
    'false',
    'on a stopped member, replace only the store; volumes, ' +
      'settings and a copy of the old store are kept',
  ),
}

// Imported late, because every command loads this file.
const loadMember = () => import('../../restore-member.ts')

/** These are also spelled as `keelson backup` spells them. */
const ACCESS: SettingsTable = Object.fromEntries(
  (['password-file', 's3-endpoint', 's3-region'] as const).map((name) => {
    return [`backup-${name}`, { ...BACKUP_SETTINGS[`backup-${name}`], formerly: name }]
  }),
)

/** `keelson restore`: brings back what `keelson backup` or a schedule has saved. */
export function restoreCommand(): Command {
  const ofMachine = { ...OF_MACHINE, ...without(INIT_SETTINGS, 'output') }
  const machine = fromBackup('machine', ofMachine, async (all, command, point) => {
    const { output } = command.optsWithGlobals<OutputFormatFlag>()
    const { volumes, keepVolumes } = readSettings(OF_MACHINE, all)
    const { volumes: _, 'keep-volumes': __, ...given } = all
    if (keepVolumes) return (await loadMember()).restoreInPlace(given, point, output)
    const line = readSettings(INIT_SETTINGS, given)
    return init({ ...line, ...point, output: output === 'json' ? output : line.output }, volumes)
  }).description('restore a cluster and its volumes, with this host as the first machine')
  const local = fromBackup('local', { ...VOLUMES, ...UP_SETTINGS }, (all, command, point) => {
    const { volumes: _, ...given } = all
    return up(
      { ...readSettings(UP_SETTINGS, given), ...point },
      command,
      readSettings(VOLUMES, all).volumes,
    )
  }).description('restore a backup into a local cluster, and run it as keelson up does')
  const member = withMachineDir(new Command('member'))
    .description(
      'rejoin this stopped member to a restored cluster; ' +
        'its volumes and a copy of its old store are kept',
    )
    .argument('<address>', 'the IP address of a member that runs with the restored store', address)
    .action(async (ip: string, _: object, command: Command) => {
      await (await loadMember()).rejoin(ip, command.optsWithGlobals())
    })
  return new Command('restore')
    .description('restore a cluster, a namespace or a volume from a backup')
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
  table: SettingsTable,
  run: (given: GivenSettingTexts, command: Command, point: RestorePointChoice) => Promise<void>,
): Command {
  const about = 'a backup file, or a folder whose newest backup is used; either may be an s3:// URL'
  const command = new Command(name).argument('<backup>', about)
  const all = { ...POINT, ...without(table, 'restore'), ...ACCESS }
  return withSettings(command, all, async ({ given: { to, ...given } }, backup) => {
    const { pointAt } = await import('../../../store/backup/changes/index.ts')
    const text = to?.at(-1)
    const restoreTo = text === undefined ? text : pointAt(parseWhen(text), realClock.wallTime())
    return run({ ...given, restore: [backup ?? ''] }, command, { restoreTo })
  })
}

function address(given: string): string {
  if (isIP(given) === 0) throw new InvalidArgumentError('want an IP address, such as 10.0.0.1')
  return given
}
