import { DowngradeAction, method } from '../../../proto/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments } from '../ctl-error.ts'
import type { CommandContext } from '../command-context.ts'
import { wireView } from '../output/view.ts'

const downgradeMethod = method('etcdserverpb.Maintenance', 'Downgrade')

function readVersion(args: readonly string[]): string {
  const [version] = args
  if (version === undefined) throw badArguments('TARGET_VERSION not provided')
  if (args.length > 1) throw badArguments('too many arguments')
  if (version === '') throw badArguments('target version not provided')
  return version
}

async function downgrade(
  ctl: CommandContext,
  action: number,
  word: string,
  version = '',
): Promise<void> {
  const reply = await ctl.call(downgradeMethod, { action, version })
  await ctl.show({
    ...wireView('etcdserverpb.DowngradeResponse', reply),
    simple: () => [`Downgrade ${word} success, cluster version ${reply.version}`],
  })
}

const validateCommand = command('validate', {
  usage: '<TARGET_VERSION>',
  about: 'Validate downgrade capability before starting downgrade',
  run: ({ args, ctl }) => downgrade(ctl, DowngradeAction.VALIDATE, 'validate', readVersion(args)),
})

const enableCommand = command('enable', {
  usage: '<TARGET_VERSION>',
  about: 'Start a downgrade action to cluster',
  run: ({ args, ctl }) => downgrade(ctl, DowngradeAction.ENABLE, 'enable', readVersion(args)),
})

const cancelCommand = command('cancel', {
  about: 'Cancel the ongoing downgrade action to cluster',
  run: ({ ctl }) => downgrade(ctl, DowngradeAction.CANCEL, 'cancel'),
})

/** `downgrade`: validates, starts or cancels a downgrade of the cluster version. */
export const downgradeCommand: CtlCommand = commandGroup(
  'downgrade',
  'Validates, enables or cancels a downgrade',
  [validateCommand, enableCommand, cancelCommand],
)
