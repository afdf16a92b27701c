import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import { confirmLosses } from '../confirm.ts'
import { directory } from '../flags/read-argument.ts'
import { show, type OutputFormatFlag } from '../printer.ts'

interface ResetCommandFlags extends OutputFormatFlag {
  readonly dataDir?: string
  readonly config?: string
  readonly yes?: boolean
}

/** `keelson reset`: undoes `init` or `join`. It succeeds if there is nothing to undo, too. */
export function resetCommand(): Command {
  return new Command('reset')
    .description('undo init or join on this machine, and delete its pods and data')
    .option(
      '--data-dir <dir>',
      "the machine's data directory (default: data-dir in the config file)",
      directory,
    )
    .option(
      '--config <file>',
      "the machine's config file (default: the file that the systemd service uses)",
    )
    .option('-y, --yes', "delete local volumes and this machine's copy of the store without asking")
    .action((_flags: object, command: Command) => run(command.optsWithGlobals()))
}

async function run({ dataDir, config, yes = false, output }: ResetCommandFlags): Promise<void> {
  const { planReset, reset } = await import('../../machines/removal/reset.ts')
  const plan = await planReset({
    ...(dataDir !== undefined && { 'data-dir': [dataDir] }),
    ...(config !== undefined && { config: [config] }),
  })
  const { forgetTakeover, pastTakeoverOf } = await import('../../machines/takeover/forget.ts')
  const past = await pastTakeoverOf(plan?.dir)
  if (plan !== undefined) {
    const advice = plan.isClone
      ? 'do not run keelson machine remove, which would remove the other machine of this name'
      : 'to keep the rest of the cluster working, ' +
        'run keelson machine remove on another member first'
    const store =
      `this deletes the copy of the store, the keys and the backups in ${plan.dir}; ` + advice
    const volumes = plan.volumes.map((name) => `this deletes the local volume or snapshot ${name}`)
    const former = past?.isUninstalled === false && past.old.distribution
    const way = `this ends the way back to ${former}; to return with your volumes, run keelson takeover back instead`
    await confirmLosses(
      [...volumes, ...(plan.isMember ? [store] : []), ...(former ? [way] : [])],
      yes,
    )
    await reset(plan, console.error)
  }
  if (past !== undefined) await forgetTakeover(past)
  const done = plan
    ? `removed the machine in ${plan.dir}`
    : 'there is no machine of init or join on this host; nothing to remove'
  const json = { ok: true, done, volumes: plan?.volumes ?? [] }
  await show({ json, head: ['done'], rows: [[printable(done)]] }, output)
}
