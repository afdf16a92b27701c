import { Command, Option } from 'commander'
import { printable, UsageError } from '../../base/index.ts'
import { INIT_SETTINGS } from '../../machines/settings/machine.ts'
import { without, type GivenSettingTexts } from '../../base/settings/setting.ts'
import { confirm } from '../confirm.ts'
import { findingLines, showFindings } from '../findings.ts'
import { connect } from '../flags/cluster.ts'
import { directory, duration } from '../flags/read-argument.ts'
import { addFlags } from '../flags/setting-options.ts'
import { write, type OutputFormatFlag } from '../printer.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

// What moves a machine is imported late, because every command loads this file.

const TIMEOUT_MS = 300_000
const STEPS = `
Objects, keys, kubeconfigs, addresses, images and volumes stay. All pods restart
once. The old cluster's store, keys and settings are only read.

  1. keelson takeover check   on each machine; it changes nothing
  2. keelson takeover         on each worker, where it waits, then on each server
  3. keelson takeover back    in the same order, if you want to return

The commands "check" and "start" also take the flags of keelson init, which then
replace the old cluster's settings. After a power cut, run the command again.
A takeover has been tested on kubeadm, and on a likeness of k3s. It has never
met a real k3s.`

/** A takeover finds these itself, or has no use for them. */
const MACHINE_FLAGS = without(
  INIT_SETTINGS,
  'config',
  'install',
  'name',
  'output',
  'restore',
  'runtime-endpoint',
)

interface TakeoverFlags extends OutputFormatFlag {
  readonly adoptVolume?: readonly string[]
  readonly force?: boolean
  readonly timeout?: number
  readonly yes?: boolean
}

interface TakeoverCheckFlags extends TakeoverFlags {
  readonly kubeconfig?: string
  readonly context?: string
  readonly folder?: string
  readonly filename?: string
}

/** `keelson takeover`: moves a machine of k3s or kubeadm to Keelson, and back. */
export function takeoverCommand(): Command {
  return new Command('takeover')
    .description('move this machine from k3s or kubeadm to Keelson, or back')
    .addHelpText('after', STEPS)
    .addCommand(checkCommand())
    .addCommand(startCommand(), { isDefault: true })
    .addCommand(backCommand())
}

function checkCommand(): Command {
  const command: Command = new Command('check')
    .description('list what will run on Keelson, what differs and what blocks; changes nothing')
    .addOption(
      new Option('--kubeconfig <file>', 'check the cluster of this kubeconfig, not this machine'),
    )
    .option('--context <name>', 'the context of that kubeconfig')
    .addOption(
      new Option('--folder <dir>', "check the store in k3s's data directory, or in a copy of it")
        .argParser(directory)
        .conflicts(['kubeconfig', 'filename']),
    )
    .addOption(
      new Option('-f, --filename <dir>', 'check the manifests below this folder')
        .argParser(directory)
        .conflicts('kubeconfig'),
    )
  const given = addMachineFlags(command)
  return command.action(async () => {
    const flags = command.optsWithGlobals<TakeoverCheckFlags>()
    await showFindings({ findings: await check(flags, given) }, flags)
  })
}

async function check(
  flags: TakeoverCheckFlags,
  given: GivenSettingTexts,
): Promise<readonly HealthFinding[]> {
  const { kubeconfig, context, folder, filename, adoptVolume: adopted = [] } = flags
  if (context !== undefined && kubeconfig === undefined) {
    throw new UsageError('--context needs --kubeconfig')
  }
  if ((kubeconfig ?? folder ?? filename) === undefined) {
    const { checkMachine } = await import('../../machines/takeover/check-machine.ts')
    return (await checkMachine({ given, adopted })).findings
  }
  const [stray] = Object.keys(given)
  if (stray !== undefined)
    throw new UsageError(`--${stray} applies only to a check of this machine`)
  if (filename !== undefined) {
    const { checkManifests } = await import('../../machines/takeover/manifests/check.ts')
    return checkManifests(filename)
  }
  const elsewhere = await import('../../machines/takeover/check-elsewhere.ts')
  if (folder !== undefined) return elsewhere.checkFolder(folder, adopted)
  return elsewhere.checkApi((await connect({ kubeconfig, context })).transport, adopted)
}

function startCommand(): Command {
  const command: Command = withPatience(new Command('start'))
    .description('take this machine over, or go on with its takeover; the word start is optional')
    .option(
      '--force',
      'accept those failures of the check that do not keep a takeover from finishing',
    )
  const given = addMachineFlags(command)
  return command.action(async () => {
    const flags = command.optsWithGlobals<TakeoverFlags>()
    const { takeOver } = await import('../../machines/takeover/take-over.ts')
    let check: readonly HealthFinding[] = []
    const findings = await takeOver({
      given,
      adopted: flags.adoptVolume ?? [],
      isForced: flags.force ?? false,
      timeoutMs: flags.timeout ?? TIMEOUT_MS,
      confirm: async (found, isBlocked) => {
        check = found
        process.stderr.write(findingLines(found))
        if (isBlocked) throw new Error('nothing was changed, because of the failures above')
        tell('The old service and all pods of this machine stop, and Keelson starts them again.')
        if (!flags.yes) await confirm()
      },
      tell,
    })
    const result = { findings, check }
    await showFindings(result, flags)
  })
}

function backCommand(): Command {
  const command: Command = withPatience(new Command('back'))
    .description("start the old service again, with the volumes' present files")
    .option('--force', "go back even if a volume's files are no longer on this machine")
  return command.action(async () => {
    const flags = command.optsWithGlobals<TakeoverFlags>()
    const { goBack } = await import('../../machines/takeover/go-back.ts')
    const result = await goBack({
      isForced: flags.force ?? false,
      timeoutMs: flags.timeout ?? TIMEOUT_MS,
      confirm: async (summary) => {
        tell(summary)
        if (!flags.yes) await confirm()
      },
      tell,
    })
    await showFindings(result, flags)
    if (flags.output === 'json') return
    await write(
      result.changes.map(({ change, object }) => `${change} ${printable(object)}\n`).join(''),
    )
  })
}

function withPatience(command: Command): Command {
  return command
    .option('-y, --yes', 'do not ask for confirmation')
    .option(
      '--timeout <duration>',
      'time for pods and Services to work again (default: 5m)',
      duration,
    )
}

/** `keelson init --help` lists them, so they are hidden here. */
function addMachineFlags(command: Command): GivenSettingTexts {
  const given = addFlags(command, MACHINE_FLAGS)
  for (const option of command.options) {
    if (option.name().replace(/^no-/, '') in MACHINE_FLAGS) option.hideHelp()
  }
  command.option(
    '--adopt-volume <name>',
    "move this local or hostPath volume's folder to Keelson, which can then back it up; repeatable",
    (name: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), name],
  )
  return given
}

function tell(progress: string): void {
  console.error(printable(progress))
}
