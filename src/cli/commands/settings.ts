import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import type { MachineWithStaleSettings } from '../../machines/settings/command.ts'
import { changesOwnCluster, onMemberMachine } from '../flags/cluster.ts'
import { show, type OutputFormatFlag } from '../printer.ts'

type SettingsCommandFlags = OutputFormatFlag & { readonly dataDir: string }

/** Imported late, because every command loads this file. */
const code = () => import('../../machines/settings/command.ts')

/** `keelson settings`: what all machines of a cluster follow. */
export function settingsCommand(): Command {
  const list = onMemberMachine(new Command('list'))
    .description('list the settings, and the machines that have not applied them')
    .action((_: object, command: Command) => listSettings(command.optsWithGlobals()))
  const set = changesOwnCluster(new Command('set'))
    .description('change settings on all machines; pods keep running')
    .argument('<name=value...>', 'such as backup-to=s3://backups/prod')
    .action((words: string[], _: object, command: Command) => {
      return change('assignments', words, command.optsWithGlobals())
    })
  const unset = changesOwnCluster(new Command('unset'))
    .description('reset settings to their defaults on all machines')
    .argument('<name...>', 'such as backup-to')
    .action((names: string[], _: object, command: Command) => {
      return change('defaultsOf', names, command.optsWithGlobals())
    })
  return new Command('settings')
    .description('show and change the settings of all machines')
    .addCommand(list, { isDefault: true })
    .addCommand(set)
    .addCommand(unset)
}

async function listSettings({ dataDir, output }: SettingsCommandFlags): Promise<void> {
  const json = await (await code()).listSettings(dataDir)
  const rows = json.settings.map(({ name, value, source }) => [name, printable(value), source])
  await show(
    { json, head: ['name', 'value', 'source'], rows },
    output === 'json' ? output : 'table',
  )
  warnOf(json.behind)
}

async function change(
  read: 'assignments' | 'defaultsOf',
  words: readonly string[],
  { dataDir, output }: SettingsCommandFlags,
): Promise<void> {
  const settings = await code()
  const changed = settings[read](words)
  const behind = await settings.changeSettings(dataDir, changed, console.error)
  warnOf(behind)
  const done = `${behind.length === 0 ? 'all' : 'the other'} machines have applied the settings`
  await show({ json: { changed, behind }, head: ['done'], rows: [[done]] }, output)
  if (behind.some(({ hasRefused }) => hasRefused)) process.exitCode = 1
}

function warnOf(behind: readonly MachineWithStaleSettings[]): void {
  for (const { name, reason } of behind) {
    console.error(printable(`warning: ${name} has not applied the settings: ${reason}`))
  }
}
